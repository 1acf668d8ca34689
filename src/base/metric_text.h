// Prometheus' text format, for series that come and go. A registry (metrics.h) keeps every series
// that it has seen, and cannot build a histogram from counts.
#pragma once

#include <iterator>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace dynamod::base {

// `name="value"`, with the format's escapes.
[[nodiscard]] inline std::string metric_label(std::string_view name, std::string_view value) {
  std::string text = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return text + '"';
}

// The samples of one metric.
class MetricText {
 public:
  // `name` outlives the object.
  MetricText(std::string_view name, std::string_view type, std::string_view help)
      : name_(name), text_(fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type)) {}

  // `labels` are from metric_label(), joined by commas.
  template <class Value>
  void add(std::string_view suffix, std::string_view labels, Value value) {
    fmt::format_to(std::back_inserter(text_), "{}{}{{{}}} {}\n", name_, suffix, labels, value);
  }

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string_view name_;
  std::string text_;
};

}  // namespace dynamod::base
