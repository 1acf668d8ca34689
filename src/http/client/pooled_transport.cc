// The pool, and the steps of one call. What happens on a connection is in http/pool.
#include "http/client/pooled_transport.h"

#include <algorithm>
#include <utility>

#include "base/with_timeout.h"
#include "http/pool/pooled_connection.h"
#include "http/pool/request_head.h"

namespace dynamod::http {

namespace {

// A body of a known size up to this goes out in one write with its head. Socket buffers take that
// much whether or not the peer reads, so no early response can be missed.
constexpr std::uint64_t kInlineBodyBytesMax = std::uint64_t{32} << 10;
constexpr std::size_t kUsualHeadBytes = 768;

std::unexpected<Error> stopped() {
  return fail(Error::Kind::kUnavailable, "connect: the process is shutting down");
}

Duration connect_limit_of(const SendOptions& options) {
  return std::min({options.connect_limit, options.deadline.value_or(Duration::max()),
                   options.head_limit.value_or(Duration::max())});
}

}  // namespace

// Holds a connection from the request's first byte to the end of the response, whose body it is.
class PooledTransport::Exchange final : public PouringBody {
 public:
  Exchange(PooledTransport& transport, Connection connection)
      : transport_(transport), connection_(std::move(connection)) {}

  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  ~Exchange() override {
    if (is_last_) connection_->close();
    transport_.release(std::move(connection_));
  }

  void close_afterwards() { is_last_ = true; }

  Async<bool> pour(Taker take) override { return connection_->pour(std::move(take)); }

  [[nodiscard]] std::optional<std::uint64_t> size() const override {
    return connection_->bytes_left();
  }

 private:
  PooledTransport& transport_;
  Connection connection_;
  bool is_last_ = false;
};

PooledTransport::PooledTransport(Executor executor, Clock& clock, Dialer& dialer,
                                 PoolOptions options)
    : executor_(executor), clock_(clock), dialer_(dialer), options_(options), tasks_(executor) {}

PooledTransport::~PooledTransport() = default;

Async<Response> PooledTransport::send(Url peer, Request request, SendOptions options) {
  const ExchangeLimits limits{.start = clock_.now(),
                              .deadline = options.deadline,
                              .head = options.head_limit,
                              .silence = options_.silence_limit,
                              .response_bytes_max = options.response_bytes_max,
                              .gatherer = options_.gathers_reads ? &gatherer_ : nullptr};
  if (peer.scheme != "http")
    co_return fail(Error::Kind::kInvalid, peer.origin() + ": only http:// is supported here");
  const std::string address = join_host_port(peer.host, peer.port);
  const std::optional<std::uint64_t> length = body_length(request);
  const bool small = request.body && request.body->size() && *length <= kInlineBodyBytesMax;
  std::string out;
  out.reserve(kUsualHeadBytes + (small ? *length : 0));
  CO_CHECK(append_request_head(out, request, address));
  if (small) {
    CO_TRY(const std::string body, co_await read_all(std::move(request.body), kInlineBodyBytesMax));
    if (body.size() != *length)
      co_return fail(Error::Kind::kInvalid, "the request's body does not have its declared size");
    out += body;
  }

  Connection connection = take_idle(address);
  if (!connection) {
    CO_TRY(connection, co_await connect(std::move(peer), connect_limit_of(options)));
  }
  auto exchange = std::make_unique<Exchange>(*this, connection);
  if (options.still_wanted && !options.still_wanted())
    co_return fail(Error::Kind::kCancelled, "the request was withdrawn before it was sent");
  connection->begin(request.method, limits, options.observer);
  if (request.body) {
    CO_CHECK(co_await connection->upload(std::move(out), std::move(request.body), length));
  } else {
    co_await connection->write_request(std::move(out));
  }
  CO_TRY(Response response, co_await connection->head());
  if (options_.leaves_unready_peers && (response.status == 404 || response.status == 503)) {
    exchange->close_afterwards();
    while (const Connection idle = response.status == 503 ? take_idle(address) : nullptr)
      idle->close();
  }
  response.body = std::move(exchange);
  co_return response;
}

// The newest connection is the least likely to be closed by its peer, and lets the others expire.
PooledTransport::Connection PooledTransport::take_idle(const std::string& address) {
  const auto idle = idle_.find(address);
  while (idle != idle_.end() && !idle->second.empty()) {
    Connection connection = std::move(idle->second.back());
    idle->second.pop_back();
    if (!connection->closed()) return connection;
  }
  return nullptr;
}

void PooledTransport::release(Connection connection) {
  if (!connection->rest(options_.idle_limit)) return;
  std::vector<Connection>& idle = idle_[connection->address()];
  if (idle.size() >= options_.idle_per_peer_max) return connection->close();
  idle.push_back(std::move(connection));
}

Async<PooledTransport::Connection> PooledTransport::connect(Url peer, Duration limit) {
  if (stopping_) co_return stopped();
  auto dialed = co_await with_timeout(clock_, limit, "connect", dialer_.dial(peer.host, peer.port));
  if (!dialed && dialed.error().is_timeout()) dialed.error().kind = Error::Kind::kConnectTimeout;
  CO_TRY(std::unique_ptr<Stream> stream, std::move(dialed));
  if (stopping_) co_return stopped();
  const auto connection = std::make_shared<PooledConnection>(
      executor_, clock_, join_host_port(peer.host, peer.port), std::move(stream));
  tasks_.spawn("http client connection", run(connections_.insert(connections_.end(), connection)));
  co_return connection;
}

Async<> PooledTransport::run(std::list<Connection>::iterator entry) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it outlives the entry
  const Connection connection = *entry;
  co_await connection->read_until_closed();
  connections_.erase(entry);
  const auto idle = idle_.find(connection->address());
  if (idle != idle_.end()) {
    std::erase(idle->second, connection);
    if (idle->second.empty()) idle_.erase(idle);
  }
  co_return Result<>{};
}

Task<> PooledTransport::stop() {
  stopping_ = true;
  for (const Connection& connection : connections_) connection->close();
  co_await tasks_.wait_idle();
}

}  // namespace dynamod::http
