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
  std::size_t columns = 0;  // of the terminal; 0 if the text goes elsewhere, or is wide
};

// What needs attention, then tables of base models, workers, gateways and models. Unless it is
// wide, each has a limited number of rows, the worst first. On a terminal, what needs attention
// comes last so that it does not scroll away, and tables lose columns instead of wrapping.
[[nodiscard]] std::string status_text(const view::View& view, const TextOptions& options);

}  // namespace dynamod::overview
