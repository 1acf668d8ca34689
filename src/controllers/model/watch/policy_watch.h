// Provides the current source policy, and enqueues the models that a change of it affects. Most
// changes affect few models, so each is first compared under the old and the new policy.
#pragma once

#include <functional>
#include <memory>

#include "base/context.h"
#include "base/task_group.h"
#include "controllers/model/watch/caches.h"
#include "kinds/model/source_policy.h"

namespace dynamod::controllers::model {

class PolicyWatch {
 public:
  using Enqueue = std::function<void(const kube::ObjectKey& model)>;

  // `caches` and `current` outlive the watch; a null `current` restricts nothing. stop() it before
  // it is destroyed.
  PolicyWatch(const Context& context, const Caches& caches, kinds::CurrentSourcePolicy* current,
              Enqueue enqueue);

  // The policy in force. Valid until the next await.
  [[nodiscard]] const kinds::SourcePolicy& policy() const { return *policy_; }

  // Follows the policy from now on, until stop().
  void start();
  Task<> stop();

 private:
  using PolicyPtr = std::shared_ptr<const kinds::SourcePolicy>;

  void changed();
  Async<> scan(PolicyPtr before, PolicyPtr now);

  Clock& clock_;
  const Caches& caches_;
  kinds::CurrentSourcePolicy* current_;
  Enqueue enqueue_;
  PolicyPtr policy_;
  bool is_started_ = false;
  TaskGroup tasks_;
};

}  // namespace dynamod::controllers::model
