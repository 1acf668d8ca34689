// What `kubectl dynamo status` prints.
#pragma once

#include <string>

#include "ui/shell_command.h"
#include "ui/view/view.h"

namespace dynamod::overview {

struct TextOptions {
  std::string ns = {};  // "" for all, which adds a column
  bool wide = false;    // more columns, and every row
  ui::ShellCommands commands = {};
  std::size_t columns = 0;  // The terminal's width; 0 if the text goes elsewhere, or is wide.
};

// What needs attention, then tables of base models, workers, gateways and models. Unless it is
// wide, each has a limited number of rows, the worst first. On a terminal, what needs attention
// comes last so that it does not scroll away, and tables lose columns instead of wrapping.
[[nodiscard]] std::string status_text(const view::View& view, const TextOptions& options);

// Returns only the table of gateways, and what needs attention.
[[nodiscard]] std::string brief_status_text(const view::View& view, const TextOptions& options);

// Returns what needs attention, with a command for each item.
[[nodiscard]] std::string attention_text(const view::View& view, const TextOptions& options);

// Returns a model's health and its reason, such as "Failed: SourceNotFound".
[[nodiscard]] std::string state_cell(const view::Model& model);

}  // namespace dynamod::overview
