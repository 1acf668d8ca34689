// Presents the input of one HTTP/2 stream as a Body. The peer can be at most one flow-control
// window ahead of the reader, which bounds the memory.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "http/multiplex/session.h"
#include "http/server/pour.h"

namespace dynamod::http {

// Errors: kTimeout after `silence`, kTooLarge beyond `bytes_max`, and kMayHaveArrived if the stream
// is cut off.
class StreamBody final : public PouringBody {
 public:
  struct Limits {
    std::optional<Duration> silence = std::nullopt;
    std::uint64_t bytes_max = UINT64_MAX;
  };

  // Says what happens if the body is destroyed before its end. kCancelled resets the stream.
  // kDiscarded drops further input but leaves the stream open, so a server can still answer.
  enum class Rest : std::uint8_t { kCancelled, kDiscarded };

  StreamBody(std::shared_ptr<Http2Session> session, Http2StreamPtr stream, Limits limits,
             Rest rest);
  StreamBody(const StreamBody&) = delete;
  StreamBody& operator=(const StreamBody&) = delete;
  ~StreamBody() override;

  // Call once the head has arrived.
  void set_length(std::optional<std::uint64_t> length) { length_ = length; }

  [[nodiscard]] Async<bool> pour(Taker take) override;
  [[nodiscard]] std::optional<std::uint64_t> size() const override;

 private:
  class Pouring;

  std::shared_ptr<Http2Session> session_;
  Http2StreamPtr stream_;
  Limits limits_;
  Rest rest_;
  std::optional<std::uint64_t> length_;
  std::uint64_t taken_ = 0;
  Watchdog silence_timer_;
};

}  // namespace dynamod::http
