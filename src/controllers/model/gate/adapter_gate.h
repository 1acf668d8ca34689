// The readiness gate of pods whose component asks for it (dynamod.dev/adapter-gate): a new worker
// counts as ready when it holds every adapter that another worker of its base model holds, so that
// a rollout never takes an adapter away. Of placed models, only those assigned to it count.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/watch/policy_watch.h"
#include "controllers/model/placement/placer.h"
#include "controllers/model/workers/worker_pool.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/controller.h"
#include "kube/runtime/event_recorder.h"

namespace dynamod::controllers::model {

// However many adapters are missing: a broken adapter must not stop a rollout.
inline constexpr Duration kGateLimit = std::chrono::minutes(5);

// One pod with the gate.
struct GateView {
  bool is_open = false;                            // its condition is True
  std::string told = {};                           // its message; "" without the condition
  std::optional<WallTime> containers_ready_since;  // nothing while they are not
  bool is_asked = true;                            // else nobody knows yet what the worker holds
  std::optional<std::string> no_answer;            // why nobody can know
  std::vector<std::string> missing;                // adapters that another worker holds
};

enum class GateStep : std::uint8_t {
  kNone,
  kWait,      // write down what is missing
  kOpen,      // it holds them all
  kOpenLate,  // the limit has passed: open, with a Warning
  kClose,     // its containers are not ready any more: what comes next may hold nothing
};

struct GatePlan {
  GateStep step = GateStep::kNone;
  std::string message;
  std::optional<Duration> recheck_after;
};

[[nodiscard]] GatePlan plan_gate(const GateView& view, WallTime now);

// Keys: pods.
class GateReconciler final : public runtime::Reconciler {
 public:
  // All outlive the reconciler.
  struct Services : Context {
    client::KubeClient& client;
    runtime::EventRecorder& events;
    const Caches& caches;
    const WorkerPool& pool;
    Placer& placer;
    const PolicyWatch& policy;
  };

  explicit GateReconciler(Services services) : services_(services) {}

  [[nodiscard]] Async<runtime::Requeue> reconcile(kube::ObjectKey key) override;

 private:
  [[nodiscard]] GateView observe(const kube::Pod& pod) const;
  [[nodiscard]] std::vector<std::string> missing_on(const kube::Pod& pod) const;

  Services services_;
};

}  // namespace dynamod::controllers::model
