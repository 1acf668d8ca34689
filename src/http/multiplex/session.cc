// nghttp2 must not be asked for frames from inside its callbacks, so every flush comes from the
// loop. That also joins what one turn of the loop has produced.
#include "http/multiplex/session.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <boost/beast/core/string.hpp>
#include <dlfcn.h>
#include <nghttp2/nghttp2.h>

#include "base/text/number.h"
#include "http/server/pour.h"

namespace dynamod::http {

namespace {

// This is more than an engine runs and its agent queues. Further requests use HTTP/1.1.
constexpr std::uint32_t kStreamsMax = 8192;
constexpr std::int32_t kConnectionWindowBytes = 1 << 30;
// Each adapter has its own request headers. With HTTP/2's 4 KiB, a few of them evict each other and
// the token, and all are encoded again for each request.
constexpr std::uint32_t kHeaderTableBytes = 32 << 10;
// A body is paused when its stream has buffered more than the first limit. Framing is paused when
// the connection's unwritten bytes reach the second.
constexpr std::size_t kUnframedBytesMax = std::size_t{16} << 10;
constexpr std::size_t kUnwrittenFrameBytesMax = std::size_t{128} << 10;

// Time is counted in ticks, so that a stall of this process does not count against the peer. A
// client pings at each, because TCP may take minutes to resume after a partition.
constexpr Duration kTickInterval = std::chrono::seconds(2);
constexpr unsigned kClientSilentTicksMax = 5;
constexpr unsigned kServerSilentTicksMax = 30;
constexpr unsigned kIdleTicksMax = 30;
// A server resets a stream whose output has not moved for this many ticks. That is longer than a
// gateway waits for its own client to read.
constexpr unsigned kStalledTicksMax = 45;
// A draining server waits this long for the client to confirm that it sends no more requests. It is
// far above a round trip.
constexpr Duration kShutdownNoticeLimit = std::chrono::seconds(2);

// Builds a header list for nghttp2. The added strings must stay valid until it is submitted.
class Fields {
 public:
  void add(std::string_view name, std::string_view value) {
    if (pairs_.empty()) pairs_.reserve(24);
    // These differ for each request. In the compression table they would evict the others, and
    // each search would compare hundreds of values with the same name.
    constexpr auto kUnique = std::to_array<std::string_view>(
        {"traceparent", "x-dynamod-move", "x-dynamod-recall", "x-request-id"});
    const std::uint8_t flags =
        std::ranges::count(kUnique, name) > 0 ? NGHTTP2_NV_FLAG_NO_INDEX : NGHTTP2_NV_FLAG_NONE;
    pairs_.push_back({bytes_of(name), bytes_of(value), name.size(), value.size(), flags});
  }

  // Leaves out the connection-specific headers, which HTTP/2 forbids, and those that the session
  // sets itself.
  void add_all(const Headers& headers) {
    constexpr auto kLeftOut = std::to_array<std::string_view>(
        {"connection", "content-length", "expect", "host", "keep-alive", "proxy-connection", "te",
         "transfer-encoding", "upgrade"});
    for (const auto& [name, value] : headers.fields()) {
      const auto is_it = [&name](std::string_view other) {
        return name.size() == other.size() && boost::beast::iequals(name, other);
      };
      if (std::ranges::none_of(kLeftOut, is_it)) add(name, value);
    }
  }

  [[nodiscard]] const nghttp2_nv* data() const { return pairs_.data(); }

  [[nodiscard]] std::size_t size() const { return pairs_.size(); }

 private:
  static std::uint8_t* bytes_of(std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  }

