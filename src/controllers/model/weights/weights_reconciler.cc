#include "controllers/model/weights/weights_reconciler.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/size.h"
#include "base/text/timestamp.h"
#include "controllers/model/state/pod_conditions.h"
#include "controllers/model/workers/members.h"
#include "kinds/model/weights_pin.h"
#include "kube/documents.h"
#include "kube/encode.h"
#include "protocol/weights/layout_advice.h"

namespace dynamod::controllers::model {

namespace {

// Indexes each pod that has not ended by the keys of the DynamoModels that it names.
constexpr const char* kByWeights = "weights";
constexpr const char* kWeightsFieldManager = "dynamod-weights";
constexpr Duration kWeightsNewsDelay = std::chrono::milliseconds(20);
// The polling period for changes that trigger no reconcile: those of workloads without pods, and of
// the source policy.
constexpr Duration kWeightsRecheck = std::chrono::seconds(10);

std::vector<kube::ObjectKey> models_of(const kube::Pod& pod) {
  std::vector<kube::ObjectKey> keys;
  for (const weights::Reference& reference : weights_request_of(pod).references)
    keys.push_back({pod.metadata.ns, reference.name});
  return keys;
}

// Returns the pinned modelName, even if the spec was edited since. Returns "" for a null model.
std::string model_name_of(const ModelPtr& model) {
  if (!model) return "";
  const auto record = kinds::decode_pin_record(model->metadata.annotation(kinds::kPinAnnotation));
  const auto& status = model->status.weights;
  const bool is_pinned = record && status && record->spec.hash() == status->source_hash;
  return is_pinned ? record->spec.model_name : model->spec.model_name;
}

// Finds a workload whose pod template names a model.
class WorkloadSearch final : public client::ListSink {
 public:
  explicit WorkloadSearch(std::string model) : model_(std::move(model)) {}

  void start_over() override { found.clear(); }

  Result<> take(std::string_view text) override {
    if (!text.contains(weights::kAnnotation)) return {};
    TRY(const json::value item, decode_json(text));
    if (item.is_object() && kinds::names_weights(item.get_object(), model_))
      found = string_at(item, "metadata.name");
    return {};
  }

  std::string found;

