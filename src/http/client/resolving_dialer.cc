// Asio's resolver with a small cache, in front of the TCP dialer.
#include "http/client/resolving_dialer.h"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "base/broadcast.h"

namespace dynamod::http {

namespace {

// Long enough for a burst of connections, short enough to follow a Service that was recreated.
constexpr Duration kLookupLifetime = std::chrono::seconds(5);

// getaddrinfo() cannot be cancelled, so callers wait for this record and may leave before it is
// filled.
struct Lookup {
  std::optional<Result<std::vector<std::string>>> addresses;  // empty while it runs
  SteadyTime started;
  Broadcast finished;
};

class ResolvingDialer final : public Dialer {
 public:
  ResolvingDialer(const Executor& executor, Clock& clock)
      : clock_(clock), tcp_(make_tcp_dialer(executor)), resolver_(executor) {}

  Async<std::unique_ptr<Stream>> dial(std::string host, std::uint16_t port) override {
    boost::system::error_code not_an_address;
    net::ip::make_address(host, not_an_address);
    if (!not_an_address) return tcp_->dial(std::move(host), port);
    return dial_name(std::move(host), port);
  }

 private:
  using Resolver = net::ip::basic_resolver<net::ip::tcp, Executor>;

  Async<std::unique_ptr<Stream>> dial_name(std::string name, std::uint16_t port) {
    const std::shared_ptr<Lookup> lookup = look_up(name);
    while (!lookup->addresses) co_await lookup->finished.wait();
    CO_TRY(const std::vector<std::string> addresses, *lookup->addresses);
    Result<std::unique_ptr<Stream>> stream = unresolved(name, "it has no address");
    for (const std::string& address : addresses) {
      stream = co_await tcp_->dial(address, port);
      if (stream) break;
    }
    co_return stream;
  }

  std::shared_ptr<Lookup> look_up(const std::string& name) {
    const SteadyTime now = clock_.now();
    std::erase_if(lookups_, [now](const auto& entry) {
      const Lookup& old = *entry.second;
      return old.addresses && (!*old.addresses || now - old.started > kLookupLifetime);
    });
    std::shared_ptr<Lookup>& lookup = lookups_[name];
    if (lookup) return lookup;
    lookup = std::make_shared<Lookup>();
    lookup->started = now;
    auto finish = [lookup, name](boost::system::error_code error, Resolver::results_type results) {
      std::vector<std::string> addresses;
      for (const auto& result : results)
        addresses.push_back(result.endpoint().address().to_string());
      lookup->addresses.emplace(std::move(addresses));
      if (error) lookup->addresses.emplace(unresolved(name, error.message()));
      lookup->finished.notify_all();
    };
    resolver_.async_resolve(name, "0", Resolver::numeric_service, std::move(finish));
    return lookup;
  }

  static std::unexpected<Error> unresolved(const std::string& name, const std::string& cause) {
    return fail(Error::Kind::kUnavailable,
                "connect: the name " + name + " does not resolve: " + cause);
  }

  Clock& clock_;
  std::unique_ptr<Dialer> tcp_;
  Resolver resolver_;
  std::map<std::string, std::shared_ptr<Lookup>> lookups_;
};

}  // namespace

std::unique_ptr<Dialer> make_resolving_dialer(Executor executor, Clock& clock) {
  return std::make_unique<ResolvingDialer>(executor, clock);
}

}  // namespace dynamod::http
