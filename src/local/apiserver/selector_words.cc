// The states of k8s.io/apimachinery/pkg/labels/selector.go, as far as its errors go.
#include "local/apiserver/selector_words.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "kube/selector.h"
#include "kube/validation.h"
#include "local/apiserver/validation/names.h"

namespace dynamod::apiserver {

namespace {

constexpr std::string_view kMarks = "=!(),<>";
constexpr std::string_view kSpace = " \t\r\n";

// Words and marks; the end is "".
std::vector<std::string> tokens_of(std::string_view text) {
  std::vector<std::string> tokens;
  while (!text.empty()) {
    if (kSpace.contains(text.front())) {
      text.remove_prefix(1);
      continue;
    }
    std::size_t size = text.find_first_of("=!(),<> \t\r\n");
    if (size == 0) size = text.starts_with("==") || text.starts_with("!=") ? 2 : 1;
    tokens.emplace_back(text.substr(0, size));
    text.remove_prefix(std::min(size, text.size()));
  }
  return tokens;
}

bool is_word(std::string_view token) {
  return !token.empty() && !kMarks.contains(token.front());
}

class SelectorReader {
 public:
  explicit SelectorReader(std::string_view text) : tokens_(tokens_of(text)) {}

  // "" when nothing is wrong.
  std::string run() {
    for (;;) {
      if (here().empty()) return "";
      if (!is_word(here()) && here() != "!")
        return fmt::format("found '{}', expected: !, identifier, or 'end of string'", here());
      if (const std::string wrong = requirement(); !wrong.empty())
        return "unable to parse requirement: " + wrong;
      if (here().empty()) return "";
      const std::string mark = take();
      if (mark != ",") return fmt::format("found '{}', expected: ',' or 'end of string'", mark);
      if (!is_word(here()) && here() != "!")
        return fmt::format("found '{}', expected: identifier after ','", here());
    }
  }

 private:
  [[nodiscard]] std::string here() const { return at_ < tokens_.size() ? tokens_[at_] : ""; }

  std::string take() {
    std::string token = here();
    ++at_;
    return token;
  }

  std::string requirement() {
    const bool absent = here() == "!";
    if (absent) take();
    const std::string key = take();
    if (!is_word(key)) return fmt::format("found '{}', expected: identifier", key);
    for (const std::string& error : qualified_name_errors(key))
      return fmt::format("<nil>: Invalid value: {}: {}", kube::quote(key), error);
    if (absent || here().empty() || here() == ",") return "";
    const std::string mark = take();
    if (mark == "in" || mark == "notin") return values();
    const std::string text = here().empty() || here() == "," ? "" : take();
    if (mark == ">" || mark == "<") return number(text);
    if (mark != "=" && mark != "==" && mark != "!=")
      return fmt::format("found '{}', expected: in, notin, =, ==, !=, gt, lt", mark);
    return text.empty() ? "" : value(key, text);
  }

  std::string values() {
    if (const std::string mark = take(); mark != "(")
      return fmt::format("found '{}' expected: '('", mark);
    if (!is_word(here()) && here() != "," && here() != ")")
      return fmt::format("found '{}', expected: ',', ')' or identifier", here());
    while (is_word(here()) || here() == ",") take();
    const std::string mark = take();
    return mark == ")" ? "" : fmt::format("found '{}', expected: ',' or ')'", mark);
  }

  static std::string number(const std::string& text) {
    if (!text.empty() && !is_word(text))
      return fmt::format("found '{}', expected: identifier", text);
    if (kube::parse_label_selector("a>" + text)) return "";
    return fmt::format(
        "values[0]: Invalid value: {}: for 'Gt', 'Lt' operators, the value must be an integer",
        kube::quote(text));
  }

  static std::string value(std::string_view key, const std::string& text) {
    if (!is_word(text)) return fmt::format("found '{}', expected: identifier", text);
    for (const std::string& error : label_value_errors(text))
      return fmt::format("values[0][{}]: Invalid value: {}: {}", key, kube::quote(text), error);
    return "";
  }

  std::vector<std::string> tokens_;
  std::size_t at_ = 0;
};

}  // namespace

std::string selector_problem(std::string_view text, std::string_view fallback) {
  const std::string problem = SelectorReader(text).run();
  return problem.empty() ? std::string(fallback) : problem;
}

}  // namespace dynamod::apiserver
