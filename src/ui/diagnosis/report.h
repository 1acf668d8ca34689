// What `why` and `doctor` find, and its text and JSON forms.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "ui/view/view.h"

namespace dynamod::diagnosis {

// The values are in increasing order of severity.
enum class Verdict : std::uint8_t {
  kOk,
  kUnknown,  // it could not be checked
  kWarning,
  kWaiting,  // it is expected to pass without help
  kBroken,
};

// A way on that the user may take in place of a remedy's fix.
struct Alternative {
  std::string advice = {};  // It completes a sentence that starts with "Or".
  std::string command = {};
};

// Commands are lines for a POSIX shell, and contain no secret.
struct Remedy {
  std::string advice = {};
  std::vector<std::string> fix = {};      // The user runs these in order.
  std::vector<std::string> needs = {};    // the shell variables that `fix` reads
  std::vector<std::string> inspect = {};  // these change nothing
  std::vector<Alternative> alternatives = {};

  // Adds `variable` to `needs`. Returns a reference to it that fails if it is not set.
  [[nodiscard]] std::string need(const std::string& variable);
};

struct Finding {
  std::string check = {};
  Verdict verdict = Verdict::kOk;
  std::string reason = {};  // one word, for programs
  std::string message = {};
  Remedy remedy = {};
};

struct Report {
  std::string subject = {};
  std::vector<Finding> findings = {};

  // The first of the most severe findings; null if there are none.
  [[nodiscard]] const Finding* worst() const;
  [[nodiscard]] Verdict verdict() const;
};

[[nodiscard]] Finding passed(std::string_view check, std::string message);

// The first item with this reason, which also counts the others.
[[nodiscard]] std::optional<Finding> from_attention(std::string check,
                                                    const std::vector<view::Attention>& items,
                                                    std::string_view reason);

// Returns what is wrong with a graph's frontends, or why they could not be asked.
[[nodiscard]] std::optional<Finding> check_frontends(const std::vector<view::Attention>& items,
                                                     const std::string& unasked);
// "a, b, c and 4 more"
[[nodiscard]] std::string short_list(const std::vector<std::string>& names);

[[nodiscard]] std::string_view to_string(Verdict verdict);
// One line for each finding, then the remedies. Safe for a terminal.
// Sentences are wrapped at `columns`, and commands are not.
[[nodiscard]] std::string report_text(const Report& report, std::size_t columns = SIZE_MAX);
[[nodiscard]] json::value report_json(const Report& report);

}  // namespace dynamod::diagnosis
