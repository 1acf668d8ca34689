// The items of attention for what clients suffer. Pure.
#pragma once

#include <string>
#include <vector>

#include "ui/view/view.h"

namespace dynamod::view {

[[nodiscard]] std::string why_command(const Model& model, const CommandStyle& style);

// "a, b and c"; beyond ten names, "... and 4 more".
[[nodiscard]] std::string names_text(const std::vector<const Model*>& models);

// A model that has an item in `items` gets its symptom added there. More than three others of one
// base model share an item, which names them.
void add_symptom_items(const View& view, const CommandStyle& style, std::vector<Attention>& items);

}  // namespace dynamod::view
