// Which objects are watched, and how they are found again.
#include "controllers/model/watch/caches.h"

#include <algorithm>
#include <utility>

#include "controllers/model/state/applied.h"
#include "controllers/model/state/placement_view.h"
#include "kinds/group_pod.h"
#include "kinds/model/proposal.h"
#include "kinds/model/reasons.h"
#include "protocol/lora/base_model.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/lora_id.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::model {

namespace {

client::ListQuery labelled(const std::string& name_space) {
  return {.ns = name_space,
          .label_selector = std::string(kinds::kBaseModelHashLabel),
          .field_selector = ""};
}

client::ListQuery frontends_in(const std::string& name_space) {
  return {.ns = name_space,
          .label_selector =
              std::string(kinds::kComponentTypeLabel) + "=" + std::string(kinds::kFrontend),
          .field_selector = ""};
}

// A placed model may keep no copy although there are workers.
bool found_no_worker(const kinds::DynamoModel& model) {
  if (!is_placed(model)) return model.status.total_endpoints == 0;
  const kube::Condition* ready =
      kube::find_condition(model.status.conditions, kinds::kEndpointsReadyCondition);
  return ready != nullptr && ready->reason == kinds::Reason::kNoEndpoints;
}

bool has_closed_gate(const kube::Pod& pod) {
  const kube::PodCondition* gate = kube::find_condition(pod, kinds::kAdaptersLoadedCondition);
  return reports_adapters(pod) && (gate == nullptr || gate->status != kube::ConditionStatus::kTrue);
}

template <class T>
std::vector<std::string> by_label(const T& object) {
  return {base_key(object.metadata)};
}

template <class T>
std::vector<std::string> by_namespace(const T& object) {
  return {object.metadata.ns};
}

}  // namespace

std::string base_key(const std::string& name_space, const std::string& hash) {
  return name_space + "/" + hash;
}

std::string base_key(const kinds::DynamoModel& model) {
  return base_key(model.metadata.ns, lora::base_model_hash(model.spec.base_model_name));
}

std::string base_key(const kube::ObjectMeta& labelled) {
  const std::string hash(labelled.label(kinds::kBaseModelHashLabel));
  return hash.empty() ? "" : base_key(labelled.ns, hash);
}

std::string base_key(const ModelUser& user) {
  const std::string& name = user.spec.model_ref.name;
  return name.empty() ? "" : base_key(user.metadata.ns, lora::base_model_hash(name));
}

std::vector<kube::ObjectKey> named_weights(const ModelUser& user) {
  const auto references =
      weights::parse_references(user.spec.pod_template.metadata.annotation(weights::kAnnotation));
  std::vector<kube::ObjectKey> keys;
  if (!references) return keys;
  for (const weights::Reference& one : *references) keys.push_back({user.metadata.ns, one.name});
  return keys;
}

std::string policy_key(const std::string& base, kinds::PlacementPolicy policy) {
  return base + "/" + std::string(kube::enum_text(policy));
}

std::string slug_key(const std::string& base, const std::string& name) {
  return base + "/" + lora::discovery_slug(name);
}

std::string id_key(const std::string& base, const std::string& name) {
  return base + "#" + std::to_string(lora::lora_id(name));
}

std::vector<std::string> slug_keys(const kinds::DynamoModel& model) {
  if (model.spec.model_type != kinds::ModelType::kLora) return {};
  const bool is_let_go =
      model.metadata.deleting() && !model.metadata.has_finalizer(kinds::kFinalizer);
  if (is_let_go) return {};
  const std::string base = base_key(model);
  std::vector<std::string> keys = {slug_key(base, model.spec.model_name),
                                   id_key(base, model.spec.model_name)};
  if (const auto applied = applied_of(model)) {
    for (const std::string& name : applied->names) {
      keys.push_back(slug_key(base, name));
      keys.push_back(id_key(base, name));
    }
  }
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  return keys;
}

bool reports_adapters(const kube::Pod& pod) {
  return has_gate(pod) || pod.metadata.annotations.contains(kinds::kSourceAnnotation);
}

