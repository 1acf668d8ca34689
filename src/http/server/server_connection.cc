// Reading, parsing, answering and ending, with a limit on every wait.
#include "http/server/server_connection.h"

#include <utility>

#include <fmt/format.h>

#include "http/client/content_length.h"

namespace dynamod::http {

namespace {

// Of a request's body, waiting for its handler, before the connection is read no further.
constexpr std::size_t kBodyBufferBytesMax = std::size_t{64} << 10;
// Of a streamed answer, waiting for its caller, before its source is paused.
constexpr std::size_t kUnsentBytesMax = std::size_t{16} << 10;
// A connection that is closed with unread bytes is reset, and the answer may be lost with it. So
// what a refused caller still sends is read for a while.
constexpr Duration kLingerLimit = std::chrono::seconds(2);
constexpr std::size_t kLingerBytesMax = std::size_t{32} << 20;
// After the caller's end, for an upgraded connection to take what he sent before.
constexpr Duration kLastInputLimit = std::chrono::seconds(30);

Error error_of(const Refusal& refusal) {
  switch (refusal.status) {
    case 408:
      return {Error::Kind::kTimeout, refusal.text};
    case 413:
      return {Error::Kind::kTooLarge, refusal.text};
    default:
      return {Error::Kind::kBadRequest, refusal.text};
  }
}

Response response_of(Refusal refusal) {
  return text_response(refusal.status, std::move(refusal.text) + "\n");
}

long long milliseconds(Duration limit) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(limit).count();
}

}  // namespace

// Reads on while the handler works, until its caller's buffer is full. A handler that keeps the
// body beyond its request finds it ended.
class ServerConnection::RequestBody final : public Body {
 public:
  RequestBody(ServerConnection& connection, std::optional<std::uint64_t> length)
      : connection_(connection), request_number_(connection.request_number_), left_(length) {}

  Async<std::optional<std::string>> next() override {
    if (connection_.request_number_ != request_number_) {
      co_return fail(Error::Kind::kInternal, "the request of this body is over");
    }
    CO_TRY(std::optional<std::string> piece, co_await connection_.next_body_piece());
    if (piece && left_) *left_ -= piece->size();
    co_return piece;
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return left_; }

 private:
  ServerConnection& connection_;
  std::uint64_t request_number_;
  std::optional<std::uint64_t> left_;
};

// The connection without HTTP, with what was read behind the request.
class ServerConnection::UpgradedStream final : public Stream {
 public:
  explicit UpgradedStream(ServerConnection& connection) : connection_(connection) {}

  Async<std::string> read() override { return connection_.next_input(); }

  // Without a limit: whoever reads slowly (`| less`) is waited for.
  Async<> write(std::string bytes) override {
    if (connection_.closed_) co_return fail(Error::Kind::kUnavailable, "the caller went away");
    co_return co_await connection_.stream_->write(std::move(bytes));
  }

  void close_write() override { connection_.stream_->close_write(); }

  void close() override { connection_.close(); }

  [[nodiscard]] std::string peer() const override { return connection_.stream_->peer(); }

 private:
  ServerConnection& connection_;
};

ServerConnection::ServerConnection(const Executor& executor, Clock& clock, Handler& handler,
                                   const ServerOptions& options, std::unique_ptr<Stream> stream)
    : clock_(clock),
      handler_(handler),
      options_(options),
      stream_(std::move(stream)),
      parser_(std::make_unique<RequestParser>(options.request)),
      read_watchdog_(clock),
      parsed_(executor),
      room_(executor),
      answering_task_(executor),
      outbox_(clock, *stream_, answering_task_, options.write_limit, [this] { abort(); }) {}

Task<> ServerConnection::run() {
  await_request(options_.head_limit);
  answering_task_.spawn("http answers", answer_all());
  while (!closed_) {
    if (!wants_input()) {
      co_await room_.wait();
      continue;
    }
    Result<std::string> bytes = co_await stream_->read();
    if (!bytes || (bytes->empty() && !upgrade_)) break;
    const bool is_first = request_number_ == 0 && !parser_->started() && input_.empty();
    if (is_first && options_.speaks_http_2 && bytes->starts_with(kHttp2PrefaceStart)) {
      co_await run_multiplexed(*std::move(bytes));
      break;
    }
    take_input(*std::move(bytes));
  }
  close();
  co_await answering_task_.stop();
  if (upgrade_) co_await upgrade_->stop();
}

