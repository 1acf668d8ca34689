// Exchanges from beginning to end: their easy handles, their limits of time, and their turn on a
// connection.
#include "http/client/curl_transport.h"

#include <list>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <curl/curl.h>
#include <fmt/format.h>

#include "http/client/curl_multi.h"
#include "http/client/curl_request.h"
#include "http/client/curl_setup.h"
#include "http/client/curl_transfer.h"
#include "http/server/watchdog.h"

namespace dynamod::http {

namespace {

// A spare handle costs about 25 kB; making one, with all its constant options, costs more than a
// small request. After a burst each request that ends takes one of the many away.
constexpr std::size_t kSpareHandlesAtRest = 4;
// A peer that vanished without a word is noticed by TCP after about a minute, also under a silent
// watch.
constexpr long kKeepAliveIdleSeconds = 30;
constexpr long kKeepAliveIntervalSeconds = 10;

class PooledTransport final : public CurlTransport, private CurlTransfers {
 public:
  PooledTransport(Executor executor, Clock& clock, CurlOptions options);

  ~PooledTransport() override {
    DYN_ASSERT(exchanges_ == 0 && "a Transport was destroyed while requests ran");
  }

  Async<Response> send(Url peer, Request request, SendOptions options) override;

  void set_idle_connections(std::size_t count) override {
    multi_.set_idle_connections(static_cast<long>(count));
  }

 private:
  class ExchangeBody;
  struct Exchange;

  // The exchanges with a deadline to one origin.
  struct Lane {
    std::size_t running = 0;
    std::list<Exchange*> waiting;
  };

  void begin(Exchange& exchange, const SendOptions& options);
  void limit_head(Exchange& exchange, std::optional<Duration> limit);
  Async<> stream_body(Exchange* exchange, std::unique_ptr<Body> body,
                      std::optional<Duration> head_limit);
  void start(Exchange& exchange);
  void end(Exchange& exchange);
  void leave_lane(Exchange& exchange);
  void expire(Exchange& exchange, Duration limit);
  void finished(CURL* easy, CURLcode code) override;
  void leaving(CURL* easy, curl_socket_t fd) override;

  static Exchange* exchange_of(CURL* easy);

  CURL* take_handle();
  void put_back(EasyHandle easy, bool succeeded);
  void configure(CURL* easy) const;

  Executor executor_;
  Clock& clock_;
  CurlOptions options_;
  std::vector<EasyHandle> spare_handles_;
  std::unordered_map<std::string, Lane> lanes_;
  std::size_t exchanges_ = 0;
  CurlMulti multi_;
};

// Destroying it aborts what is not finished.
struct PooledTransport::Exchange {
  Exchange(PooledTransport& owner, CurlRequest request, const SendOptions& options,
           const Url& peer)
      : transport(owner),
        transfer(owner.executor_, std::move(request), options, peer),
        deadline(owner.clock_),
        head_limit(owner.clock_) {
    ++transport.exchanges_;
  }

  ~Exchange() {
    transport.end(*this);
    --transport.exchanges_;
  }

  PooledTransport& transport;
  Transfer transfer;
  Lane* lane = nullptr;  // where it waits or runs
  std::optional<std::list<Exchange*>::iterator> waiting;
  Watchdog deadline;
  Watchdog head_limit;
};

class PooledTransport::ExchangeBody final : public PouringBody {
 public:
  explicit ExchangeBody(std::unique_ptr<Exchange> exchange) : exchange_(std::move(exchange)) {}

  Async<std::optional<std::string>> next() override { return exchange_->transfer.next(); }

  Async<bool> pour(Taker take) override { return exchange_->transfer.pour(std::move(take)); }

