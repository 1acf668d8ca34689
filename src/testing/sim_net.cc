// Calls, bodies and connections of the simulated network.
#include "testing/sim_net.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "base/notifier.h"
#include "http/client/handler_call.h"

namespace dynamod::testing {

namespace {

using Kind = SimFault::Kind;

class InterimRelay final : public http::Responder {
 public:
  explicit InterimRelay(http::SendObserver* observer) : observer_(observer) {}

  void inform(const http::Headers& headers) override {
    if (observer_ != nullptr) observer_->on_interim(headers);
  }

 private:
  http::SendObserver* observer_;
};

constexpr Duration kNoLimit =
    std::chrono::hours(24 * 365 * 100);  // may be added to a time without overflow

std::unexpected<Error> broken() {
  return std::unexpected(http::broken_connection());
}

long long ms_of(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

http::Response canned(SimFault::Answer answer) {
  http::Response response =
      http::text_response(answer.status, std::move(answer.body), answer.content_type);
  if (answer.content_type.empty()) response.headers.remove("Content-Type");
  if (!answer.location.empty()) response.headers.set("Location", answer.location);
  return response;
}

}  // namespace

// Half of the first piece, then the end of the connection.
class SimNet::CutBody final : public http::Body {
 public:
  explicit CutBody(std::unique_ptr<http::Body> sent) : sent_(std::move(sent)) {}

  Async<std::optional<std::string>> next() override {
    if (std::exchange(cut_, true)) co_return broken();
    CO_TRY(std::optional<std::string> piece, co_await sent_->next());
    if (!piece) co_return std::nullopt;
    piece->resize(piece->size() / 2);
    if (piece->empty()) co_return broken();
    co_return piece;
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return sent_->size(); }

 private:
  std::unique_ptr<http::Body> sent_;
  bool cut_ = false;
};

class SimNet::Client final : public http::Transport {
 public:
  Client(SimNet& net, std::string name) : net_(net), name_(std::move(name)) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    return net_.send_as(name_, std::move(peer), std::move(request), options);
  }

 private:
  SimNet& net_;
  std::string name_;
};

void SimNet::close(const std::string& address) {
  hosts_[address].handler = nullptr;
  break_connections(address);
}

void SimNet::break_connections(const std::string& address) {
  const auto connections = hosts_[address].connections;  // They stay open() until their callers end.
  for (const auto& weak : connections) {
    if (const auto connection = weak.lock()) connection->snap();
  }
}

void SimNet::set_fault_for(const std::string& client, const std::string& address, SimFault fault) {
  hosts_[address].faults_for[client] = std::move(fault);
}

std::size_t SimNet::calls(const std::string& address) const {
  const auto host = hosts_.find(address);
  return host == hosts_.end() ? 0 : host->second.calls;
}

std::size_t SimNet::open(const std::string& address) const {
  const auto host = hosts_.find(address);
  if (host == hosts_.end()) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(
      host->second.connections, [](const auto& weak) { return !weak.expired(); }));
}

std::unique_ptr<http::Transport> SimNet::client(std::string name) {
  return std::make_unique<Client>(*this, std::move(name));
}

Async<http::Response> SimNet::send(Url peer, http::Request request, http::SendOptions options) {
  return send_as("", std::move(peer), std::move(request), options);
}

SimFault SimNet::take_fault(Host& host, const std::string& client) {
  const auto own = host.faults_for.find(client);
  const bool has_own = own != host.faults_for.end() && own->second.kind != Kind::kNone;
  SimFault& fault = has_own ? own->second : host.fault;
  SimFault taken = fault;
  if (fault.times && --*fault.times == 0) fault = SimFault{};
  return taken;
}

std::shared_ptr<http::HandlerCall> SimNet::connect(Host& host, const http::SendOptions& options) {
  ++host.calls;
  std::erase_if(host.connections, [](const auto& weak) { return weak.expired(); });
  auto connection = std::make_shared<http::HandlerCall>(clock_, options);
  host.connections.push_back(connection);
  return connection;
}

Result<std::string> SimNet::resolve(const Url& peer, const http::SendOptions& options) const {
  const auto permits = [&options](std::string_view ip) {
    return !options.permits_address || options.permits_address(ip);
  };
  if (const auto name = names_.find(peer.host); name != names_.end()) {
    const auto ip = std::ranges::find_if(name->second, permits);
    if (ip != name->second.end()) return join_host_port(*ip, peer.port);
  } else {
    const bool is_ip =
        peer.host.contains(':') || peer.host.find_first_not_of("0123456789.") == std::string::npos;
    const std::string_view of_name = peer.host == "localhost" ? "127.0.0.1" : "192.0.2.1";
    if (permits(is_ip ? peer.host : of_name)) return join_host_port(peer.host, peer.port);
  }
  return fail(Error::Kind::kForbidden, "connect: the peer's address is not permitted");
}

Async<http::Response> SimNet::send_as(std::string client, Url peer, http::Request request,
                                      http::SendOptions options) {
  CO_TRY(const std::string address, resolve(peer, options));
  const auto host = hosts_.find(address);
  if (host == hosts_.end()) co_return fail(Error::Kind::kUnavailable, "connect: no route to host");
  const SimFault fault = take_fault(host->second, client);
  if (fault.kind == Kind::kBlackhole) {
    const Duration limit = std::min(options.connect_limit, options.deadline.value_or(kNoLimit));
    co_await clock_.sleep_for(limit);
    co_return fail(Error::Kind::kConnectTimeout,
                   fmt::format("connect: no connection within {} ms", ms_of(limit)));
  }
  if (fault.kind == Kind::kRefuse || host->second.handler == nullptr) {
    co_return fail(Error::Kind::kUnavailable, "connect: connection refused");
  }
  const auto connection = connect(host->second, options);
  request.peer = client.empty() ? "client:0" : client + ":0";
  InterimRelay interims(options.observer);
  request.responder = &interims;
  if (options.observer != nullptr) options.observer->on_sent();
  CO_TRY(http::Response response,
         co_await http::HandlerCall::run(connection, exchange(address, fault, std::move(request))));
  if (fault.kind == Kind::kCutBody && response.body)
    response.body = std::make_unique<CutBody>(std::move(response.body));
  co_return response;
}

Async<http::Response> SimNet::exchange(std::string address, SimFault fault, http::Request request) {
  const Duration one_way = hosts_[address].latency / 2;
  if (one_way > Duration::zero()) co_await clock_.sleep_for(one_way);
  switch (fault.kind) {
    case Kind::kHang:
      CO_CHECK(co_await never());
      break;
    case Kind::kResetBefore:
      co_return broken();
    case Kind::kNotHttp:
      co_return fail(Error::Kind::kMayHaveArrived, "the answer is not HTTP");
    case Kind::kAnswer:
      co_return canned(std::move(fault.answer));
    default:
      break;
  }
  http::Handler* handler = hosts_[address].handler;
  if (handler == nullptr) co_return broken();  // closed while the request was on its way
  Result<http::Response> response = co_await handler->handle(std::move(request));
  if (one_way > Duration::zero()) co_await clock_.sleep_for(one_way);
  if (fault.kind == Kind::kResetAfter) co_return broken();
  if (response) co_return response;
  co_return http::text_response(500, std::move(response).error().message);
}

// Waits without a timer, until it is cancelled.
Async<> SimNet::never() {
  Notifier silence(co_await net::this_coro::executor);
  co_await silence.wait();
  co_return Result<>{};
}

}  // namespace dynamod::testing
