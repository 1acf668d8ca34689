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

// Lists every name that clients can call. `urls` has one entry for each base model, which is "" if
// no address is known.
[[nodiscard]] std::string list_text(const view::View& view, const std::vector<std::string>& urls,
                                    const TextOptions& options);

}  // namespace dynamod::overview
