// Tells `kubectl dynamo` and the dashboard how the engine is doing: see EngineReport in
// protocol/telemetry/agent_reports.h.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "agent/adapters.h"
#include "agent/queue/admission.h"
#include "http/handler.h"
#include "protocol/telemetry/agent_reports.h"

namespace dynamod::agent {

// With kAtUrl, the engine does not start together with the agent.
enum class EnginePlace : std::uint8_t { kInPod, kAtUrl };

using FindSlotFacts = std::function<std::optional<telemetry::SlotFacts>(const worker::CacheSize&)>;

class EngineReporter final : public http::Handler {
 public:
  // All outlive the reporter.
  struct Services {
    const Adapters& adapters;
    http::Handler& next;                    // it answers every request
    const Admission* admission;             // may be null
    engine::MetricsReader* engine_metrics;  // null for the mock engine
    FindSlotFacts slot_facts = {};          // may be empty
  };

  EngineReporter(Services services, std::string address, EnginePlace place)
      : services_(std::move(services)), address_(std::move(address)), place_(place) {}

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<http::Response> list_with_report(http::Request request);
  [[nodiscard]] telemetry::EngineReport report() const;

  Services services_;
  std::string address_;
  EnginePlace place_;
};

}  // namespace dynamod::agent
