// Validates the objects of an admission plan with server-side dry runs, so the rules are those of
// the cluster's own version.
#pragma once

#include <memory>
#include <vector>

#include "controllers/graph/admission/admission_plan.h"
#include "kube/client/kube_client.h"
#include "kube/runtime/batch.h"

namespace dynamod::controllers::graph {

// The API server waits 5 s for the webhook, and then refuses the graph.
inline constexpr Duration kDryRunLimit = std::chrono::seconds(3);

class DryRunAdmission {
 public:
  // `clock` and `client` outlive it.
  DryRunAdmission(Executor executor, Clock& clock, client::KubeClient& client,
                  RenderOptions options);

  // Refuses the request if the API server finds one of its objects invalid. If there is no such
  // answer within kDryRunLimit, it allows the request with a warning.
  [[nodiscard]] Async<kube::AdmissionResponse> admit(kube::AdmissionRequest request);

  // After all calls of admit() have ended.
  Task<> stop() { return batch_.stop(); }

 private:
  struct Review {
    AdmissionPlan plan;
    std::vector<ObjectCheck> checks;
  };

  Async<> check(std::shared_ptr<Review> review, std::size_t index);
  Task<ObjectCheck> dry_run(Wanted object);

  Clock& clock_;
  client::KubeClient& client_;
  RenderOptions options_;
  runtime::Batch batch_;
};

}  // namespace dynamod::controllers::graph
