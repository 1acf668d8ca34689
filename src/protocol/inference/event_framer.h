// Passes on a stream of server-sent events in whole events, so that an error event can follow
// wherever the stream breaks. This delays nothing: a client cannot use an event before its end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "http/message.h"

namespace dynamod::inference {

// Whether an answer with these headers is text/event-stream.
[[nodiscard]] bool is_event_stream(const http::Headers& headers);

class EventFramer {
 public:
  // A longer event is passed on in parts. If the stream breaks inside one, OpenAI's SDK raises a
  // JSON error instead of the event's.
  static constexpr std::size_t kHeldBytesMax = std::size_t{1} << 20;

  // Returns the events that `piece` completes, which may be "". A piece of whole events is
  // returned without being copied or scanned.
  [[nodiscard]] std::string put(std::string piece);

  // Returns what is still held, usually "". Call it at the regular end of the stream.
  [[nodiscard]] std::string finish();

  // When the stream has broken: drops what is held, and returns the last bytes to send. `event`
  // comes from error_event().
  [[nodiscard]] std::string fail(std::string event);

  // Whether the bytes that were returned end with a whole event.
  [[nodiscard]] bool is_between_events() const { return sent_ == Position::kBetweenEvents; }

 private:
  enum class Position : std::uint8_t { kBetweenEvents, kInsideEvent };

  [[nodiscard]] std::size_t end_of_last_event(std::string_view piece) const;
  void remember_tail(std::string_view piece);

  std::string held_;
  std::string tail_ = "\n\n";                 // the stream's last two bytes
  Position sent_ = Position::kBetweenEvents;  // where the returned bytes end
};

}  // namespace dynamod::inference