Task<> ServerConnection::run_multiplexed(std::string received) {
  if (closed_) co_return;
  read_watchdog_.disarm();
  const Executor executor = co_await net::this_coro::executor;
  multiplexed_ =
      std::make_unique<MultiplexedServer>(executor, clock_, handler_, options_, *stream_);
  co_await multiplexed_->run(std::move(received));
}

// While a request is answered, one read's worth of the next may wait: enough to see the caller go
// away.
bool ServerConnection::wants_input() const {
  if (discarded_) return true;
  if (upgrade_) return !ended_ && input_.size() < kBodyBufferBytesMax;
  if (refusal_) return false;
  return parser_->done() ? input_.empty() : parser_->body_bytes() < kBodyBufferBytesMax;
}

void ServerConnection::take_input(std::string bytes) {
  if (bytes.empty()) {  // the end of an upgraded connection's input
    ended_ = true;
    read_watchdog_.arm(kLastInputLimit, [this] { close(); });
    parsed_.notify();
    return;
  }
  if (discarded_) {
    *discarded_ += bytes.size();
    if (*discarded_ > kLingerBytesMax) close();
    return;
  }
  if (input_.empty()) {
    input_ = std::move(bytes);
  } else {
    input_ += bytes;
  }
  if (upgrade_) {
    parsed_.notify();
  } else {
    parse();
  }
}

void ServerConnection::parse() {
  if (parser_->done() || refusal_) return;
  const bool had_head = parser_->has_head();
  const bool had_begun = parser_->started();
  auto used = parser_->put(input_);
  if (!used) {
    refuse(std::move(used).error());
    return;
  }
  input_.erase(0, *used);
  if (input_.empty()) input_.shrink_to_fit();
  if (!had_head && parser_->has_head()) {
    answering_ = true;
    read_watchdog_.pause();
  } else if (!had_begun && request_number_ > 0) {
    await_request(options_.head_limit);
  }
  parsed_.notify();
}

void ServerConnection::await_request(Duration limit) {
  read_watchdog_.arm(limit, [this, limit] {
    if (!parser_->started() && input_.empty()) {
      close();
    } else {
      refuse({408, fmt::format("the head of the request did not come within {} ms",
                               milliseconds(limit))});
    }
  });
}

void ServerConnection::refuse(Refusal refusal) {
  if (!refusal_) refusal_ = std::move(refusal);
  parsed_.notify();
}

Async<> ServerConnection::answer_all() {
  for (;;) {
    while (!parser_->has_head() && !refusal_ && !closed_) co_await parsed_.wait();
    if (closed_) break;
    if (!parser_->has_head()) {
      Response response = response_of(*refusal_);
      const Framing framing = frame_response(response, "GET", true, false);
      (void)co_await write_response(std::move(response), framing);
      break;
    }
    const Result<bool> kept = co_await answer_one();
    if (!kept || !*kept) break;
    next_request();
  }
  // Closes at once unless the caller is still sending: then run() reads on, and the watchdog ends
  // it.
  if (closed_ || (parser_->done() && input_.empty())) {
    close();
  } else {
    discarded_ = 0;
    idle_since_ = clock_.now();
    input_.clear();
    read_watchdog_.arm(kLingerLimit, [this] { close(); });
    room_.notify();
  }
  co_return Result<>{};
}

// False, or an Error of writing, when the connection is to end.
Async<bool> ServerConnection::answer_one() {
  Request request = take_request();
  const std::string method = request.method;
  offers_http_2_ = options_.speaks_http_2 && request.headers.find(kAsksForHttp2Header);
  Result<Response> handled = co_await handler_.handle(std::move(request));
  Response response;
  if (handled) {
    response = *std::move(handled);
  } else if (refusal_) {
    response = response_of(*refusal_);
  } else {
    response = text_response(500, handled.error().message + "\n");
  }
  if (offers_http_2_ && !draining_) response.headers.set("Upgrade", "h2c");
  if (response.upgrade && !parser_->done())
    response = text_response(400, "a request that upgrades its connection has no body\n");
  if (const std::optional<Framing> begun = std::exchange(begun_, std::nullopt)) {
    if (!handled || !response.body) co_return false;
    CO_TRY(const bool whole, co_await write_body(std::move(response.body), *begun, ""));
    co_return whole && begun->keeps_alive;
  }
  const Framing framing =
      frame_response(response, method, parser_->speaks_http_1_1(), may_keep_alive(response));
  if (response.upgrade) {
    CO_CHECK(co_await run_upgrade(std::move(response), framing));
    co_return false;
  }
  co_return co_await write_response(std::move(response), framing);
}