  std::vector<nghttp2_nv> pairs_;
};

std::string_view text_of(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// Does nothing if the library lacks the function. It is looked up at run time, because a system's
// library may be newer or older than the header that the program was built with.
template <class... Values>
void set_option_if_known(const char* setter, nghttp2_option* options, Values... values) {
  if (void* const symbol = ::dlsym(RTLD_DEFAULT, setter))
    reinterpret_cast<void (*)(nghttp2_option*, Values...)>(symbol)(options, values...);
}

// nghttp2 ends a connection at these limits. Their defaults are for one browser, and this
// connection is shared by thousands of clients.
void raise_flood_limits(nghttp2_option* options) {
  // Each client that leaves resets a stream.
  constexpr std::uint64_t kResetsPerSecond = kStreamsMax;
  nghttp2_option_set_stream_reset_rate_limit(options, 2 * kResetsPerSecond, kResetsPerSecond);
  // Each frame that crosses a reset is a "glitch". A stream's window holds a few hundred events.
  constexpr std::uint64_t kGlitchesPerSecond = 256 * kResetsPerSecond;
  set_option_if_known("nghttp2_option_set_glitch_rate_limit", options, 2 * kGlitchesPerSecond,
                      kGlitchesPerSecond);
  // Each stream may have several heads, a window update, data and a reset waiting to be sent.
  set_option_if_known("nghttp2_option_set_max_outbound_queue_size", options,
                      std::size_t{8} * kStreamsMax);
}

}  // namespace

// NOLINTBEGIN(readability-function-size): nghttp2 chooses the parameters
struct Http2Session::Callbacks {
  static Http2Session& self(void* user) { return *static_cast<Http2Session*>(user); }

  static Http2StreamPtr find(void* user, std::int32_t id) {
    const auto found = self(user).streams_.find(id);
    return found == self(user).streams_.end() ? nullptr : found->second;
  }

  static int on_headers_begin(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                              void* user) {
    if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    const auto stream = std::make_shared<Http2Stream>();
    stream->id = frame->hd.stream_id;
    self(user).streams_.emplace(stream->id, stream);
    return 0;
  }

  static int on_header(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                       const std::uint8_t* name_bytes, std::size_t name_size,
                       const std::uint8_t* value_bytes, std::size_t value_size,
                       std::uint8_t /*flags*/, void* user) {
    constexpr std::size_t kFieldOverheadBytes = 32;  // RFC 9113, section 6.5.2
    const Http2StreamPtr stream = find(user, frame->hd.stream_id);
    if (!stream || stream->has_head) return 0;  // a trailer
    stream->head_bytes += name_size + value_size + kFieldOverheadBytes;
    if (stream->head_bytes > kHttp2HeadBytesMax) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const std::string_view name = text_of(name_bytes, name_size);
    const std::string_view value = text_of(value_bytes, value_size);
    if (!name.starts_with(':')) stream->headers.add(std::string(name), std::string(value));
    if (name == ":method") stream->method = value;
    if (name == ":path") stream->target = value;
    if (name == ":status") stream->status = parse_number<int>(value).value_or(0);
    return 0;
  }

  // Ignores an invalid header. Without this callback, nghttp2 would fail the whole request.
  static int on_invalid_header(nghttp2_session* /*session*/, const nghttp2_frame* /*frame*/,
                               const std::uint8_t* /*name*/, std::size_t /*name_size*/,
                               const std::uint8_t* /*value*/, std::size_t /*value_size*/,
                               std::uint8_t /*flags*/, void* /*user*/) {
    return 0;
  }

  static int on_data(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t id,
                     const std::uint8_t* bytes, std::size_t size, void* user) {
    // The connection's window reopens at once, so that an unread stream cannot block the others.
    // The stream's own window reopens only in drop_input().
    nghttp2_session_consume_connection(session, size);
    const Http2StreamPtr stream = find(user, id);
    if (!stream) return 0;
    stream->input += text_of(bytes, size);
    if (stream->discards_input) self(user).drop_input(*stream);
    if (stream->on_input) stream->on_input();
    return 0;
  }

  static int on_frame(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* user) {
    if (frame->hd.type == NGHTTP2_SETTINGS) self(user).has_settings_ = true;
    if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0)
      self(user).refuse_further_streams();
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
    const bool is_end = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (frame->hd.type == NGHTTP2_DATA && !is_end) return 0;
    const Http2StreamPtr stream = find(user, frame->hd.stream_id);
    if (!stream) return 0;
    stream->has_input_ended = is_end;
    if (!stream->has_head) self(user).on_head(stream);
    if (stream->has_head) stream->changed.notify_all();
    return 0;
  }