 private:
  std::unique_ptr<Exchange> exchange_;
};

PooledTransport::PooledTransport(Executor executor, Clock& clock, CurlOptions options)
    : executor_(std::move(executor)),
      clock_(clock),
      options_(std::move(options)),
      multi_(executor_, clock, *this) {
  set_idle_connections(options_.idle_connections);
}

Async<Response> PooledTransport::send(Url peer, Request request, SendOptions options) {
  CO_CHECK(AddressCheck::check_host(options.permits_address, peer.host));
  std::optional<std::string> body;
  const std::uint64_t size_bytes = request.body ? request.body->size().value_or(0) : 0;
  const bool is_streamed = size_bytes > kRequestBodyBytesMax;
  if (request.body && !is_streamed) {
    CO_TRY(body, co_await read_all(std::move(request.body), kRequestBodyBytesMax));
  }
  CO_TRY(CurlRequest prepared,
         CurlRequest::make(peer, request, std::move(body), options_.tls.server_name));
  if (is_streamed) prepared.stream_body(size_bytes);
  auto exchange = std::make_unique<Exchange>(*this, std::move(prepared), options, peer);
  begin(*exchange, options);
  if (is_streamed) {
    CO_CHECK(co_await stream_body(exchange.get(), std::move(request.body), options.head_limit));
  }
  CO_CHECK(co_await exchange->transfer.head());
  Response response{.status = exchange->transfer.status(),
                    .headers = exchange->transfer.take_headers()};
  response.body = std::make_unique<ExchangeBody>(std::move(exchange));
  co_return response;
}

void PooledTransport::begin(Exchange& exchange, const SendOptions& options) {
  if (const auto limit = options.deadline) {
    exchange.deadline.arm(*limit, [this, &exchange, limit] { expire(exchange, *limit); });
  }
  limit_head(exchange, options.head_limit);
  if (options.deadline && options_.max_connections > 0) {
    exchange.lane = &lanes_[exchange.transfer.origin()];
    if (exchange.lane->running >= options_.max_connections) {
      exchange.waiting = exchange.lane->waiting.insert(exchange.lane->waiting.end(), &exchange);
      return;
    }
    ++exchange.lane->running;
  }
  start(exchange);
}

void PooledTransport::limit_head(Exchange& exchange, std::optional<Duration> limit) {
  if (!limit) return;
  exchange.head_limit.arm(*limit, [this, &exchange, limit] {
    if (!exchange.transfer.has_head()) expire(exchange, *limit);
  });
}

// For a body that knows its size and is too large for memory. Each piece restarts `head_limit`.
Async<> PooledTransport::stream_body(Exchange* exchange, std::unique_ptr<Body> body,
                                     std::optional<Duration> head_limit) {
  std::uint64_t left = body->size().value_or(0);
  while (left > 0) {
    CO_TRY(std::optional<std::string> piece, co_await body->next());
    if (!piece || piece->size() > left) {
      co_return fail(Error::Kind::kInvalid, "the request's body does not have its stated size");
    }
    left -= piece->size();
    CO_TRY(const bool wants_more, co_await exchange->transfer.send_piece(*std::move(piece)));
    if (!wants_more) break;
    limit_head(*exchange, head_limit);
  }
  co_return Result<>();
}

void PooledTransport::start(Exchange& exchange) {
  CURL* const easy = take_handle();
  curl_easy_setopt(easy, CURLOPT_PRIVATE, &exchange);
  if (options_.tls.identity) set_identity(easy, *options_.tls.identity);
  exchange.transfer.attach(easy);
  multi_.add(easy);
}

// May be called more than once: at libcurl's end, at a limit, and when the reader is done.
void PooledTransport::end(Exchange& exchange) {
  exchange.deadline.disarm();
  exchange.head_limit.disarm();
  if (CURL* const easy = exchange.transfer.detach()) {
    multi_.remove(easy);
    curl_easy_setopt(easy, CURLOPT_PRIVATE, nullptr);
    put_back(EasyHandle(easy), exchange.transfer.succeeded());
  }
  if (exchange.lane) leave_lane(exchange);
}

void PooledTransport::leave_lane(Exchange& exchange) {
  Lane& lane = *std::exchange(exchange.lane, nullptr);
  if (exchange.waiting) {
    lane.waiting.erase(*exchange.waiting);
    return;
  }
  --lane.running;
  if (lane.running < options_.max_connections && !lane.waiting.empty()) {
    Exchange& next = *lane.waiting.front();
    lane.waiting.pop_front();
    next.waiting.reset();
    ++lane.running;
    start(next);
  }
  if (lane.running == 0) lanes_.erase(exchange.transfer.origin());
}

void PooledTransport::expire(Exchange& exchange, Duration limit) {
  const Transfer& transfer = exchange.transfer;
  std::string_view what = "connect: no connection";
  if (!transfer.attached()) {
    what = "connect: no free connection";
  } else if (transfer.has_head()) {
    what = "the answer was not complete";
  } else if (transfer.sent()) {
    what = "no answer";
  }
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(limit).count();
  const bool is_connected = transfer.attached() && (transfer.has_head() || transfer.sent());
  exchange.transfer.fail({is_connected ? Error::Kind::kTimeout : Error::Kind::kConnectTimeout,
                          fmt::format("{} within {} ms", what, ms)});
  end(exchange);
}

void PooledTransport::finished(CURL* easy, CURLcode code) {
  Exchange* const exchange = exchange_of(easy);
  DYN_ASSERT(exchange);
  exchange->transfer.finish(code);
  end(*exchange);
}

void PooledTransport::leaving(CURL* easy, curl_socket_t fd) {
  if (Exchange* const exchange = exchange_of(easy)) exchange->transfer.look_for_early_answer(fd);
}

// Null for a handle of libcurl's own, which closes idle connections.
PooledTransport::Exchange* PooledTransport::exchange_of(CURL* easy) {
  char* tag = nullptr;
  curl_easy_getinfo(easy, CURLINFO_PRIVATE, &tag);
  return reinterpret_cast<Exchange*>(tag);
}

CURL* PooledTransport::take_handle() {
  if (!spare_handles_.empty()) {
    CURL* const easy = spare_handles_.back().release();
    spare_handles_.pop_back();
    return easy;
  }
  CURL* const easy = curl_easy_init();
  DYN_ASSERT(easy);
  configure(easy);
  return easy;
}

// A failed handle is not used again: libcurl counts its broken connections over all its transfers.
void PooledTransport::put_back(EasyHandle easy, bool succeeded) {
  if (succeeded && spare_handles_.size() < kSpareHandlesAtRest + exchanges_)
    spare_handles_.push_back(std::move(easy));
}

// What all requests of this transport share; CurlRequest and Transfer set the rest.
void PooledTransport::configure(CURL* easy) const {
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_QUICK_EXIT,
                   1L);  // else an abort joins the thread of a stalled resolver
  curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L);
  curl_easy_setopt(easy, CURLOPT_HTTP_CONTENT_DECODING, 0L);
  curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  curl_easy_setopt(easy, CURLOPT_TCP_NODELAY, 1L);
  curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
  curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, kKeepAliveIdleSeconds);
  curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, kKeepAliveIntervalSeconds);
  curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, static_cast<long>(options_.idle_limit.count()));
  curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, static_cast<long>(options_.read_bytes));
  curl_easy_setopt(easy, CURLOPT_USERAGENT, options_.user_agent.c_str());
  set_proxy_and_trust(easy, options_);
}

}  // namespace

std::unique_ptr<CurlTransport> make_curl_transport(Executor executor, Clock& clock,
                                                   CurlOptions options) {
  initialize_curl();
  return std::make_unique<PooledTransport>(std::move(executor), clock, std::move(options));
}

}  // namespace dynamod::http