bool has_gate(const kube::Pod& pod) {
  return std::ranges::count(pod.spec.readiness_gates, kinds::kAdaptersLoadedCondition,
                            &kube::PodReadinessGate::condition_type) > 0;
}

Caches::Caches(runtime::InformerServices all, const std::string& name_space)
    : models(all, {.ns = name_space, .label_selector = "", .field_selector = ""}),
      users(all, {.ns = name_space, .label_selector = "", .field_selector = ""}),
      pods(all, labelled(name_space)),
      slices(all, labelled(name_space)),
      services(all, labelled(name_space)),
      frontends(all, frontends_in(name_space)) {
  models.add_index(kByBase,
                   [](const kinds::DynamoModel& model) { return std::vector{base_key(model)}; });
  models.add_index(kAdaptersByBase, [](const kinds::DynamoModel& model) {
    const bool counts =
        model.spec.model_type == kinds::ModelType::kLora && !model.metadata.deleting() &&
        !kinds::is_parked(model.metadata);
    return counts ? std::vector{base_key(model)} : std::vector<std::string>{};
  });
  models.add_index(kByPolicy, [](const kinds::DynamoModel& model) {
    const bool takes_slots =
        model.spec.model_type == kinds::ModelType::kLora &&
        (is_placed(model) || !kinds::is_parked(model.metadata));
    return std::vector{takes_slots ? policy_key(base_key(model), model.spec.policy())
                                   : base_key(model)};
  });
  models.add_index(kByUid,
                   [](const kinds::DynamoModel& model) { return std::vector{model.metadata.uid}; });
  models.add_index(kByName, [](const kinds::DynamoModel& model) {
    const bool is_lora = model.spec.model_type == kinds::ModelType::kLora;
    return is_lora ? std::vector{model.metadata.ns + "/" + model.spec.model_name}
                   : std::vector<std::string>{};
  });
  models.add_index(kBySlug, slug_keys);
  users.add_index(kByBase, [](const ModelUser& user) { return std::vector{base_key(user)}; });
  models.add_index(kByNoEndpoints, [](const kinds::DynamoModel& model) {
    return found_no_worker(model) ? by_namespace(model) : std::vector<std::string>{};
  });
  users.add_index(kByNamedWeights, [](const ModelUser& user) {
    std::vector<std::string> keys;
    for (const kube::ObjectKey& key : named_weights(user)) keys.push_back(key.text());
    return keys;
  });
  users.add_index(kByNamespace, by_namespace<ModelUser>);
  pods.add_index(kByNamespace, by_namespace<kube::Pod>);
  pods.add_index(kByBase, [](const kube::Pod& pod) {
    return kinds::is_group_follower(pod) ? std::vector<std::string>{} : by_label(pod);
  });
  pods.add_index(kByClosedGate, [](const kube::Pod& pod) {
    return has_closed_gate(pod) ? std::vector{base_key(pod.metadata)} : std::vector<std::string>{};
  });
  slices.add_index(kByBase, by_label<kube::EndpointSlice>);
  services.add_index(kByBase, by_label<kube::Service>);
  frontends.add_index(kByNamespace, by_namespace<kube::Pod>);
}

void Caches::start(ComponentWatch components) {
  components_ = components;
  models.start();
  if (components == ComponentWatch::kOn) users.start();
  pods.start();
  slices.start();
  services.start();
}

bool Caches::watch_frontends() {
  if (std::exchange(watches_frontends_, true)) return false;
  frontends.start();
  return true;
}

Task<> Caches::stop() {
  co_await models.stop();
  co_await users.stop();
  co_await pods.stop();
  co_await slices.stop();
  co_await services.stop();
  co_await frontends.stop();
}

Async<> Caches::wait_workers_answered() {
  co_await pods.wait_answered();
  co_await slices.wait_answered();
  co_await services.wait_answered();
  // Without these, the models of idle workers would count as failed.
  if (components_ == ComponentWatch::kOn) co_await users.wait_answered();
  if (watches_frontends_) co_await frontends.wait_answered();
  co_return Result<>{};
}

bool Caches::users_known() const {
  if (components_ == ComponentWatch::kOff) return true;
  return users.synced() || users.contact().state == runtime::Contact::State::kAbsent;
}

}  // namespace dynamod::controllers::model