 private:
  std::string model_;
};

}  // namespace

WeightsReconciler::WeightsReconciler(Services services, const std::string& name_space)
    : services_(std::move(services)),
      name_space_(name_space),
      pods_({services_.context(), services_.client},
            {.ns = name_space,
             .label_selector = std::string(weights::kPodLabel),
             .field_selector = ""}),
      tasks_(services_.executor) {
  pods_.add_index(kByWeights, [](const kube::Pod& pod) {
    std::vector<std::string> keys;
    for (const kube::ObjectKey& key : models_of(pod)) keys.push_back(key.text());
    return kube::ended(pod) ? std::vector<std::string>() : keys;
  });
  pods_.on_change([this](const PodPtr& before, const PodPtr& now) {
    for (const kube::ObjectKey& key : models_of(now ? *now : *before)) services_.enqueue(key, {});
  });
}

void WeightsReconciler::start() {
  pods_.start();
}

Task<> WeightsReconciler::stop() {
  co_await tasks_.stop();
  co_await pods_.stop();
}

void WeightsReconciler::model_changed(const ModelPtr& before, const ModelPtr& now) {
  const kinds::DynamoModel& model = now ? *now : *before;
  const kube::ObjectKey key = model.metadata.key();
  if (entries_.contains(key) || model.status.weights ||
      model.metadata.has_finalizer(kinds::kWeightsFinalizer))
    services_.enqueue(key, {});
}

WeightsReconciler::Entry& WeightsReconciler::entry_of(const kube::ObjectKey& key,
                                                      const ModelPtr& model) {
  Entry& entry = entries_[key];
  if (!entry.fleet) {
    const auto on_news = [this, key] { services_.enqueue(key, kWeightsNewsDelay); };
    entry.fleet = std::make_shared<WeightsFleet>(
        WeightsFleet::Services{services_.context(), services_.workers, tasks_, on_news,
                               std::bind_front(&WeightsReconciler::has_ended, this)});
  }
  const std::string uid = model ? model->metadata.uid : "";
  if (entry.uid != uid) entry = {entry.fleet, uid};
  return entry;
}

// `id` is NAMESPACE/NAME/UID. A pod in a namespace that is not watched is assumed to be running.
bool WeightsReconciler::has_ended(const std::string& id) const {
  const std::size_t first = id.find('/');
  const std::size_t last = id.rfind('/');
  if (first == last || (!name_space_.empty() && id.substr(0, first) != name_space_)) return false;
  const PodPtr pod = pods_.find({id.substr(0, first), id.substr(first + 1, last - first - 1)});
  return !pod || pod->metadata.uid != id.substr(last + 1) || kube::ended(*pod);
}

WeightsWorld WeightsReconciler::observe(const kube::ObjectKey& key, const ModelPtr& model,
                                        const Entry& entry) const {
  WeightsWorld world{key.name, model.get(),
                     model ? model->status.weights.value_or(entry.written) : entry.written,
                     &services_.policy.policy()};
  std::map<std::string, std::string> model_names;  // Maps an object's name to its model name.
  for (const auto& [name, member] : entry.fleet->members()) {
    WeightsWorkerView& view = world.workers.emplace_back(member->view);
    view.is_awaited = member->address && !member->is_asked;
    for (const weights::Reference& reference : view.request.references) {
      const auto [known, is_new] = model_names.try_emplace(reference.name);
      if (is_new)
        known->second = model_name_of(services_.caches.models.find({key.ns, reference.name}));
      view.model_names.push_back(known->second);
    }
  }
  return world;
}

Async<runtime::Requeue> WeightsReconciler::reconcile(kube::ObjectKey key) {
  if (!pods_.synced()) co_return runtime::Requeue{std::chrono::seconds(1)};
  ModelPtr model = services_.caches.models.find(key);
  std::vector<PodPtr> pods = pods_.by_index(kByWeights, key.text());
  std::string user = pods.empty() ? "" : "pod " + pods.front()->metadata.name;
  std::erase_if(pods, [](const PodPtr& pod) { return pod->metadata.deleting(); });
  const Entry& entry = entry_of(key, model);
  const std::shared_ptr<WeightsFleet> fleet = entry.fleet;
  fleet->set_pods(pods, services_.worker_port);
  const WeightsWorld world = observe(key, model, entry);
  const WeightsPlan plan = plan_weights(world);
  std::optional<Duration> again;
  if (model) {
    const bool is_deleting = model->metadata.deleting();
    if (is_deleting && user.empty()) {
      CO_TRY(user, co_await find_workload(key));
    }
    if (is_deleting && !user.empty()) {
      services_.events.record(
          kube::reference_to(kinds::DynamoModel::kType, model->metadata),
          runtime::EventType::kWarning, "WeightsInUse",
          fmt::format("The model is kept while {} names it in {}", user, weights::kAnnotation));
    }
    const bool is_kept = is_deleting ? !user.empty() : plan.status.is_pinned();
    CO_TRY(model, co_await write_metadata(model, plan.record, is_kept));
    // After a restart, the stored status is not replaced by one that knows less.
    const bool is_premature = !fleet->has_asked_all() &&
                              kinds::pin_of(plan.status) == kinds::pin_of(world.stored) &&
                              !world.stored.reason.empty();
    if (!is_premature && (is_kept || !is_deleting)) {
      CO_TRY(again, co_await write_status(model, world.stored, plan.status));
    }
  }
  fleet->set_plan(plan);
  CO_CHECK(co_await write_pod_conditions(fleet));
  if (pods.empty() && !again) entries_.erase(key);
  if (user.empty() && !again) co_return runtime::Requeue{};
  co_return runtime::Requeue{again.value_or(kWeightsRecheck)};
}

// Returns the kind and name of a workload that names the model, or "". Kinds that the operator may
// not list are skipped, so only their pods keep the model.
Async<std::string> WeightsReconciler::find_workload(kube::ObjectKey key) {
  const client::ListQuery query{.ns = key.ns, .label_selector = "", .field_selector = ""};
  for (const kube::ResourceType& type : kinds::kWeightsUsers) {
    const auto search = std::make_shared<WorkloadSearch>(key.name);
    const Result<std::string> listed = co_await services_.client.list(type, query, search);
    if (!listed && listed.error().kind != Error::Kind::kForbidden &&
        listed.error().kind != Error::Kind::kNotFound)
      co_return listed;
    if (!search->found.empty()) co_return fmt::format("{} {}", type.kind, search->found);
  }
  co_return std::string();
}

Async<ModelPtr> WeightsReconciler::write_metadata(ModelPtr model,
                                                  std::optional<kinds::PinRecord> record,
                                                  bool is_kept) {
  const kube::ObjectMeta& stored = model->metadata;
  json::object metadata;
  if (record && kinds::decode_pin_record(stored.annotation(kinds::kPinAnnotation)) != record)
    make_object(metadata, "annotations")[kinds::kPinAnnotation] = kinds::encode_pin_record(*record);
  // No finalizer can be added to an object that is being deleted.
  if (stored.has_finalizer(kinds::kWeightsFinalizer) ? !is_kept : is_kept && !stored.deleting()) {
    std::vector<std::string> finalizers = stored.finalizers;
    std::erase(finalizers, kinds::kWeightsFinalizer);
    if (is_kept) finalizers.emplace_back(kinds::kWeightsFinalizer);
    metadata["finalizers"] = json::array(finalizers.begin(), finalizers.end());
  }
  if (metadata.empty()) co_return model;
  const client::PatchOptions options{.resource_version = stored.resource_version,
                                     .uid = stored.uid};
  json::value patch = json::object{{"metadata", std::move(metadata)}};
  CO_TRY(const json::value written,
         co_await services_.client.merge_patch(kinds::DynamoModel::kType, stored.key(),
                                               std::move(patch), options));
  co_return services_.caches.models.note_write(written);
}

// Returns the remaining wait if the write is postponed, and nothing if it is done or not needed.
Async<std::optional<Duration>> WeightsReconciler::write_status(ModelPtr model,
                                                               kinds::WeightsStatus stored,
                                                               kinds::WeightsStatus status) {
  const kube::ObjectKey key = model->metadata.key();
  const std::optional<Duration> pause = weights_write_pause(stored, status);
  if (!pause) co_return std::nullopt;
  const SteadyTime written_at = entries_.at(key).written_at;
  const Duration left = written_at + *pause - services_.clock.now();
  if (written_at != SteadyTime() && left > Duration::zero()) co_return left;
  json::object weights;
  kube::for_each_field<kinds::WeightsStatus>(
      [&](const auto& field) { weights[field.name] = nullptr; });
  json::value present = kube::to_json(status);
  for (auto& [name, value] : present.as_object()) weights[name] = std::move(value);
  json::object document{{"weights", std::move(weights)}};
  // The schema requires both, and the model controller may not have written a status yet.
  const bool is_first = model->status.conditions.empty();
  if (is_first) document["readyEndpoints"] = document["totalEndpoints"] = 0;
  // The precondition keeps a new pin from being stored if the spec was edited since it was
  // resolved.
  const bool needs_version = is_first || kinds::pin_of(stored) != kinds::pin_of(status);
  const client::PatchOptions options{
      .subresource = "status",
      .resource_version = needs_version ? model->metadata.resource_version : "",
      .uid = model->metadata.uid};
  json::value patch = json::object{{"status", std::move(document)}};
  CO_TRY(const json::value written, co_await services_.client.merge_patch(
                                        kinds::DynamoModel::kType, key, std::move(patch), options));
  services_.caches.models.note_write(written);
  announce(*model, stored, status);
  Entry& entry = entries_.at(key);
  entry.written = std::move(status);
  entry.written_at = services_.clock.now();
  co_return std::nullopt;
}

void WeightsReconciler::announce(const kinds::DynamoModel& model,
                                 const kinds::WeightsStatus& stored,
                                 const kinds::WeightsStatus& status) {
  const kube::ObjectReference regarding =
      kube::reference_to(kinds::DynamoModel::kType, model.metadata);
  if (status.is_pinned() && !stored.is_pinned()) {
    services_.events.record(
        regarding, runtime::EventType::kNormal, "WeightsPinned",
        fmt::format("Pinned to revision {}: {} files, {}", status.revision, status.files,
                    size_text(static_cast<std::uint64_t>(status.size_bytes))));
  }
  if (const std::string advice = weights::layout_advice(kinds::pin_of(status).selection);
      !advice.empty() && stored.left_out.empty())
    services_.events.record(regarding, runtime::EventType::kWarning, "WeightsLeftOut", advice);
  if (!status.warning.empty() && stored.warning.empty())
    services_.events.record(regarding, runtime::EventType::kWarning, "WeightsDiskLow",
                            status.warning);
  const std::optional<weights::Reason> reason = weights::parse_reason(status.reason);
  if (reason && weights::is_failure(*reason) && status.reason != stored.reason)
    services_.events.record(regarding, runtime::EventType::kWarning, "WeightsFailed",
                            status.reason + ": " + status.message);
}

// Returns the worst state among the pod's models, or nothing while one is unknown. All intermediate
// steps appear as kDownloading, so a start without failures costs only two writes.
std::optional<WeightsState> WeightsReconciler::state_of_pod(
    const WeightsFleet::Member& member) const {
  const kube::ObjectMeta& pod = member.pod->metadata;
  std::optional<WeightsState> state = WeightsState{weights::Reason::kVerified};
  for (const weights::Reference& reference : member.view.request.references) {
    const auto entry = entries_.find({pod.ns, reference.name});
    if (entry == entries_.end()) return std::nullopt;
    const auto other = entry->second.fleet->members().find(pod.name);
    if (other == entry->second.fleet->members().end() || !other->second->plan) return std::nullopt;
    const auto& [reason, message] = other->second->plan->state;
    const bool is_known = other->second->is_asked || !other->second->address;
    if (is_known && weights::is_failure(reason))
      return WeightsState{reason, fmt::format("{}: {}", reference.name, message)};
    if (!is_known || reason == weights::Reason::kWorkerStarting) state.reset();
    if (state && reason != weights::Reason::kVerified)
      state = {weights::Reason::kDownloading,
               fmt::format("see status.weights of DynamoModel {}", reference.name)};
  }
  return state;
}

Async<> WeightsReconciler::write_pod_conditions(std::shared_ptr<WeightsFleet> fleet) {
  std::vector<json::value> patches;
  for (const auto& [name, member] : fleet->members()) {
    const std::optional<WeightsState> state = state_of_pod(*member);
    const kube::PodCondition* stored = kube::find_condition(*member->pod, weights::kPodCondition);
    if (!state || (stored != nullptr && stored->reason == to_string(state->reason) &&
                   stored->message == state->message))
      continue;
    const json::object condition{
        {"type", weights::kPodCondition},
        {"status", state->reason == weights::Reason::kVerified ? "True" : "False"},
        {"reason", to_string(state->reason)},
        {"message", state->message},
        {"lastTransitionTime", format_time(services_.clock.wall())}};
    patches.push_back(pod_conditions_patch(*member->pod, json::array(1, condition)));
  }
  const client::ApplyOptions options{.subresource = "status",
                                     .field_manager = kWeightsFieldManager};
  for (json::value& patch : patches) {
    const auto written =
        co_await services_.client.apply(kube::Pod::kType, std::move(patch), options);
    if (written) pods_.note_write(*written);
    if (!written && written.error().kind != Error::Kind::kNotFound)
      co_return std::unexpected(Error(written.error()).within("write a pod's condition"));
  }
  co_return Result<>();
}

}  // namespace dynamod::controllers::model
