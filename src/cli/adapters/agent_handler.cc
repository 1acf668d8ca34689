// Chooses the transport that carries requests to each kind of engine.
#include "cli/adapters/agent_handler.h"

#include "agent/engine/mock_engine.h"
#include "agent/mock_completions.h"
#include "cli/adapters/agent_checks.h"
#include "http/client/handler_transport.h"
#include "http/client/resolving_dialer.h"

namespace dynamod::cli {

namespace {

engine::StatedSettings stated_settings(const AgentFlags& flags) {
  const adapter::EngineLimits limits = engine_limits(flags);
  const bool knows_flags = flags.engine_url.empty() || !flags.engine_flags.empty();
  // The mock engine runs all its adapters at once.
  const bool has_no_batch = flags.engine == "mock" && flags.slots.batch == 0;
  return {.rank_max = limits.rank_max,
          .batch_slots = has_no_batch ? flags.slots.host : flags.slots.batch,
          .data_ranks = knows_flags ? limits.slots.data_ranks : 0};
}

}  // namespace

AgentHandler::AgentHandler(const Services& services, const AgentFlags& flags, const Url& engine_url,
                           const http::MemoryLimits& limits)
    : first_(&services.agent.handler()) {
  if (!services.engine.traits().has_frontend) add_carrier(services, flags, engine_url, limits);
  first_ = &settings_.emplace(services.keys, engine_url, engines::find_engine(flags.engine)->kind,
                              stated_settings(flags), *first_);
  reporter_.emplace(
      agent::EngineReporter::Services{
          services.agent.adapters(), *first_, admission_ ? &*admission_ : nullptr,
          mock_ ? nullptr : &services.engine_metrics, services.slot_facts},
      mock_ ? "" : engine_url.origin(),
      flags.engine_url.empty() ? agent::EnginePlace::kInPod : agent::EnginePlace::kAtUrl);
}

void AgentHandler::add_carrier(const Services& services, const AgentFlags& flags,
                               const Url& engine_url, const http::MemoryLimits& limits) {
  http::Transport* transport = &services.curl;
  if (auto* mock = dynamic_cast<engine::MockEngine*>(&services.engine)) {
    mock_ =
        std::make_unique<agent::MockCompletions>(services.clock, *mock, flags.base_model, *first_);
    first_ = mock_.get();
    to_mock_ = std::make_unique<http::HandlerTransport>(services.clock, *mock_);
    transport = to_mock_.get();
  } else if (engine_url.scheme == "http") {
    dialer_ = flags.engine_socket.empty()
                  ? http::make_resolving_dialer(services.executor, services.clock)
                  : http::make_socket_dialer(services.executor, flags.engine_socket);
    transport = &pool_.emplace(
        services.executor, services.clock, *dialer_,
        http::PoolOptions{.silence_limit = agent::kEngineAnswerLimit, .gathers_reads = true});
  }
  http::Transport& keyed = to_mock_ ? *to_mock_ : services.keys;
  monitor_.emplace(agent::ProgressMonitor::Services{services.context(), services.agent, *transport,
                                                    keyed, services.engine_metrics},
                   agent::ProgressOptions{engine_url, engines::find_engine(flags.engine)->kind,
                                          flags.stall_limits});
  transport = &monitor_->transport();
  if (!flags.no_fair_queue) {
    admission_.emplace(services, services.engine_metrics,
                       agent::AdmissionOptions{flags.slots.batch});
    services.agent.adapters().announce_shedding();
  }
  first_ = &carrier_.emplace(
      agent::Carrier::Services{services.context(), services.agent.leases(), *transport, *first_,
                               admission_ ? &*admission_ : nullptr,
                               mock_ ? nullptr : &services.engine_metrics, &services.tracer},
      agent::CarrierOptions{
          .engine = engine_url,
          .kind = engines::find_engine(flags.engine)->kind,
          .direct_calls =
              flags.versioned_names ? agent::DirectCalls::kServed : agent::DirectCalls::kLeftToNext,
          .api_key = [&keys = services.keys] { return keys.accepted_api_key(); },
          .version = [&agent = services.agent] { return agent.adapters().engine_version(); },
          .limits = limits});
  if (flags.client_port != 0) {
    clients_.emplace(agent::ClientPort::Services{services.context(), *carrier_, *pool_, *dialer_},
                     engine_url);
  }
}

void AgentHandler::start() {
  if (monitor_) monitor_->start();
}

Task<> AgentHandler::stop() {
  if (carrier_) co_await carrier_->stop();
  if (admission_) co_await admission_->stop();
  if (monitor_) co_await monitor_->stop();
  if (pool_) co_await pool_->stop();
}

}  // namespace dynamod::cli