bool ServerConnection::may_keep_alive(const Response& response) const {
  const bool closes = refusal_ || draining_ || response.headers.find("Connection") == "close";
  return parser_->keeps_alive() && parser_->done() && !closes;
}

void ServerConnection::inform(const Headers& headers) {
  if (closed_ || begun_ || !parser_->speaks_http_1_1()) return;
  outbox_.put(response_head({.status = 102, .headers = headers}, {}));
}

void ServerConnection::begin(const Response& head) {
  DYN_ASSERT(!begun_ && can_begin());
  begun_ = Framing{.end = Framing::End::kChunks, .keeps_alive = may_keep_alive(head)};
  Response sent{.status = head.status, .headers = head.headers};
  if (offers_http_2_ && !draining_) sent.headers.set("Upgrade", "h2c");
  if (!closed_) outbox_.put(response_head(sent, *begun_));
}

void ServerConnection::insert(std::string_view bytes) {
  if (closed_ || outbox_.size() > kUnsentBytesMax) return;
  std::string chunk;
  append_chunk(chunk, bytes);
  outbox_.put(chunk);
}

Async<> ServerConnection::run_upgrade(Response response, Framing framing) {
  CO_CHECK(co_await write(response_head(response, framing)));
  upgrade_ = std::move(response.upgrade);
  room_.notify();
  Result<> ended = co_await upgrade_->run(std::make_unique<UpgradedStream>(*this));
  close();
  co_return ended;
}

// Of an upgraded connection; "" at its end.
Async<std::string> ServerConnection::next_input() {
  while (input_.empty() && !ended_ && !closed_) co_await parsed_.wait();
  if (closed_) co_return fail(Error::Kind::kUnavailable, "the caller went away");
  if (input_.size() <= kStreamReadMax) {
    room_.notify();
    co_return std::exchange(input_, {});
  }
  std::string piece = input_.substr(0, kStreamReadMax);
  input_.erase(0, kStreamReadMax);
  room_.notify();
  co_return piece;
}

Request ServerConnection::take_request() {
  Request request = parser_->take_head();
  request.peer = stream_->peer();
  request.responder = this;
  request.peer_certificates_pem = stream_->peer_certificates_pem();
  if (!parser_->done()) {
    request.body = std::make_unique<RequestBody>(*this, content_length(request.headers));
  } else if (parser_->body_bytes() > 0) {
    request.body = text_body(parser_->take_body());
  }
  return request;
}

void ServerConnection::next_request() {
  ++request_number_;
  idle_since_ = clock_.now();
  answering_ = false;
  continue_sent_ = false;
  parser_ = std::make_unique<RequestParser>(options_.request);
  await_request(options_.idle_limit);
  if (!input_.empty()) parse();
  if (draining_ && !answering_) close();
  room_.notify();
}

Async<std::optional<std::string>> ServerConnection::next_body_piece() {
  if (parser_->wants_continue() && !continue_sent_ && parser_->body_bytes() == 0 &&
      !parser_->done()) {
    continue_sent_ = true;
    CO_CHECK(co_await write("HTTP/1.1 100 Continue\r\n\r\n"));
  }
  const auto is_waiting = [this] { return parser_->body_bytes() == 0 && !parser_->done(); };
  if (is_waiting() && !closed_) {
    // Armed once, so that chunk framing without data does not extend the limit.
    const auto limit = options_.body_limit;
    read_watchdog_.arm(limit, [this, limit] {
      refuse(
          {408, fmt::format("nothing of the request's body came for {} ms", milliseconds(limit))});
    });
    while (is_waiting() && !refusal_ && !closed_) co_await parsed_.wait();
    read_watchdog_.pause();
  }
  if (is_waiting() && refusal_) co_return std::unexpected(error_of(*refusal_));
  if (is_waiting()) co_return fail(Error::Kind::kUnavailable, "the caller went away");
  std::string piece = parser_->take_body();
  room_.notify();
  if (piece.empty()) co_return std::nullopt;
  co_return piece;
}

