// The gateway's main thread, which owns the SharedState and runs discovery, readiness and metrics.
// Each thread that serves requests has a RequestHandler (requests/request_handler.h) on shared().
#pragma once

#include <optional>

#include "base/task_group.h"
#include "gateway/discovery.h"
#include "gateway/folders/source_lookups.h"
#include "gateway/frontend/frontend_upkeep.h"
#include "gateway/publishing/publisher.h"
#include "gateway/queue/queue_upkeep.h"
#include "gateway/shared_state.h"
#include "gateway/workers/sick_report.h"
#include "http/server/observability.h"

namespace dynamod::gateway {

// The services must outlive the gateway.
struct GatewayServices : Context {
  client::KubeClient& client;
  http::Transport& workers;  // It carries the holdings streams.
};

// As a Handler it serves the paths of http/server/observability.h, and its activity. It is ready
// once it has listed models and pods and tried each agent, and stays ready while the API server is
// down.
class Gateway final : public http::Handler {
 public:
  Gateway(const GatewayServices& services, const GatewayOptions& options);

  void start();

  // Readiness fails from now on. Requests are still served.
  void begin_drain() { shared_.is_draining = true; }

  // Stop the request handlers first.
  Task<> stop();

  [[nodiscard]] SharedState& shared() { return shared_; }

  [[nodiscard]] Result<> readiness();
  [[nodiscard]] telemetry::Activity activity(ActivityLog::Scope scope) const;
  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<> age_usage();
  Async<> review_workers();
  void update_gauges();

  Context context_;
  SharedState shared_;
  Discovery discovery_;
  http::Observability observability_;
  SickReport sick_;
  QueueUpkeep queues_;
  std::optional<FrontendUpkeep> upkeep_;
  std::optional<Publisher> publisher_;
  SourceLookups lookups_;
  bool was_ready_ = false;
  TaskGroup tasks_;
};

}  // namespace dynamod::gateway
