#include "protocol/inference/event_framer.h"

#include <utility>

#include "protocol/inference/byte_search.h"

namespace dynamod::inference {

namespace {

// Returns true if `last` ends an empty line, and so an event. A line ends with LF, CRLF or CR.
bool ends_event(char third_last, char second_last, char last) {
  const auto ends_line = [](char c) { return c == '\n' || c == '\r'; };
  if (second_last == '\r' && last == '\n') return ends_line(third_last);
  return ends_line(second_last) && ends_line(last);
}

}  // namespace

bool is_event_stream(const http::Headers& headers) {
  constexpr std::string_view kType = "text/event-stream";
  const std::string_view type = headers.find("content-type").value_or("");
  return equals_ignoring_case(type.substr(0, kType.size()), kType);
}

std::string EventFramer::put(std::string piece) {
  const std::size_t end = end_of_last_event(piece);
  remember_tail(piece);
  if (end == 0) {
    if (sent_ == Position::kInsideEvent) return piece;
    held_ += piece;
    if (held_.size() <= kHeldBytesMax) return {};
    sent_ = Position::kInsideEvent;
    return std::exchange(held_, {});
  }
  sent_ = Position::kBetweenEvents;
  if (held_.empty() && end == piece.size()) return piece;
  std::string events = std::exchange(held_, piece.substr(end));
  events.append(piece, 0, end);
  return events;
}

std::string EventFramer::finish() {
  return std::exchange(held_, {});
}

// Inside an event, a line feed makes `event` a part of it, so that the whole is an error.
std::string EventFramer::fail(std::string event) {
  held_.clear();
  const bool is_inside_line = tail_[1] != '\n' && tail_[1] != '\r';
  if (sent_ == Position::kInsideEvent && is_inside_line) event.insert(0, "\n");
  return event;
}

// Returns 0 if no event ends in `piece`.
std::size_t EventFramer::end_of_last_event(std::string_view piece) const {
  // Counts from the start of tail_.
  const auto byte = [&](std::size_t at) { return at < 2 ? tail_[at] : piece[at - 2]; };
  std::size_t end = piece.size();
  while (end > 0 && !ends_event(byte(end - 1), byte(end), byte(end + 1))) --end;
  return end;
}

void EventFramer::remember_tail(std::string_view piece) {
  if (piece.empty()) return;
  tail_[0] = piece.size() > 1 ? piece[piece.size() - 2] : tail_[1];
  tail_[1] = piece.back();
}

}  // namespace dynamod::inference
