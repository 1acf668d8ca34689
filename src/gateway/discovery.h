// Keeps the router current: watches DynamoModels and worker pods, and follows the workers' agents.
// While the API server is unreachable, the router keeps what it has.
#pragma once

#include <optional>

#include "gateway/idle_watch.h"
#include "gateway/options.h"
#include "gateway/router.h"
#include "gateway/workers/followers.h"
#include "kube/pod.h"
#include "kube/runtime/informer.h"

namespace dynamod::gateway {

class Discovery {
 public:
  // `workers`, `router` and `token` outlive it.
  Discovery(const runtime::InformerServices& services, http::Transport& workers, Router& router,
            const AgentToken& token, const GatewayOptions& options);

  void start();
  Task<> stop();

  // Calls `handler` whenever synced() may have changed. Register it before start().
  void on_contact(const std::function<void()>& handler);
  // Succeeds once models and pods have both been listed. Until then the error says what is missing.
  [[nodiscard]] Result<> synced() const;
  // Returns true while the API server answers both watches.
  [[nodiscard]] bool is_connected() const;

  [[nodiscard]] std::size_t untried_workers() const { return followers_.untried(); }

 private:
  void model_changed(const runtime::ErasedObject& before, const runtime::ErasedObject& now);
  void pod_changed(const kube::Pod& pod);
  void note_stop(const kube::Pod& pod, SteadyTime now);

  Log& log_;
  Router& router_;
  Upstream upstream_;
  Followers followers_;
  runtime::InformerCore models_;
  runtime::Informer<kube::Pod> pods_;
  std::optional<IdleWatch> idling_;
};

}  // namespace dynamod::gateway
