// Reads a page of metrics line by line as it arrives, because vLLM's can outgrow our memory.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "http/message.h"

namespace dynamod::worker {

// vLLM needs about a minute to render this much.
inline constexpr std::size_t kMetricsPageBytesMax = std::size_t{1} << 30;

class MetricLines {
 public:
  // Gets each line without its line break.
  using Visitor = std::function<void(std::string_view)>;

  // Longer lines are skipped. One that names a thousand adapters fits.
  static constexpr std::size_t kLineBytesMax = std::size_t{256} << 10;

  explicit MetricLines(Visitor visit) : visit_(std::move(visit)) {}

  void add(std::string_view piece);
  // Visits a last line that has no line break.
  void finish();

 private:
  Visitor visit_;
  std::string begun_;  // one byte beyond the limit marks a line as too long
};

// Returns the size of the page. `body` may be null.
[[nodiscard]] Async<std::size_t> read_metric_lines(std::unique_ptr<http::Body> body,
                                                   MetricLines::Visitor visit);

}  // namespace dynamod::worker
