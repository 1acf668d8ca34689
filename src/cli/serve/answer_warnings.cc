#include "cli/serve/answer_warnings.h"

#include <cstddef>
#include <sstream>

#include <fmt/format.h>

#include "kinds/model/warnings.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

std::vector<std::string> answer_warning_lines(const std::vector<kinds::DynamoModel>& models) {
  constexpr std::size_t kShownMax = 3;  // Adapters from one training script share their warnings.
  std::vector<std::string> lines;
  std::size_t warned = 0;
  for (const kinds::DynamoModel& model : models) {
    const std::vector<std::string> warnings = kinds::warnings_of(model);
    if (warnings.empty() || ++warned > kShownMax) continue;
    for (const std::string& warning : warnings) {
      std::istringstream text(
          ui::wrapped("  WARNING:    ", ui::terminal_line(model.spec.model_name + ": " + warning)));
      for (std::string line; std::getline(text, line);) lines.push_back(line);
    }
  }
  if (warned > kShownMax) {
    lines.push_back(
        fmt::format("  WARNING:    {} more, which `dynamod list` marks", warned - kShownMax));
  }
  return lines;
}

}  // namespace dynamod::cli
