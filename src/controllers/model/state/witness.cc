// Reading the stored status as the witness of loads.
#include "controllers/model/state/witness.h"

#include <algorithm>

#include "kube/condition.h"

namespace dynamod::controllers::model {

namespace {

using lora::EndpointReason;

// We write them in the order of their names. Others may not have.
const kinds::ModelEndpoint* find_named(const kinds::DynamoModelStatus& status, const Text& pod) {
  const auto& all = status.endpoints;
  auto place = std::ranges::lower_bound(all, pod, {}, &kinds::ModelEndpoint::pod_name);
  if (place == all.end() || place->pod_name != pod)
    place = std::ranges::find(all, pod, &kinds::ModelEndpoint::pod_name);
  return place == all.end() ? nullptr : &*place;
}

bool is_at_rest(const kinds::ModelEndpoint& seen) {
  return seen.reason == to_string(EndpointReason::kLoaded) ||
         seen.reason == to_string(EndpointReason::kUnloading);
}

// Nobody has written down a look at the workers yet: what a process writes that cannot see them is
// none.
bool says_nothing(const kinds::DynamoModelStatus& status) {
  if (status.conditions.empty()) return true;
  const kube::Condition* ready =
      kube::find_condition(status.conditions, kinds::kEndpointsReadyCondition);
  return ready != nullptr && ready->status == kube::ConditionStatus::kUnknown &&
         status.endpoints.empty() && status.observed_generation <= 0;
}

// Sent, or about to be: what waits in the queue may start at any moment.
bool is_loading(const AdapterView& adapter) {
  if (adapter.running && adapter.running->amends) return false;  // it brings nothing new
  const bool runs = adapter.running && adapter.running->kind != Operation::Kind::kUnload;
  return runs || adapter.load.may_run();
}

}  // namespace

const kinds::ModelEndpoint* find_seen(const kinds::DynamoModelStatus& status, const WorkerView& endpoint) {
  const kinds::ModelEndpoint* seen = find_named(status, endpoint.pod_name);
  return seen != nullptr && seen->pod_uid == endpoint.pod_uid ? seen : nullptr;
}

// Listing each new pod before its loads would rewrite every large status for every pod. The status
// of a placed model, which has a selector, is the only record of where its copies are.
bool admits_load_anywhere(const kinds::DynamoModelStatus& status) {
  return says_nothing(status) ||
         (status.endpoints.size() >= kLargeStatusEndpoints && status.selector.empty());
}

bool admits_load(const kinds::DynamoModelStatus& status, const WorkerView& endpoint) {
  if (says_nothing(status)) return true;
  // An older CRD keeps the names of the pods, and neither their uids nor our reasons.
  const kinds::ModelEndpoint* seen = find_named(status, endpoint.pod_name);
  const bool admits_unlisted = admits_load_anywhere(status);
  if (seen == nullptr) return admits_unlisted;
  if (seen->pod_uid.empty()) return true;
  if (seen->pod_uid != endpoint.pod_uid) return admits_unlisted;
  return seen->container_id != endpoint.container_id || !is_at_rest(*seen);
}

bool may_have_sent_load(const ModelWorld& world, const std::string& name,
                        const EndpointView& endpoint) {
  if (!world.applied) return false;
  const Applied& applied = *world.applied;
  if (std::ranges::find(applied.unsure, name) != applied.unsure.end()) return true;
  // The status is about the first name: the one that was wanted when it was written.
  if (applied.names.empty() || applied.names.front() != name) return false;
  return applied.from || admits_load(world.status(), *endpoint.worker);
}

std::vector<std::string> unsure_names(const ModelWorld& world, const Applied& applied) {
  std::vector<std::string> unsure;
  for (const std::string& name : applied.names) {
    const bool is_wanted = name == world.model->spec.model_name;
    const auto is_unseen = [&](const EndpointView& endpoint) {
      if (!is_loading(endpoint.adapter(name))) return false;
      const bool is_told = is_wanted && endpoint.is_endpoint &&
                           (applied.from || admits_load(world.status(), *endpoint.worker));
      return !endpoint.worker->terminating && !is_told;
    };
    if (std::ranges::any_of(world.endpoints, is_unseen)) unsure.push_back(name);
  }
  return unsure;
}

}  // namespace dynamod::controllers::model
