// Frames to streams and back.
#include "http/streams/spdy_session.h"

#include <utility>

namespace dynamod::http {

namespace {

using Kind = SpdyFrame::Kind;

constexpr std::size_t kStreamBytesMax = std::size_t{1} << 20;  // that wait for the stream's reader
constexpr std::size_t kStreamsMax = 4096;  // two for each connection that is forwarded
constexpr std::uint32_t kRefusedStream = 3;

}  // namespace

SpdyStream::SpdyStream(SpdySession& session, std::uint32_t id, Headers headers)
    : session_(session),
      id_(id),
      headers_(std::move(headers)),
      input_(session.executor_, kStreamBytesMax) {}

Async<> SpdyStream::write(std::string bytes) {
  if (finished_) co_return fail(Error::Kind::kUnavailable, "the stream is over");
  SpdyFrame frame{.stream = id_, .bytes = std::move(bytes)};
  co_return co_await session_.send(std::move(frame));
}

Async<> SpdyStream::finish() {
  if (std::exchange(finished_, true)) co_return Result<>();
  SpdyFrame frame{.stream = id_, .last = true};
  co_return co_await session_.send(std::move(frame));
}

SpdySession::SpdySession(const Executor& executor, Stream& stream)
    : executor_(executor), stream_(stream), writer_(executor, stream) {}

Async<> SpdySession::send(SpdyFrame frame) {
  // Header blocks are one compressed text: what is written first must be sent first, and it is.
  return writer_.write(frame_writer_.write(frame));
}

Async<std::shared_ptr<SpdyStream>> SpdySession::accept() {
  for (;;) {
    Result<std::optional<SpdyFrame>> frame = frame_reader_.next();
    if (!frame) {
      end_all();
      co_return std::unexpected(std::move(frame).error());
    }
    if (*frame) {
      CO_TRY(std::shared_ptr<SpdyStream> opened, co_await take(**std::move(frame)));
      if (opened) co_return opened;
      continue;
    }
    Result<std::string> bytes = co_await stream_.read();
    if (!bytes || bytes->empty()) {
      end_all();
      if (!bytes) co_return std::unexpected(std::move(bytes).error());
      co_return nullptr;
    }
    frame_reader_.put(*bytes);
  }
}

// The stream that the frame opens, if it opens one.
Async<std::shared_ptr<SpdyStream>> SpdySession::take(SpdyFrame frame) {
  if (frame.kind == Kind::kPing) {
    CO_CHECK(co_await send(std::move(frame)));  // we never ask ourselves
    co_return nullptr;
  }
  if (frame.kind == Kind::kOpen) {
    std::erase_if(streams_, [](const auto& each) { return each.second.expired(); });
    if (streams_.size() >= kStreamsMax || streams_.contains(frame.stream)) {
      SpdyFrame refusal{.kind = Kind::kReset, .stream = frame.stream, .number = kRefusedStream};
      CO_CHECK(co_await send(std::move(refusal)));
      co_return nullptr;
    }
    auto opened = add(frame.stream, std::move(frame.headers));
    if (frame.last) opened->input_.end();
    SpdyFrame reply{.kind = Kind::kReply, .stream = frame.stream};
    CO_CHECK(co_await send(std::move(reply)));
    co_return opened;
  }
  const auto found = streams_.find(frame.stream);
  const auto stream = found == streams_.end() ? nullptr : found->second.lock();
  if (!stream) co_return nullptr;
  if (frame.kind == Kind::kData && !frame.bytes.empty())
    co_await stream->input_.push(std::move(frame.bytes));
  if (frame.kind == Kind::kReset) stream->reset_ = true;
  if (frame.last || stream->reset_) stream->input_.end();
  co_return nullptr;
}

Async<std::shared_ptr<SpdyStream>> SpdySession::open(Headers headers) {
  const std::uint32_t id = std::exchange(next_id_, next_id_ + 2);
  auto opened = add(id, headers);
  SpdyFrame frame{.kind = Kind::kOpen, .stream = id, .headers = std::move(headers)};
  CO_CHECK(co_await send(std::move(frame)));
  co_return opened;
}

std::shared_ptr<SpdyStream> SpdySession::add(std::uint32_t id, Headers headers) {
  auto stream = std::make_shared<SpdyStream>(*this, id, std::move(headers));
  streams_[id] = stream;
  return stream;
}

void SpdySession::end_all() {
  for (const auto& [id, weak] : streams_) {
    if (const auto stream = weak.lock()) stream->input_.end();
  }
}

}  // namespace dynamod::http
