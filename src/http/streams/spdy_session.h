// The streams of one SPDY connection, as its server serves them (and as a client opens them, for
// tests). There are no windows: a stream that is not read stops its whole connection once its
// buffer is full, as with Kubernetes' own library.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "http/streams/byte_queue.h"
#include "http/streams/serial_writer.h"
#include "http/streams/spdy_frames.h"

namespace dynamod::http {

class SpdySession;

class SpdyStream {
 public:
  SpdyStream(SpdySession& session, std::uint32_t id, Headers headers);

  [[nodiscard]] const Headers& headers() const { return headers_; }

  // All that came; "" when the peer has ended the stream or the connection.
  [[nodiscard]] Task<std::string> read() { return input_.pop(); }

  [[nodiscard]] Async<> write(std::string bytes);
  // Nothing more will be written.
  [[nodiscard]] Async<> finish();

  // What still comes is thrown away.
  void abandon() { input_.abandon(); }

  // The peer has given the stream up: it reads no more either.
  [[nodiscard]] bool was_reset() const { return reset_; }

 private:
  friend class SpdySession;

  SpdySession& session_;
  std::uint32_t id_;
  Headers headers_;
  ByteQueue input_;
  bool finished_ = false;
  bool reset_ = false;
};

class SpdySession {
 public:
  // `stream` outlives the session, the session its streams.
  SpdySession(const Executor& executor, Stream& stream);

  // The next stream that the peer opens; null at the end of the connection. Streams get their bytes
  // only while somebody waits here.
  [[nodiscard]] Async<std::shared_ptr<SpdyStream>> accept();
  // Of a client: it opens the streams 1, 3, 5, ...
  [[nodiscard]] Async<std::shared_ptr<SpdyStream>> open(Headers headers);
  [[nodiscard]] Async<> send(SpdyFrame frame);

 private:
  friend class SpdyStream;
  using Streams = std::map<std::uint32_t, std::weak_ptr<SpdyStream>>;

  Async<std::shared_ptr<SpdyStream>> take(SpdyFrame frame);
  std::shared_ptr<SpdyStream> add(std::uint32_t id, Headers headers);
  void end_all();

  Executor executor_;
  Stream& stream_;
  SerialWriter writer_;
  SpdyFrameReader frame_reader_;
  SpdyFrameWriter frame_writer_;
  Streams streams_;
  std::uint32_t next_id_ = 1;
};

}  // namespace dynamod::http
