#include "gateway/discovery.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::gateway {

namespace {

constexpr const char* kByBaseHash = "base-hash";

// The informer stores only a Model and the little metadata that it needs itself, to save memory.
struct StoredModel {
  kube::ObjectMeta metadata;
  std::optional<Model> model;
};

runtime::ErasedEntry decode_model(const json::value& document,
                                  std::vector<kube::Problem>& /*problems*/, TextPool& texts) {
  auto stored = std::make_shared<StoredModel>();
  if (const json::object* object = document.if_object()) {
    const json::object& metadata = object_in(*object, "metadata");
    stored->metadata.name = text_in(metadata, "name");
    stored->metadata.ns = text_in(metadata, "namespace");
    stored->metadata.uid = text_in(metadata, "uid");
    stored->metadata.resource_version = text_in(metadata, "resourceVersion");
    stored->model = read_model(*object, texts);
  }
  const kube::ObjectMeta* metadata = &stored->metadata;
  return {std::move(stored), metadata};
}

ModelPtr model_of(const runtime::ErasedObject& object) {
  const auto* stored = static_cast<const StoredModel*>(object.get());
  return stored != nullptr && stored->model ? ModelPtr(object, &*stored->model) : nullptr;
}

std::string worker_selector(const GatewayOptions& options) {
  if (options.graph.empty()) return std::string(kinds::kBaseModelHashLabel);
  return fmt::format("{},{}={}", kinds::kBaseModelHashLabel, kinds::kGraphDeploymentLabel,
                     options.graph);
}

Result<> first_list(std::string_view resource, const runtime::Contact& contact) {
  if (contact.synced) return {};
  return fail(Error::Kind::kUnavailable,
              fmt::format("{} have not been listed yet{}", resource,
                          contact.last_error ? ": " + contact.last_error->message : ""));
}

}  // namespace

Discovery::Discovery(const runtime::InformerServices& services, http::Transport& workers,
                     Router& router, const AgentToken& token, const GatewayOptions& options)
    : log_(services.log),
      router_(router),
      upstream_(upstream_of(options)),
      followers_(services.context(), workers, router, token, upstream_),
      models_(services, kinds::DynamoModel::kType, {.ns = options.name_space}, decode_model),
      pods_(services, {.ns = options.name_space, .label_selector = worker_selector(options)}) {
  models_.on_change([this](const runtime::ErasedObject& before, const runtime::ErasedObject& now) {
    model_changed(before, now);
  });
  if (options.watches_idling) idling_.emplace(services, router, options.name_space);
  pods_.add_index(kByBaseHash, [](const kube::Pod& pod) {
    return std::vector{std::string(pod.metadata.label(kinds::kBaseModelHashLabel))};
  });
  pods_.on_change([this, &clock = services.clock](const auto& before, const auto& now) {
    if (before && !before->metadata.deleting() && (!now || now->metadata.deleting()))
      note_stop(*before, clock.now());
    if (now) {
      pod_changed(*now);
    } else {
      followers_.set(before->metadata.name, std::nullopt);
    }
  });
}

void Discovery::start() {
  models_.start();
  pods_.start();
  if (idling_) idling_->informer().start();
}

Task<> Discovery::stop() {
  co_await models_.stop();
  co_await pods_.stop();
  if (idling_) co_await idling_->informer().stop();
  co_await followers_.stop();
}

void Discovery::on_contact(const std::function<void()>& handler) {
  const auto forward = [handler](const runtime::Contact& /*contact*/) { handler(); };
  models_.on_contact(forward);
  pods_.on_contact(forward);
  if (idling_) idling_->informer().on_contact(forward);
}

Result<> Discovery::synced() const {
  CHECK_OK(first_list("DynamoModels", models_.contact()));
  if (idling_ && !idling_->has_answer())
    return fail(Error::Kind::kUnavailable, "DynamoComponentDeployments have not been listed yet");
  return first_list("pods", pods_.contact());
}

bool Discovery::is_connected() const {
  constexpr auto kConnected = runtime::Contact::State::kConnected;
  return models_.contact().state == kConnected && pods_.contact().state == kConnected;
}

void Discovery::model_changed(const runtime::ErasedObject& before,
                              const runtime::ErasedObject& now) {
  const ModelPtr old_model = model_of(before);
  const ModelPtr model = model_of(now);
  const bool takes_name = model && model->is_accepted &&
                          (!old_model || !old_model->is_accepted || old_model->name != model->name);
  const std::optional<Target> rival = takes_name ? router_.find(model->name) : std::nullopt;
  if (router_.replace_model(old_model, model)) {
    // A pod with only the label learns its base model's name from the first DynamoModel.
    for (const auto& pod : pods_.by_index(kByBaseHash, lora::base_model_hash(model->base))) {
      pod_changed(*pod);
    }
  }
  if (!rival || !rival->model || !rival->model->is_accepted || rival->model->base == model->base ||
      router_.base_with_hash(lora::base_model_hash(model->base)).empty()) {
    return;
  }
  log_.warning("Two DynamoModels have one name; the older one is served",
               {{"name", model->name},
                {"model", model->object.str()},
                {"other", rival->model->object.str()}});
}

void Discovery::note_stop(const kube::Pod& pod, SteadyTime now) {
  const std::string name = router_.base_with_hash(pod.metadata.label(kinds::kBaseModelHashLabel));
  if (const BasePtr base = router_.find_base(name)) base->worker_stopped_at() = now;
}

void Discovery::pod_changed(const kube::Pod& pod) {
  std::optional<WorkerPod> worker = read_worker_pod(pod, upstream_);
  if (worker && worker->base.empty()) {
    worker->base = router_.base_with_hash(pod.metadata.label(kinds::kBaseModelHashLabel));
    if (worker->base.empty()) worker.reset();
  }
  followers_.set(pod.metadata.name, std::move(worker));
}

}  // namespace dynamod::gateway
