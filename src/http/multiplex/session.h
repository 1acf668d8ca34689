// Runs the client or server side of one HTTP/2 connection without TLS, through nghttp2. Each stream
// has its own flow-control window, so a reader that pauses holds up no other.
//
// To save system calls, the body pieces of all streams are written together, at most once a
// millisecond. Heads, the first pieces of a body and its end are written at once.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/interruptible.h"
#include "http/server/outbox.h"
#include "http/transport.h"

struct nghttp2_session;

namespace dynamod::http {

// An HTTP/2 client sends these bytes first. No HTTP/1.1 request starts with them.
inline constexpr std::string_view kHttp2PrefaceStart = "PRI * HTTP/2.0\r\n";
// A client adds this header to an HTTP/1.1 request to learn whether the server speaks HTTP/2. Such
// a server answers with `Upgrade: h2c`, which no proxy in between passes on.
inline constexpr std::string_view kAsksForHttp2Header = "x-dynamod-asks-h2c";

inline constexpr Duration kGatherTime = std::chrono::milliseconds(1);
inline constexpr std::size_t kHttp2HeadBytesMax = std::size_t{64} << 10;

// Holds the state of one request and its response. The session shares it with the coroutine that
// handles the request, so it stays readable after the stream has closed.
struct Http2Stream {
  enum class Output : std::uint8_t { kOpen, kComplete, kFailed };

  std::int32_t id = 0;
  bool is_closed = false;
  std::optional<Error> failure;  // set if it was closed before the end of its input
  // It is notified when the head or the end of the input arrives, when a full output buffer drains,
  // and when the stream closes.
  Broadcast changed;

  // What has arrived. `method` and `target` are a request's, and `status` is a response's.
  bool has_head = false;
  std::string method;
  std::string target;
  int status = 0;
  Headers headers;
  std::size_t head_bytes = 0;
  std::string input;
  bool has_input_ended = false;
  bool discards_input = false;
  std::function<void()> on_input;    // If set, it is called when body bytes arrive.
  SendObserver* observer = nullptr;  // It receives interim responses.

  std::string output;  // nghttp2 has not taken these bytes yet.
  Output output_state = Output::kOpen;
  bool awaits_output = false;  // nghttp2 has asked for more
  bool is_head_sent = false;
  unsigned pieces_sent = 0;
  unsigned stalled_ticks = 0;  // Counts ticks in which the peer took no pending output.

  std::shared_ptr<Interruption> work;  // if set, it is interrupted when the stream closes
};

using Http2StreamPtr = std::shared_ptr<Http2Stream>;

// A session must be owned by a shared_ptr, and used on one thread. It closes itself if the peer
// stays silent, and a client also does so after a minute without streams.
class Http2Session : public std::enable_shared_from_this<Http2Session> {
 public:
  using OnRequest = std::function<void(Http2StreamPtr stream)>;

  // A client has no `on_request`. `clock` outlives the session, and `connection` outlives run().
  Http2Session(const Executor& executor, Clock& clock, Stream& connection, OnRequest on_request);
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;
  ~Http2Session();

  // Reads the connection until it ends. `received` has the bytes that the caller has already read.
  // Do not cancel it; call close() instead.
  Task<> run(std::string received);
  // Starts a server's graceful shutdown. It tells the client to send no more requests, but accepts
  // those already under way. The client closes the connection after the last answer.
  void drain();
  // Closes the connection. Each stream whose input is incomplete fails: with kUnavailable if its
  // request has not been sent, and otherwise with kMayHaveArrived.
  void close();

  // Returns whether a client may start a request: the server has shown that it speaks HTTP/2, has
  // been heard from recently, and allows another stream.
  [[nodiscard]] bool takes_request() const;

  [[nodiscard]] bool has_heard_peer() const { return has_settings_; }

  // Sends a request's head, or returns null if nghttp2 refuses it. takes_request() must be true.
  // send_body() must follow unless `length` is 0.
  [[nodiscard]] Http2StreamPtr send_request(const Request& head, std::string_view authority,
                                            std::uint64_t length);
  void send_interim(const Http2Stream& stream, const Headers& headers);
  // Sends a response's head. send_body() must follow unless `length` is 0.
  void send_response(Http2Stream& stream, const Response& head,
                     std::optional<std::uint64_t> length);
  // Implements Responder::insert(). The bytes are dropped if the stream's buffer is full.
  void insert(Http2Stream& stream, std::string_view bytes);
  // Returns when the whole body is buffered, the stream has closed, or a client has its answer. It
  // fails only if reading `body` does. The peer then gets the bytes so far, followed by a reset.
  [[nodiscard]] Async<> send_body(Http2StreamPtr stream, std::unique_ptr<Body> body);

  // Clears stream.input, and lets the peer send that many more bytes.
  void drop_input(Http2Stream& stream);
  void cancel(const Http2Stream& stream);

  [[nodiscard]] Clock& clock() const { return clock_; }

 private:
  struct Callbacks;

  enum class Urgency : std::uint8_t { kGathered, kNow };
  enum class Shutdown : std::uint8_t { kNone, kAnnounced, kFinal };

  [[nodiscard]] bool is_client() const { return !on_request_; }

  [[nodiscard]] bool receive(std::string_view bytes);
  // Sends the final GOAWAY. Does nothing unless drain() has announced the shutdown.
  void refuse_further_streams();
  void on_head(const Http2StreamPtr& stream);
  void end_stream(Http2Stream& stream, bool may_have_arrived);
  void resume_output(Http2Stream& stream, Urgency urgency);
  void schedule_flush(Urgency urgency);
  void flush();
  void tick();

  Executor executor_;
  Clock& clock_;
  Stream& connection_;
  OnRequest on_request_;
  nghttp2_session* session_ = nullptr;
  // A stream stays here until it closes.
  std::unordered_map<std::int32_t, Http2StreamPtr> streams_;
  std::string frames_;  // a member only to keep its memory
  std::optional<Urgency> scheduled_;
  SteadyTime flushed_at_ = {};
  unsigned silent_ticks_ = 0;
  unsigned idle_ticks_ = 0;
  bool has_settings_ = false;
  bool is_closed_ = false;
  Shutdown shutdown_ = Shutdown::kNone;
  Watchdog flush_timer_;
  Watchdog tick_timer_;
  Watchdog shutdown_timer_;
  TaskGroup writes_;
  Outbox outbox_;
};

}  // namespace dynamod::http
