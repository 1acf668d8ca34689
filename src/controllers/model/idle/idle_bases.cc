#include "controllers/model/idle/idle_bases.h"

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "controllers/model/watch/caches.h"
#include "controllers/model/workers/members.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kube/pod.h"

namespace dynamod::controllers::model {

kinds::IdleState combined_idle_state(std::span<const ModelUserPtr> components,
                                     std::span<const PodPtr> pods) {
  using enum kinds::IdleState;
  std::map<std::string_view, kinds::IdleState> graphs;
  for (const ModelUserPtr& component : components) {
    const kinds::IdleState state = kinds::idle_state_of(component->metadata);
    if (state == kAwake) continue;
    kinds::IdleState& known = graphs[component->metadata.label(kinds::kGraphDeploymentLabel)];
    known = std::max(known, state == kStarting ? kWaking : state);
  }
  const auto runs_elsewhere = [&](const PodPtr& pod) {
    return !kube::terminating(*pod) && !kube::ended(*pod) &&
           !graphs.contains(pod->metadata.label(kinds::kGraphDeploymentLabel));
  };
  if (std::ranges::any_of(pods, runs_elsewhere)) return kAwake;
  for (const kinds::IdleState state : {kWaking, kIdle, kWakeFailed}) {
    if (std::ranges::any_of(graphs, [&](const auto& graph) { return graph.second == state; }))
      return state;
  }
  return kAwake;
}

kinds::IdleState idle_state_of_base(const Caches& caches, const std::string& key) {
  return combined_idle_state(caches.users.by_index(kByBase, key),
                             caches.pods.by_index(kByBase, key));
}

kinds::IdleState idle_state_of_weights(const Caches& caches, const kinds::DynamoModel& model) {
  return combined_idle_state(caches.users.by_index(kByNamedWeights, model.metadata.key().text()),
                             {});
}

}  // namespace dynamod::controllers::model
