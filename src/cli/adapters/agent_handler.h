// The handler of an agent's port: request forwarding, in front of the agent's own routes.
#pragma once

#include <memory>
#include <optional>

#include "agent/agent.h"
#include "agent/carrier/carrier.h"
#include "agent/carrier/client_port.h"
#include "agent/engine/engine_settings.h"
#include "agent/engine/keyed_transport.h"
#include "agent/progress/engine_reporter.h"
#include "agent/progress/progress_monitor.h"
#include "cli/adapters/agent_options.h"
#include "http/client/pooled_transport.h"

namespace dynamod::cli {

class AgentHandler {
 public:
  // All outlive the object.
  struct Services : Context {
    agent::Agent& agent;
    engine::Engine& engine;
    http::Transport& curl;  // It reaches an engine with an https URL.
    engine::KeyedTransport& keys;
    engine::MetricsReader& engine_metrics;
    telemetry::Tracer& tracer;
    agent::FindSlotFacts slot_facts;
  };

  // The mock engine has no URL.
  AgentHandler(const Services& services, const AgentFlags& flags, const Url& engine_url,
               const http::MemoryLimits& limits);

  [[nodiscard]] http::Handler& get() { return *reporter_; }

  // Call only with --client-port.
  [[nodiscard]] http::Handler& for_clients() { return *clients_; }

  // Call before the server listens.
  void start();
  // Call after the server has stopped.
  Task<> stop();

 private:
  void add_carrier(const Services& services, const AgentFlags& flags, const Url& engine_url,
                   const http::MemoryLimits& limits);

  std::unique_ptr<http::Handler> mock_;
  std::unique_ptr<http::Transport> to_mock_;
  std::unique_ptr<http::Dialer> dialer_;
  std::optional<http::PooledTransport> pool_;
  std::optional<agent::ProgressMonitor> monitor_;  // set if carrier_ is
  std::optional<agent::Admission> admission_;
  std::optional<agent::Carrier> carrier_;  // none beside a Dynamo worker
  std::optional<agent::ClientPort> clients_;
  std::optional<engine::EngineSettings> settings_;
  http::Handler* first_;
  std::optional<agent::EngineReporter> reporter_;
};

}  // namespace dynamod::cli
