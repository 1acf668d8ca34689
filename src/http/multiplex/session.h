// One HTTP/2 connection without TLS, on either side, through nghttp2. Each stream has its own
// window, so a reader that pauses holds up no other.
//
// The pieces of all streams are gathered, and written at most once a millisecond. Heads, the first
// pieces of a body and its end are written at once.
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

// How a client begins. No HTTP/1.1 request does.
inline constexpr std::string_view kHttp2PrefaceStart = "PRI * HTTP/2.0\r\n";
// On an HTTP/1.1 request. A server that speaks HTTP/2 then answers with `Upgrade: h2c`, which no
// proxy in between passes on.
inline constexpr std::string_view kAsksForHttp2Header = "x-dynamod-asks-h2c";

inline constexpr Duration kGatherTime = std::chrono::milliseconds(1);
inline constexpr std::size_t kHttp2HeadBytesMax = std::size_t{64} << 10;

struct Http2Stream {
  enum class Output : std::uint8_t { kOpen, kComplete, kFailed };

  std::int32_t id = 0;
  bool is_closed = false;
  std::optional<Error> failure;  // set if it was closed before the end of its input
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
  std::function<void()> on_input;    // may be null
  SendObserver* observer = nullptr;  // for interim responses

  std::string output;  // not yet framed
  Output output_state = Output::kOpen;
  bool awaits_output = false;  // nghttp2 has asked for more
  bool is_head_sent = false;
  unsigned pieces_sent = 0;
  unsigned stalled_ticks = 0;  // with output that the peer has not taken

  std::shared_ptr<Interruption> work;  // if set, it is interrupted when the stream closes
};

using Http2StreamPtr = std::shared_ptr<Http2Stream>;

class Http2Session : public std::enable_shared_from_this<Http2Session> {
 public:
  using OnRequest = std::function<void(Http2StreamPtr stream)>;

  // A client has no `on_request`. `clock` outlives the session, and `connection` outlives run().
  Http2Session(const Executor& executor, Clock& clock, Stream& connection, OnRequest on_request);
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;
  ~Http2Session();

  // Until the connection ends. `received` has been read from it already. Not to be cancelled.
  Task<> run(std::string received);
  // Of a server: tells the client to send no more requests, and still takes those that are under
  // way. The client closes the connection after the last answer.
  void drain();
  // All streams fail: with kUnavailable if their request has not left, else with kMayHaveArrived.
  void close();

  // Of a client: the server has shown that it speaks HTTP/2, and takes another stream.
  [[nodiscard]] bool takes_request() const;

  [[nodiscard]] bool has_heard_peer() const { return has_settings_; }

  // Needs takes_request(). Returns null if the head is refused. A body of `length` must follow.
  [[nodiscard]] Http2StreamPtr send_request(const Request& head, std::string_view authority,
                                            std::uint64_t length);
  void send_interim(const Http2Stream& stream, const Headers& headers);
  // A body must follow, unless its length is 0.
  void send_response(Http2Stream& stream, const Response& head,
                     std::optional<std::uint64_t> length);
  // As Responder::insert().
  void insert(Http2Stream& stream, std::string_view bytes);
  // Returns when all of it is in the stream's buffer, the stream has closed, or a client has its
  // answer. An error is the body's; the peer then sees the stream reset after the bytes before it.
  [[nodiscard]] Async<> send_body(Http2StreamPtr stream, std::unique_ptr<Body> body);

  // The stream's input has been used, so the peer may send as much again.
  void drop_input(Http2Stream& stream);
  void cancel(const Http2Stream& stream);

  [[nodiscard]] Clock& clock() const { return clock_; }

 private:
  struct Callbacks;

  enum class Urgency : std::uint8_t { kGathered, kNow };
  enum class Shutdown : std::uint8_t { kNone, kAnnounced, kFinal };

  [[nodiscard]] bool is_client() const { return !on_request_; }

  [[nodiscard]] bool receive(std::string_view bytes);
  // Does nothing unless the shutdown is announced.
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
  std::unordered_map<std::int32_t, Http2StreamPtr> streams_;  // until they close
  std::string frames_;                                        // a member only to keep its memory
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