  static int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    // The ping is submitted only now, because nghttp2 would send it ahead of the notice.
    if (frame->hd.type == NGHTTP2_GOAWAY && self(user).shutdown_ == Shutdown::kAnnounced)
      nghttp2_submit_ping(session, NGHTTP2_FLAG_NONE, nullptr);
    const bool is_end = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (frame->hd.type != NGHTTP2_HEADERS && (frame->hd.type != NGHTTP2_DATA || !is_end)) return 0;
    const Http2StreamPtr stream = find(user, frame->hd.stream_id);
    if (!stream) return 0;
    stream->is_head_sent = true;
    // A server that has answered asks for no more of the request.
    if (is_end && !self(user).is_client() && !stream->has_input_ended)
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, stream->id, NGHTTP2_NO_ERROR);
    return 0;
  }

  // Resets the stream, or the client would keep waiting for a head that was too long to send.
  static int on_frame_not_sent(nghttp2_session* session, const nghttp2_frame* frame, int /*error*/,
                               void* user) {
    if (frame->hd.type == NGHTTP2_HEADERS && !self(user).is_client() &&
        find(user, frame->hd.stream_id))
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id,
                                NGHTTP2_INTERNAL_ERROR);
    return 0;
  }

  static int on_close(nghttp2_session* /*session*/, std::int32_t id, std::uint32_t code,
                      void* user) {
    if (const auto entry = self(user).streams_.extract(id))
      self(user).end_stream(*entry.mapped(), code != NGHTTP2_REFUSED_STREAM);
    return 0;
  }

  static ssize_t read_output(nghttp2_session* /*session*/, std::int32_t id, std::uint8_t* buffer,
                             std::size_t room, std::uint32_t* flags,
                             nghttp2_data_source* /*source*/, void* user) {
    using enum Http2Stream::Output;
    const Http2StreamPtr stream = find(user, id);
    if (!stream) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    std::string& output = stream->output;
    if (output.empty() && stream->output_state != kComplete) {
      stream->awaits_output = stream->output_state == kOpen;
      return stream->awaits_output ? NGHTTP2_ERR_DEFERRED : NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    if (output.size() > kUnframedBytesMax) stream->changed.notify_all();
    const std::size_t count = output.copy(reinterpret_cast<char*>(buffer), room);
    output.erase(0, count);
    stream->stalled_ticks = 0;
    if (output.empty()) recycle(output);
    if (output.empty() && stream->output_state == kComplete) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(count);
  }

  static constexpr nghttp2_data_provider kOutput{.source = {}, .read_callback = read_output};

  static nghttp2_session* make_session(Http2Session& owner) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_option* options = nullptr;
    const bool has_memory =
        nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0;
    DYN_ASSERT(has_memory);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_headers_begin);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_invalid_header_callback(callbacks, on_invalid_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    nghttp2_session_callbacks_set_on_frame_not_send_callback(callbacks, on_frame_not_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_option_set_no_closed_streams(options, 1);
    nghttp2_option_set_max_deflate_dynamic_table_size(options, kHeaderTableBytes);
    raise_flood_limits(options);
    nghttp2_session* session = nullptr;
    const auto make = owner.is_client() ? nghttp2_session_client_new2 : nghttp2_session_server_new2;
    make(&session, callbacks, &owner, options);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(options);
    DYN_ASSERT(session != nullptr);
    return session;
  }
};

// NOLINTEND(readability-function-size)

Http2Session::Http2Session(const Executor& executor, Clock& clock, Stream& connection,
                           OnRequest on_request)
    : executor_(executor),
      clock_(clock),
      connection_(connection),
      on_request_(std::move(on_request)),
      session_(Callbacks::make_session(*this)),
      flush_timer_(clock),
      tick_timer_(clock),
      shutdown_timer_(clock),
      writes_(executor),
      outbox_(clock, connection, writes_, kServerSilentTicksMax * kTickInterval,
              [this] { close(); }) {
  const std::array<nghttp2_settings_entry, 3> settings{
      {{NGHTTP2_SETTINGS_HEADER_TABLE_SIZE, kHeaderTableBytes},
       {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kStreamsMax},
       {NGHTTP2_SETTINGS_ENABLE_PUSH, 0}}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), is_client() ? 3 : 2);
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kConnectionWindowBytes);
}

Http2Session::~Http2Session() {
  nghttp2_session_del(session_);
}

Task<> Http2Session::run(std::string received) {
  tick_timer_.arm(kTickInterval, [this] { tick(); });
  const auto take = [this](std::string_view bytes) { return receive(bytes); };
  if (receive(received)) (void)co_await connection_.read_while(take);
  close();
  co_await writes_.stop();
}

// Follows RFC 9113, section 6.8: a first GOAWAY is only a notice, and a ping follows it. The client
// answers the ping after its last request, so the final GOAWAY then refuses none.
void Http2Session::drain() {
  if (is_closed_ || shutdown_ != Shutdown::kNone) return;
  shutdown_ = Shutdown::kAnnounced;
  nghttp2_submit_shutdown_notice(session_);
  schedule_flush(Urgency::kNow);
  shutdown_timer_.arm(kShutdownNoticeLimit, [this] { refuse_further_streams(); });
}

