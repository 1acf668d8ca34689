// The state that the threads of one gateway share. Every member may be used from any of them.
#pragma once

#include <atomic>

#include "gateway/agent_token.h"
#include "gateway/options.h"
#include "gateway/records/activity_log.h"
#include "gateway/requests/adapter_usage.h"
#include "gateway/router.h"
#include "gateway/tenants/client_keys.h"
#include "gateway/workers/stall_guard.h"
#include "http/body/memory_budget.h"
#include "protocol/telemetry/tracer.h"

namespace dynamod::gateway {

class Publisher;
class SourceLookups;

struct SharedState {
  const GatewayOptions options;
  Router router;
  http::MemoryBudget memory;
  ActivityLog activity;
  telemetry::Tracer tracer;
  AdapterUsage usage = {};
  ClientKeys keys = {};
  AgentToken agent_token = {};
  StallGuard stalls = {};
  Publisher* publisher = nullptr;  // null without --publish-from
  SourceLookups* lookups = nullptr;
  // Until this is set, the router is incomplete, so no model may be reported as unknown.
  std::atomic<bool> is_synced = false;
  std::atomic<bool> is_draining = false;
  std::atomic<bool> is_cutting = false;  // the drain limit has passed

  // Returns whether the awaited models have loaded. Without --await-models it is always kDone.
  [[nodiscard]] Startup startup() const {
    return options.awaits_models ? router.startup() : Startup::kDone;
  }
};

}  // namespace dynamod::gateway
