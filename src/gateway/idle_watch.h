// Tells each base model whether the operator has stopped its workers or is waking them, so that
// requests wait for them. See kinds/worker/idle_state.h.
#pragma once

#include <string>

#include "gateway/router.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kube/runtime/informer.h"

namespace dynamod::gateway {

class IdleWatch {
 public:
  // `router` must outlive the object. The router's base models must be configured.
  IdleWatch(const runtime::InformerServices& services, Router& router,
            const std::string& name_space);

  [[nodiscard]] runtime::Informer<kinds::DynamoComponentDeployment>& informer() {
    return components_;
  }

  // Returns false until the states are known, unless the API server refuses to list them.
  [[nodiscard]] bool has_answer() const;

 private:
  void review(const std::string& base_name);

  const Clock& clock_;
  Router& router_;
  runtime::Informer<kinds::DynamoComponentDeployment> components_;
};

}  // namespace dynamod::gateway
