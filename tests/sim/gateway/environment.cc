// Partitions are applied on the server's side, so that the callers' time limits still work.
#include "sim/gateway/environment.h"

#include <chrono>
#include <memory>
#include <optional>

#include <fmt/format.h>

#include "sim/gateway/batch_routes.h"

namespace dynamod::sim {

namespace {

constexpr std::size_t kLinesKept = 20'000;
constexpr std::size_t kViolationsKept = 10;

class StallingBody final : public http::Body {
 public:
  StallingBody(Environment& environment, std::string peer, std::string address,
               std::unique_ptr<http::Body> sent)
      : environment_(environment),
        peer_(std::move(peer)),
        address_(std::move(address)),
        sent_(std::move(sent)) {}

  Async<std::optional<std::string>> next() override {
    Result<std::optional<std::string>> piece = co_await sent_->next();
    co_await environment_.wait_connected(peer_, address_);
    co_return piece;
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return sent_->size(); }

 private:
  Environment& environment_;
  std::string peer_;
  std::string address_;
  std::unique_ptr<http::Body> sent_;
};

}  // namespace

Duration Environment::between(Duration low, Duration high) {
  return low + Duration(loop.rng().between(0, static_cast<std::uint64_t>((high - low).count())));
}

void Environment::partition(const std::string& client, const std::string& address) {
  note(fmt::format("partition between {} and {}", client, address));
  partitions_.emplace(client + ":0", address);
}

void Environment::heal() {
  if (partitions_.empty()) return;
  note("all partitions end");
  partitions_.clear();
  healed_.notify_all();
}

Task<> Environment::wait_connected(std::string peer, std::string address) {
  const std::pair link(std::move(peer), std::move(address));
  while (partitions_.contains(link)) co_await healed_.wait();
}

void Environment::note(const std::string& line) {
  const std::chrono::duration<double> time = loop.now().time_since_epoch();
  lines_.push_back(fmt::format("{:9.3f} {}", time.count(), line));
  if (lines_.size() > kLinesKept) lines_.pop_front();
}

void Environment::violate(const std::string& invariant) {
  note("VIOLATION: " + invariant);
  if (violations_.size() < kViolationsKept) violations_.push_back(lines_.back());
}

ProcessContext::ProcessContext(Environment& environment, const std::string& name)
    : loop_(environment.loop),
      log_(loop_, LogLevel::kInfo, [&environment, name](std::string_view line) {
        if (const std::string_view id = text_between(line, " request_id=", ' ');
            environment.options.is_real_size && !id.empty()) {
          environment.histories[std::string(id)].access_lines.emplace_back(line);
          return;
        }
        environment.note(fmt::format("{}:{}", name, line.substr(line.find(' '))));
      }) {}

Async<http::Response> Port::handle(http::Request request) {
  const std::string peer = request.peer;
  co_await environment_.wait_connected(peer, address_);
  Result<http::Response> response = co_await server_.handle(std::move(request));
  co_await environment_.wait_connected(peer, address_);
  if (response && response->body) {
    response->body =
        std::make_unique<StallingBody>(environment_, peer, address_, std::move(response->body));
  }
  co_return response;
}

Url url_of(const std::string& address) {
  return parse_url("http://" + address).value();
}

}  // namespace dynamod::sim
