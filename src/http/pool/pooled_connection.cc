// Writing a request and reading its response, within the limits of the exchange.
#include "http/pool/pooled_connection.h"

#include <utility>

#include <fmt/format.h>

#include "http/server/response_head.h"
#include "http/server/socket_stream.h"

namespace dynamod::http {

namespace {

// With this much of a response waiting for its caller, the connection is not read.
constexpr std::size_t kUnreadBytesMax = std::size_t{64} << 10;

}  // namespace

// One call of pour(), however it ends.
class PooledConnection::Pouring {
 public:
  Pouring(PooledConnection& connection, Taker taker)
      : take(std::move(taker)), connection_(connection) {
    connection_.pouring_ = this;
  }

  Pouring(const Pouring&) = delete;
  Pouring& operator=(const Pouring&) = delete;

  ~Pouring() {
    connection_.pouring_ = nullptr;
    connection_.watch(connection_.limits_.start, std::nullopt);
  }

  [[nodiscard]] bool is_open() const { return flow == Flow::kGoOn; }

  Taker take;
  Result<Flow> flow = Flow::kGoOn;

 private:
  PooledConnection& connection_;
};

PooledConnection::PooledConnection(const Executor& executor, Clock& clock, std::string address,
                                   std::unique_ptr<Stream> stream)
    : clock_(clock),
      address_(std::move(address)),
      stream_(std::move(stream)),
      watchdog_(clock),
      progress_(executor),
      room_(executor) {}

Task<> PooledConnection::read_until_closed() {
  while (!closed_) {
    if (buffer_full()) {
      co_await room_.wait();
      continue;
    }
    const auto take = [this](std::string_view bytes) {
      if (!closed_) receive(bytes);
      return !closed_ && !buffer_full();
    };
    const Result<bool> has_ended = co_await stream_->read_while(take);
    if (!has_ended) fail_with({Error::Kind::kMayHaveArrived, has_ended.error().message});
    if (!closed_ && *has_ended) receive({});
  }
}

bool PooledConnection::buffer_full() const {
  return response_ && !response_->done() && response_->body_bytes() >= kUnreadBytesMax;
}

void PooledConnection::receive(std::string_view bytes) {
  // Between responses, bytes mean the same as the end: the peer is giving up the connection.
  if (!response_ || response_->done()) return close();
  const bool had_head = response_->has_head();
  // A FIN acknowledges all that preceded it, so this one crossed the request on its way.
  if (bytes.empty() && !had_head && is_reused_ && has_unacknowledged_bytes(*stream_)) {
    return fail_with(
        {Error::Kind::kUnavailable, "the idle connection was closed before the request arrived"});
  }
  Result<> parsed = bytes.empty() ? response_->put_end() : response_->put(bytes);
  if (!parsed) return fail_with(std::move(parsed).error());
  if (bytes.empty()) return close();
  if (!had_head) {
    for (const Headers& interim : response_->take_interims()) {
      if (observer_ != nullptr) observer_->on_interim(interim);
    }
  }
  if (!response_->has_head()) return;
  if (!had_head) watch(limits_.start, std::nullopt);
  if (upload_ && (response_->status() >= 300 || response_->done() || buffer_full()))
    upload_->interrupt();
  if (pouring_ != nullptr) hand_over();
  const bool has_news = pouring_ != nullptr ? !pouring_->is_open() || response_->done() : !had_head;
  if (has_news) progress_.notify();
}

void PooledConnection::note_sent() {
  phase_ = Phase::kSent;
  if (observer_ != nullptr) observer_->on_sent();
}

void PooledConnection::begin(std::string_view method, const ExchangeLimits& limits,
                             SendObserver* observer) {
  DYN_ASSERT(phase_ == Phase::kIdle && !closed_);
  phase_ = Phase::kSending;
  limits_ = limits;
  observer_ = observer;
  response_.emplace(method);
  bytes_taken_ = 0;
  pieces_taken_ = 0;
  watch(limits_.start, limits_.head);
}

Task<> PooledConnection::write_request(std::string bytes) {
  const Result<> written = co_await stream_->write(std::move(bytes));
  if (written) note_sent();
}

Async<> PooledConnection::upload(std::string head, std::unique_ptr<Body> body,
                                 std::optional<std::uint64_t> length) {
  const auto interruption = std::make_shared<Interruption>();
  upload_ = interruption;
  std::optional<Result<>> result = co_await interruptible<void>(
      interruption, write_pieces(std::move(head), std::move(body), length));
  upload_ = nullptr;
  if (interruption->interrupted()) co_return Result<>{};
  co_return *std::move(result);
}

Async<> PooledConnection::write_pieces(std::string out, std::unique_ptr<Body> body,
                                       std::optional<std::uint64_t> length) {
  std::uint64_t count = 0;
  for (;;) {
    const Result<> written = co_await stream_->write(std::exchange(out, {}));
    if (!written) co_return Result<>{};
    // The peer may answer at once, so the body's end is not awaited first.
    if (count == length) break;
    CO_TRY(std::optional<std::string> piece, co_await body->next());
    if (piece) count += piece->size();
    if (length && (!piece || count > *length)) {
      co_return fail(
          Error::Kind::kInvalid,
          fmt::format("the request's body does not have its declared {} bytes", *length));
    }
    if (!piece) {
      co_await write_request(std::string(kLastChunk));
      co_return Result<>{};
    }
    if (length) {
      out = *std::move(piece);
    } else {
      append_chunk(out, *piece);
    }
  }
  note_sent();
  co_return Result<>{};
}

Async<Response> PooledConnection::head() {
  while (!response_->has_head() && !failure_) co_await progress_.wait();
  observer_ = nullptr;
  if (!response_->has_head()) co_return std::unexpected(*failure_);
  co_return Response{.status = response_->status(), .headers = response_->take_headers()};
}

Async<bool> PooledConnection::pour(Taker take) {
  Pouring pouring(*this, std::move(take));
  hand_over();
  while (pouring.is_open() && !response_->done() && !failure_) co_await progress_.wait();
  hand_over();  // what came together with a failure
  if (!pouring.flow) co_return std::unexpected(std::move(pouring.flow).error());
  if (!pouring.is_open()) co_return false;
  if (!response_->done()) co_return std::unexpected(*failure_);
  co_return true;
}

void PooledConnection::hand_over() {
  if (!pouring_->is_open()) return;
  const std::string_view bytes = response_->body();
  if (bytes.size() > limits_.response_bytes_max - bytes_taken_) {
    pouring_->flow = fail(
        Error::Kind::kTooLarge,
        fmt::format("the answer is larger than the {} bytes allowed", limits_.response_bytes_max));
    return close();
  }
  if (!bytes.empty()) {
    if (buffer_full()) room_.notify();
    bytes_taken_ += bytes.size();
    pouring_->flow = pouring_->take(bytes);
    response_->drop_body();
    if (++pieces_taken_ == kUrgentPieces && phase_ == Phase::kSent && !response_->bytes_left())
      gather_reads(*stream_, limits_.gatherer);
  }
  if (limits_.silence && pouring_->is_open() && !response_->done())
    watch(clock_.now(), limits_.silence);
}

void PooledConnection::watch(SteadyTime since, std::optional<Duration> limit) {
  if (limits_.deadline && (!limit || limits_.start + *limits_.deadline < since + *limit)) {
    since = limits_.start;
    limit = limits_.deadline;
  }
  if (!limit || closed_) return watchdog_.pause();
  watchdog_.arm_at(since + *limit, [this, passed = *limit] { time_out(passed); });
}

void PooledConnection::time_out(Duration limit) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(limit).count();
  const std::string_view what = response_->has_head() ? "the answer did not go on" : "no answer";
  fail_with({Error::Kind::kTimeout, fmt::format("{} within {} ms", what, ms)});
}

bool PooledConnection::rest(Duration idle_limit) {
  observer_ = nullptr;
  // After an unhandled exception, uvicorn answers 500 and then closes without having said so.
  if (closed_ || phase_ != Phase::kSent || !response_->reusable() || response_->status() == 500) {
    close();
    return false;
  }
  if (pieces_taken_ >= kUrgentPieces) gather_reads(*stream_, nullptr);
  phase_ = Phase::kIdle;
  is_reused_ = true;
  response_.reset();
  watchdog_.arm(idle_limit, [this] { close(); });
  return true;
}

void PooledConnection::fail_with(Error error) {
  if (!failure_) failure_ = std::move(error);
  close();
}

void PooledConnection::close() {
  if (std::exchange(closed_, true)) return;
  if (!failure_) failure_ = Error{Error::Kind::kMayHaveArrived, "the connection was closed"};
  watchdog_.disarm();
  stream_->close();
  if (upload_) upload_->interrupt();
  progress_.notify();
  room_.notify();
}

}  // namespace dynamod::http
