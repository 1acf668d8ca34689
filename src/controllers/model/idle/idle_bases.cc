#include "controllers/model/idle/idle_bases.h"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "controllers/model/state/world.h"
#include "controllers/model/watch/caches.h"
#include "controllers/model/workers/members.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kube/metadata.h"
#include "kube/pod.h"

namespace dynamod::controllers::model {

kinds::IdleState combined_idle_state(std::span<const ModelUserPtr> components,
                                     std::span<const PodPtr> pods) {
  kinds::GraphStates graphs;
  for (const ModelUserPtr& component : components) graphs.add(component->metadata);
  const auto runs_elsewhere = [&](const PodPtr& pod) {
    return !kube::terminating(*pod) && !kube::ended(*pod) &&
           !graphs.has(pod->metadata.label(kinds::kGraphDeploymentLabel));
  };
  return std::ranges::any_of(pods, runs_elsewhere) ? kinds::IdleState::kAwake : graphs.combined();
}

kinds::IdleState idle_state_of_base(const Caches& caches, const std::string& key) {
  return combined_idle_state(caches.users.by_index(kByBase, key),
                             caches.pods.by_index(kByBase, key));
}

kinds::IdleState idle_state_of_weights(const Caches& caches, const kinds::DynamoModel& model) {
  return combined_idle_state(caches.users.by_index(kByNamedWeights, model.metadata.key().text()),
                             {});
}

std::vector<ModelPtr> dependent_models(const Caches& caches, const std::string& key) {
  std::vector<ModelPtr> models = caches.models.by_index(kByBase, key);
  for (const ModelUserPtr& component : caches.users.by_index(kByBase, key)) {
    for (const kube::ObjectKey& weights : named_weights(*component))
      models.push_back(caches.models.find(weights));
  }
  std::erase_if(models, [](const ModelPtr& one) { return !one || one->metadata.deleting(); });
  return models;
}

}  // namespace dynamod::controllers::model