void Http2Session::refuse_further_streams() {
  if (shutdown_ != Shutdown::kAnnounced) return;
  shutdown_ = Shutdown::kFinal;
  shutdown_timer_.disarm();
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(session_), NGHTTP2_NO_ERROR,
                        nullptr, 0);
  schedule_flush(Urgency::kNow);
}

void Http2Session::close() {
  if (std::exchange(is_closed_, true)) return;
  flush_timer_.disarm();
  tick_timer_.disarm();
  shutdown_timer_.disarm();
  connection_.close();
  for (const auto& [id, stream] : std::exchange(streams_, {}))
    end_stream(*stream, stream->is_head_sent);
}

bool Http2Session::takes_request() const {
  // A peer that has missed a ping may be behind a partition.
  return has_settings_ && !is_closed_ && silent_ticks_ < 2 &&
         nghttp2_session_check_request_allowed(session_) != 0 &&
         streams_.size() <
             nghttp2_session_get_remote_settings(session_, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
}

Http2StreamPtr Http2Session::send_request(const Request& head, std::string_view authority,
                                          std::uint64_t length) {
  const std::string digits = std::to_string(length);
  Fields fields;
  fields.add(":method", head.method);
  fields.add(":scheme", "http");
  fields.add(":authority", authority);
  fields.add(":path", head.target);
  fields.add_all(head.headers);
  fields.add("content-length", digits);
  const auto stream = std::make_shared<Http2Stream>();
  stream->id = nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(),
                                      length > 0 ? &Callbacks::kOutput : nullptr, nullptr);
  if (stream->id < 0) return nullptr;
  streams_.emplace(stream->id, stream);
  idle_ticks_ = 0;
  schedule_flush(Urgency::kNow);
  return stream;
}

void Http2Session::send_interim(const Http2Stream& stream, const Headers& headers) {
  if (stream.is_closed) return;
  Fields fields;
  fields.add(":status", "102");
  fields.add_all(headers);
  nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, stream.id, nullptr, fields.data(),
                         fields.size(), nullptr);
  schedule_flush(Urgency::kGathered);
}

void Http2Session::send_response(Http2Stream& stream, const Response& head,
                                 std::optional<std::uint64_t> length) {
  if (stream.is_closed) return;
  const std::string status = std::to_string(head.status);
  const std::string digits = std::to_string(length.value_or(0));
  Fields fields;
  fields.add(":status", status);
  fields.add_all(head.headers);
  if (length > 0) fields.add("content-length", digits);
  nghttp2_submit_response(session_, stream.id, fields.data(), fields.size(),
                          length == 0 ? nullptr : &Callbacks::kOutput);
  schedule_flush(Urgency::kNow);
}

void Http2Session::insert(Http2Stream& stream, std::string_view bytes) {
  if (stream.output.size() > kUnframedBytesMax) return;
  stream.output += bytes;
  resume_output(stream, Urgency::kGathered);
}

Async<> Http2Session::send_body(Http2StreamPtr stream, std::unique_ptr<Body> body) {
  const auto is_over = [this, &stream] {
    return stream->is_closed || (is_client() && stream->has_head);
  };
  const Taker send = [this, &stream](std::string_view piece) {
    stream->output += piece;
    resume_output(*stream,
                  ++stream->pieces_sent <= kUrgentPieces ? Urgency::kNow : Urgency::kGathered);
    return stream->output.size() > kUnframedBytesMax ? Flow::kPause : Flow::kGoOn;
  };
  while (!is_over()) {
    const Result<bool> has_ended = co_await pour(body.get(), send);
    if (has_ended != false) {
      stream->output_state =
          has_ended ? Http2Stream::Output::kComplete : Http2Stream::Output::kFailed;
      resume_output(*stream, Urgency::kNow);
      if (!has_ended) co_return std::unexpected(has_ended.error());
      break;
    }
    while (stream->output.size() > kUnframedBytesMax && !is_over()) co_await stream->changed.wait();
  }
  co_return Result<>();
}

