// Nothing beyond the two limits is stored.
#include "agent/engine/metrics/page_copy.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/worker/engine_signals.h"
#include "protocol/worker/metric_lines.h"

namespace dynamod::engine {

namespace {

bool is_metric_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= ':') || c == '_';
  });
}

}  // namespace

void PageCopy::add_line(std::string_view line) {
  if (worker::is_adapter_history(line)) {
    if (history_bytes_ == 0) history_offset_ = text_.size();
    history_bytes_ += line.size() + 1;
    if (!has_long_history()) history_.append(line).push_back('\n');
  } else {
    text_bytes_ += line.size() + 1;
    if (text_bytes_ <= kTextBytesMax) text_.append(line).push_back('\n');
  }
}

Result<std::string> PageCopy::text() && {
  if (text_bytes_ > kTextBytesMax) {
    return fail(Error::Kind::kTooLarge,
                fmt::format("its metrics have more than {} MiB; scrape the engine's own port",
                            kTextBytesMax >> 20));
  }
  if (!has_long_history()) text_.insert(history_offset_, history_);
  return std::move(text_);
}

std::vector<std::string> sample_names_in(std::string_view page) {
  constexpr std::string_view kTypeLine = "# TYPE ";
  std::vector<std::string> names;
  worker::MetricLines lines([&](std::string_view line) {
    if (!line.starts_with(kTypeLine)) return;
    line.remove_prefix(kTypeLine.size());
    const std::string name(line.substr(0, line.find(' ')));
    if (!is_metric_name(name) || worker::is_adapter_history(name)) return;
    const bool is_histogram = line.ends_with(" histogram");
    names.push_back(is_histogram ? name + "_bucket" : name);
    if (is_histogram || line.ends_with(" summary"))
      names.insert(names.end(), {name + "_sum", name + "_count"});
  });
  lines.add(page);
  return names;
}

}  // namespace dynamod::engine
