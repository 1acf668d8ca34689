// What `status` prints, in each of its spellings.
#pragma once

#include <string>
#include <vector>

#include "ui/shell_command.h"
#include "ui/view/view.h"

namespace dynamod::overview {

struct TextOptions {
  std::string ns = {};  // "" for all, which adds a column
  bool wide = false;    // more columns, and every row
  ui::ShellCommands commands = {};
  std::size_t columns = 0;  // The terminal's width; 0 if the text goes elsewhere, or is wide.
};

// What `status` shows beside the view.
struct StatusExtras {
  std::string heading = {};  // These lines describe an instance on this machine.
  // It is empty, or has the clients' URL for each of the view's base models, or "" for none.
  std::vector<std::string> urls = {};
  std::vector<std::string> unready_pods = {};  // Each describes a pod that the view does not have.
};

// Returns what needs attention, and tables of base models, workers and models, the worst rows
// first. On a terminal, what needs attention comes last so that it does not scroll away.
//
// Unless it is wide, it fits one screen of 80 by 24: tables lose columns and rows, the least useful
// first. Only errors, and a URL or a heading that is too long, can make it larger. Without a
// terminal it has as few lines, but names and columns stay whole, because a script may read them.
[[nodiscard]] std::string status_text(const view::View& view, const TextOptions& options,
                                      const StatusExtras& extras = {});

// Returns what needs attention, with a command for each item.
[[nodiscard]] std::string attention_text(const view::View& view, const TextOptions& options);

// Returns a model's health and its reason, such as "Failed: SourceNotFound".
[[nodiscard]] std::string state_cell(const view::Model& model);
// Adds the number of its warnings, as in "Ready, 1 warning".
[[nodiscard]] std::string state_with_warnings(const view::Model& model);

}  // namespace dynamod::overview