void Http2Session::drop_input(Http2Stream& stream) {
  const std::size_t size = stream.input.size();
  recycle(stream.input);
  if (stream.is_closed || stream.has_input_ended || size == 0) return;
  nghttp2_session_consume_stream(session_, stream.id, size);
  if (nghttp2_session_want_write(session_) != 0) schedule_flush(Urgency::kNow);
}

void Http2Session::cancel(const Http2Stream& stream) {
  if (stream.is_closed) return;
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, stream.id, NGHTTP2_CANCEL);
  schedule_flush(Urgency::kNow);
}

bool Http2Session::receive(std::string_view bytes) {
  if (is_closed_) return false;
  silent_ticks_ = 0;
  const auto* const data = reinterpret_cast<const std::uint8_t*>(bytes.data());
  if (!bytes.empty() && nghttp2_session_mem_recv(session_, data, bytes.size()) < 0) return false;
  if (nghttp2_session_want_write(session_) != 0 || nghttp2_session_want_read(session_) == 0)
    schedule_flush(Urgency::kNow);
  return true;
}

void Http2Session::on_head(const Http2StreamPtr& stream) {
  if (is_client() && stream->status < 200) {
    const Headers interim = std::exchange(stream->headers, {});
    if (stream->observer != nullptr) stream->observer->on_interim(interim);
    return;
  }
  stream->has_head = true;
  if (!is_client()) on_request_(stream);
}

void Http2Session::end_stream(Http2Stream& stream, bool may_have_arrived) {
  stream.is_closed = true;
  if (!stream.has_input_ended) {
    stream.failure = may_have_arrived || stream.has_head
                         ? Error{Error::Kind::kMayHaveArrived, "the stream was cut off"}
                         : Error{Error::Kind::kUnavailable, "the connection took no more requests"};
  }
  stream.changed.notify_all();
  if (stream.work) net::post(executor_, [work = std::move(stream.work)] { work->interrupt(); });
}

void Http2Session::resume_output(Http2Stream& stream, Urgency urgency) {
  if (stream.is_closed) return;
  if (std::exchange(stream.awaits_output, false)) nghttp2_session_resume_data(session_, stream.id);
  schedule_flush(urgency);
}

void Http2Session::schedule_flush(Urgency urgency) {
  if (scheduled_ >= urgency || is_closed_) return;
  if (urgency == Urgency::kGathered && clock_.now() < flushed_at_ + kGatherTime) {
    scheduled_ = Urgency::kGathered;
    return flush_timer_.arm_at(flushed_at_ + kGatherTime, [this] { flush(); });
  }
  scheduled_ = Urgency::kNow;
  net::post(executor_, [self = shared_from_this()] { self->flush(); });
}

void Http2Session::flush() {
  scheduled_.reset();
  flush_timer_.pause();
  flushed_at_ = clock_.now();
  ssize_t size = 1;
  while (size > 0 && !is_closed_ && outbox_.size() < kUnwrittenFrameBytesMax) {
    while (size > 0 && frames_.size() < kUnwrittenFrameBytesMax) {
      const std::uint8_t* frame = nullptr;
      size = nghttp2_session_mem_send(session_, &frame);
      if (size > 0) frames_ += text_of(frame, static_cast<std::size_t>(size));
    }
    if (!frames_.empty()) outbox_.put(frames_);
    frames_.clear();
  }
  // A server that closed first could lose the end of its answers to a reset.
  if (size < 0 || (is_client() && nghttp2_session_want_read(session_) == 0)) close();
  if (size > 0 && !is_closed_) flush_timer_.arm(kGatherTime, [this] { flush(); });
}

void Http2Session::tick() {
  // A server that has drained waits for its client to close, which then has all answers.
  const bool is_done = nghttp2_session_want_read(session_) == 0;
  idle_ticks_ = streams_.empty() && (is_client() || is_done) ? idle_ticks_ + 1 : 0;
  const unsigned silence_max = is_client() ? kClientSilentTicksMax : kServerSilentTicksMax;
  if (++silent_ticks_ > silence_max || idle_ticks_ > (is_done ? 1 : kIdleTicksMax) ||
      (is_done && !streams_.empty()))
    return close();
  tick_timer_.arm(kTickInterval, [this] { tick(); });
  if (!is_client()) {
    for (const auto& [id, stream] : streams_) {
      if (!stream->output.empty() && ++stream->stalled_ticks == kStalledTicksMax) cancel(*stream);
    }
    return;
  }
  nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
  schedule_flush(Urgency::kGathered);
}

}  // namespace dynamod::http
