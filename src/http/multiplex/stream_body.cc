// While pour() runs, the session's callback hands each piece on.
#include "http/multiplex/stream_body.h"

#include <utility>

#include <fmt/format.h>

namespace dynamod::http {

// Holds the state of one call of pour(). Its destructor removes the callback, also on cancellation.
class StreamBody::Pouring {
 public:
  Pouring(StreamBody& body, Taker take) : body_(body), take_(std::move(take)) {
    body_.stream_->on_input = [this] {
      hand_over();
      if (!is_open()) body_.stream_->changed.notify_all();
    };
  }

  Pouring(const Pouring&) = delete;
  Pouring& operator=(const Pouring&) = delete;

  ~Pouring() {
    body_.stream_->on_input = nullptr;
    body_.silence_timer_.pause();
  }

  [[nodiscard]] bool is_open() const { return flow_ == Flow::kGoOn; }

  [[nodiscard]] const Result<Flow>& flow() const { return flow_; }

  void hand_over() {
    Http2Stream& stream = *body_.stream_;
    if (!is_open()) return;
    if (stream.input.size() > body_.limits_.bytes_max - body_.taken_) {
      flow_ = fail(
          Error::Kind::kTooLarge,
          fmt::format("the body is larger than the {} bytes allowed", body_.limits_.bytes_max));
      return;
    }
    if (!stream.input.empty()) {
      body_.taken_ += stream.input.size();
      flow_ = take_(stream.input);
      body_.session_->drop_input(stream);
    }
    if (body_.limits_.silence && is_open() && !stream.has_input_ended)
      body_.silence_timer_.arm(*body_.limits_.silence, [this] { time_out(); });
  }

 private:
  void time_out() {
    if (is_open()) flow_ = fail(Error::Kind::kTimeout, "the body did not go on in time");
    body_.stream_->changed.notify_all();
  }

  StreamBody& body_;
  Taker take_;
  Result<Flow> flow_ = Flow::kGoOn;
};

StreamBody::StreamBody(std::shared_ptr<Http2Session> session, Http2StreamPtr stream, Limits limits,
                       Rest rest)
    : session_(std::move(session)),
      stream_(std::move(stream)),
      limits_(limits),
      rest_(rest),
      silence_timer_(session_->clock()) {}

StreamBody::~StreamBody() {
  stream_->observer = nullptr;
  stream_->discards_input = true;
  session_->drop_input(*stream_);
  if (rest_ == Rest::kCancelled) session_->cancel(*stream_);
}

Async<bool> StreamBody::pour(Taker take) {
  Pouring pouring(*this, std::move(take));
  pouring.hand_over();
  while (pouring.is_open() && !stream_->has_input_ended && !stream_->failure)
    co_await stream_->changed.wait();
  if (!pouring.flow()) co_return std::unexpected(pouring.flow().error());
  if (!pouring.is_open()) co_return false;
  if (stream_->failure) co_return std::unexpected(*stream_->failure);
  co_return true;
}

// nghttp2 resets a stream whose data differ from its length.
std::optional<std::uint64_t> StreamBody::size() const {
  if (stream_->has_input_ended) return stream_->input.size();
  return length_ ? std::optional(*length_ - taken_) : std::nullopt;
}

}  // namespace dynamod::http
