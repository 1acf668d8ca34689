// Only a line that spans two pieces is copied.
#include "protocol/worker/metric_lines.h"

#include <optional>

namespace dynamod::worker {

void MetricLines::add(std::string_view piece) {
  for (;;) {
    const std::size_t end = piece.find('\n');
    std::string_view line = piece.substr(0, end);
    if (!begun_.empty() || end == std::string_view::npos)
      line = begun_.append(line.substr(0, kLineBytesMax + 1 - begun_.size()));
    if (end == std::string_view::npos) return;
    if (line.size() <= kLineBytesMax) visit_(line);
    begun_.clear();
    piece.remove_prefix(end + 1);
  }
}

void MetricLines::finish() {
  if (!begun_.empty()) add("\n");
}

Async<std::size_t> read_metric_lines(std::unique_ptr<http::Body> body, MetricLines::Visitor visit) {
  MetricLines lines(std::move(visit));
  std::size_t size = 0;
  while (body) {
    CO_TRY(const std::optional<std::string> piece, co_await body->next());
    if (!piece) break;
    size += piece->size();
    lines.add(*piece);
  }
  lines.finish();
  co_return size;
}

}  // namespace dynamod::worker
