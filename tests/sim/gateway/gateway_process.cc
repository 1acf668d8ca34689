// The gateway is assembled as `dynamod gateway --threads 1` does it.
#include "sim/gateway/gateway_process.h"

#include <utility>

#include "sim/gateway/source.h"
#include "sim/sim_operator.h"

namespace dynamod::sim {

namespace {

constexpr Duration kWatchLag = std::chrono::milliseconds(100);
// An informer's longest backoff, with its jitter.
constexpr Duration kWatchRecovery = std::chrono::seconds(40);

client::ClusterAccess access_without_credentials() {
  client::ClusterAccess access;
  access.server = url_of(kApiAddress);
  access.credentials = client::no_credentials();
  return access;
}

gateway::GatewayOptions options_for(const ClusterOptions& cluster) {
  gateway::GatewayOptions options{.name_space = kNamespace};
  if (cluster.has_frontend()) options.frontend = url_of(kFrontendAddress);
  options.no_fair_queue = !cluster.has_fair_queue;
  if (cluster.has_publishing) options.publish.sources = {*gateway::parse_publish_source(kBucket)};
  return options;
}

}  // namespace

GatewayProcess::GatewayProcess(Environment& environment, const std::string& name)
    : environment_(environment),
      name_(name),
      address_(name + ":8000"),
      context_(environment, name),
      transport_(environment.net.client(name)),
      client_(*transport_, environment.loop, access_without_credentials()),
      core_({context_.get(), client_, *transport_}, options_for(environment.options)),
      requests_(context_.get(), core_.shared(), *transport_) {
  environment_.note("start " + name_);
  core_.start();
  environment_.net.listen(address_, requests_);
}

Task<> GatewayProcess::stop() {
  if (std::exchange(is_dead_, true)) co_return;
  environment_.note("end " + name_);
  environment_.net.close(address_);
  // The broken connections cancel their handlers first.
  co_await environment_.loop.sleep_for(std::chrono::microseconds(1));
  co_await requests_.stop();
  co_await core_.stop();
}

void GatewayProcess::note_outage_start() {
  if (environment_.loop.now() >= recovered_at_) outage_start_ = environment_.loop.now();
  recovered_at_ = SteadyTime::max();
}

void GatewayProcess::note_outage_end() {
  if (recovered_at_ == SteadyTime::max()) recovered_at_ = environment_.loop.now() + kWatchRecovery;
}

SteadyTime GatewayProcess::informed_until() const {
  const SteadyTime now = environment_.loop.now();
  return (now < recovered_at_ ? outage_start_ : now) - kWatchLag;
}

}  // namespace dynamod::sim