Async<bool> ServerConnection::write_response(Response response, Framing framing) {
  std::string head = response_head(response, framing);
  response.headers = {};  // This frame lasts as long as a stream does.
  if (framing.end == Framing::End::kHead || !response.body) {
    CO_CHECK(co_await write(std::move(head)));
    co_return framing.keeps_alive;
  }
  CO_TRY(const bool whole, co_await write_body(std::move(response.body), framing, std::move(head)));
  co_return whole&& framing.keeps_alive;
}

// False when the body did not keep its word: the connection ends, so that the caller sees an answer
// that is cut off.
Async<bool> ServerConnection::write_body(std::unique_ptr<Body> body, Framing framing,
                                         std::string head) {
  auto* const pouring =
      framing.end == Framing::End::kChunks ? dynamic_cast<PouringBody*>(body.get()) : nullptr;
  if (pouring) co_return co_await pour_chunks(pouring, std::move(head));
  std::string out = std::move(head);
  if (framing.end != Framing::End::kLength) {
    CO_CHECK(
        co_await write(std::exchange(out, {})));  // a stream's first piece may be long in coming
  }
  std::uint64_t written = 0;
  for (;;) {
    Result<std::optional<std::string>> piece = co_await body->next();
    if (!piece) {
      abort();
      co_return false;
    }
    if (!*piece) break;
    written += (*piece)->size();
    if (framing.end == Framing::End::kLength && written > framing.length) {
      abort();
      co_return false;
    }
    if (framing.end == Framing::End::kChunks) {
      append_chunk(out, **piece);
    } else if (out.empty()) {
      out = **std::move(piece);
    } else {
      out += **piece;
    }
    CO_CHECK(co_await write(std::exchange(out, {})));
  }
  if (framing.end == Framing::End::kChunks) out = kLastChunk;
  if (!out.empty()) CO_CHECK(co_await write(std::move(out)));
  if (framing.end == Framing::End::kLength && written < framing.length) {
    abort();
    co_return false;
  }
  co_return true;
}

// Each piece goes from the callback that has read it to the socket.
Async<bool> ServerConnection::pour_chunks(PouringBody* body, std::string head) {
  std::string out = std::move(head);
  if (!body->has_begun()) CO_CHECK(co_await write(std::exchange(out, {})));
  const Taker send = [this, &out](std::string_view piece) {
    append_chunk(out, piece);
    if (!closed_) outbox_.put(out);
    recycle(out);
    return closed_ || outbox_.size() > kUnsentBytesMax ? Flow::kPause : Flow::kGoOn;
  };
  for (;;) {
    const Result<bool> has_ended = co_await body->pour(send);
    if (has_ended == true) out += kLastChunk;
    CO_CHECK(co_await write(std::exchange(out, {})));
    if (!has_ended) abort();
    if (has_ended != false) co_return has_ended.has_value();
  }
}

Async<> ServerConnection::write(std::string bytes) {
  if (closed_) co_return fail(Error::Kind::kUnavailable, "the caller went away");
  co_return co_await outbox_.write(std::move(bytes));
}

// Just after an answer, its caller may not have read it yet, or may be sending the next request.
bool ServerConnection::is_idle() const {
  constexpr Duration kIdleMin = std::chrono::milliseconds(250);
  if (clock_.now() - idle_since_ < kIdleMin) return false;
  return discarded_ ||
         (request_number_ > 0 && !answering_ && !parser_->started() && input_.empty());
}

void ServerConnection::drain() {
  draining_ = true;
  if (multiplexed_) return multiplexed_->drain();
  if (!answering_ && !parser_->started() && input_.empty()) close();
}

void ServerConnection::abort() {
  close();
}

void ServerConnection::close() {
  if (std::exchange(closed_, true)) return;
  read_watchdog_.disarm();
  if (multiplexed_) multiplexed_->close();
  stream_->close();
  parsed_.notify();
  room_.notify();
}

}  // namespace dynamod::http
