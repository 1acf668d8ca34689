// The gateway is assembled as `dynamod gateway --threads 1` does it.
#include "sim/gateway/gateway_process.h"

#include <utility>

#include "http/server/watchdog.h"
#include "sim/gateway/source.h"
#include "sim/sim_operator.h"

namespace dynamod::sim {

namespace {

constexpr Duration kErrorEventTime = std::chrono::seconds(1);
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
  if (cluster.is_real_size) {
    options.base_models = {kBaseModel};
    options.access_log = true;
  }
  return options;
}

http::ServerOptions gateway_server_options(const gateway::GatewayOptions& options) {
  return {.request = {.body_bytes_max = UINT64_MAX},
          .connections_max = limits_of(options).connections + 1,
          .closes_idle = true,
          .idle_limit = options.idle_limit,
          .body_limit = http::kUploadGrace};
}

}  // namespace

GatewayProcess::GatewayProcess(Environment& environment, const std::string& name)
    : GatewayProcess(environment, name, options_for(environment.options)) {}

GatewayProcess::GatewayProcess(Environment& environment, const std::string& name,
                               const gateway::GatewayOptions& options)
    : environment_(environment),
      name_(name),
      address_(name + ":8000"),
      context_(environment, name),
      transport_(environment.net.client(name)),
      client_(*transport_, environment.loop, access_without_credentials()),
      core_({context_.get(), client_, *transport_}, options),
      pool_(environment.loop.executor(), environment.loop, environment.pipes,
            {.silence_limit = core_.shared().options.answer_limit}),
      multiplexed_(environment.loop.executor(), environment.loop, environment.pipes, pool_,
                   core_.shared().options.answer_limit),
      requests_(context_.get(), core_.shared(),
                environment.options.is_real_size ? multiplexed_ : *transport_),
      server_(environment.loop.executor(), environment.loop, requests_,
              gateway_server_options(core_.shared().options)) {
  environment_.note("start " + name_);
  core_.start();
  environment_.net.listen(address_, requests_);
  if (environment.options.has_http_clients()) server_.listen(environment.pipes.listen(address_));
}

Task<> GatewayProcess::drain(Duration delay, Duration limit) {
  environment_.note(name_ + ": SIGTERM");
  begin_drain();
  co_await environment_.loop.sleep_for(delay);
  http::Watchdog cut(environment_.loop);
  cut.arm(limit, [this] { requests_.cut(); });
  co_await server_.stop(limit + kErrorEventTime);
  cut.disarm();
  co_await stop();
}

Task<> GatewayProcess::stop() {
  if (std::exchange(is_dead_, true)) co_return;
  environment_.note("end " + name_);
  environment_.net.close(address_);
  // The broken connections cancel their handlers first.
  co_await environment_.loop.sleep_for(std::chrono::microseconds(1));
  if (environment_.options.has_http_clients()) co_await server_.stop(Duration::zero());
  co_await requests_.stop();
  if (environment_.options.is_real_size) {
    co_await multiplexed_.stop();
    co_await pool_.stop();
  }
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
