// The live copies the model controller reads, and the names they are indexed by.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "controllers/model/state/applied.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/model/dynamo_model.h"
#include "kube/pod.h"
#include "kube/runtime/informer.h"
#include "kube/service.h"

namespace dynamod::controllers::model {

// Values: "<namespace>/<base model hash>".
inline constexpr const char* kByBase = "base";
// Values: as kByBase, of loras that are not being deleted.
inline constexpr const char* kAdaptersByBase = "adapters by base";
// Values: policy_key() of a lora. For other models, as kByBase.
inline constexpr const char* kByPolicy = "policy";
// Values: as kByBase, of pods whose adapter gate is not open.
inline constexpr const char* kByClosedGate = "closed gate";
// Values: the namespace.
inline constexpr const char* kByNamespace = "namespace";
// Values: the namespace of models whose stored status has found no worker.
inline constexpr const char* kByNoEndpoints = "no endpoints";
// Values: "<namespace>/<modelName>" of loras.
inline constexpr const char* kByName = "name";
// Values: "<namespace>/<name>" of the DynamoModels that a component names in dynamod.dev/weights.
inline constexpr const char* kByNamedWeights = "named weights";
// Values: the UID of a model.
inline constexpr const char* kByUid = "uid";
// Values: "<namespace>/<base model hash>/<slug>", for the wanted name of a lora and for every name
// its annotation holds.
inline constexpr const char* kBySlug = "slug";

[[nodiscard]] std::string base_key(const std::string& name_space, const std::string& hash);
[[nodiscard]] std::string base_key(const kinds::DynamoModel& model);
// By the label; "" when the object has none.
[[nodiscard]] std::string base_key(const kube::ObjectMeta& labelled);
[[nodiscard]] std::string policy_key(const std::string& base, kinds::PlacementPolicy policy);
[[nodiscard]] std::string slug_key(const std::string& base, const std::string& name);
// The key of the name's lora_id, in the same index.
[[nodiscard]] std::string id_key(const std::string& base, const std::string& name);
// Sorted, each once. None of a deleted model that we are done with, though somebody else's
// finalizer may keep it for long: its names are free.
[[nodiscard]] std::vector<std::string> slug_keys(const kinds::DynamoModel& model);

// Its component asks for the adapter gate (adapter_gate.h).
[[nodiscard]] bool has_gate(const kube::Pod& pod);
// Returns whether the pod gets the gate's condition. Without the gate, that only informs users.
[[nodiscard]] bool reports_adapters(const kube::Pod& pod);

// A DynamoComponentDeployment, as far as it names its base model and its weights.
struct ModelUser {
  static constexpr kube::ResourceType kType = kinds::DynamoComponentDeployment::kType;

  struct PodTemplate {
    kube::ObjectMeta metadata = {};

    static constexpr void fields(auto&& field) { field("metadata", &PodTemplate::metadata); }

    friend bool operator==(const PodTemplate&, const PodTemplate&) = default;
  };

  struct Spec {
    kinds::ModelRef model_ref = {};
    std::string type = {};
    PodTemplate pod_template = {};

    static constexpr void fields(auto&& field) {
      field("modelRef", &Spec::model_ref);
      field("type", &Spec::type);
      field("podTemplate", &Spec::pod_template);
    }

    friend bool operator==(const Spec&, const Spec&) = default;
  };

  kube::ObjectMeta metadata = {};
  Spec spec = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &ModelUser::metadata);
    field("spec", &ModelUser::spec);
  }
};

using ModelUserPtr = std::shared_ptr<const ModelUser>;

// "" when it names none.
[[nodiscard]] std::string base_key(const ModelUser& user);
// Returns the DynamoModels that its pods start from.
[[nodiscard]] std::vector<kube::ObjectKey> named_weights(const ModelUser& user);

// Off in an operator that has no permission to read DynamoComponentDeployments.
enum class ComponentWatch : std::uint8_t { kOn, kOff };

class Caches {
 public:
  // `name_space` "" is all of them. Pods, slices and Services are watched by the label of the base
  // model's hash.
  Caches(runtime::InformerServices services, const std::string& name_space);

  void start(ComponentWatch components = ComponentWatch::kOn);
  // Starts the watch of frontend pods, for placed models and versioned names. False if it runs
  // already.
  bool watch_frontends();
  Task<> stop();
  // Pods, slices, Services and component deployments are known, absent or refused.
  Async<> wait_workers_answered();

  // Every component deployment was seen once, or the cluster does not have the kind.
  [[nodiscard]] bool users_known() const;

  runtime::Informer<kinds::DynamoModel> models;
  runtime::Informer<ModelUser> users;  // A cluster may lack this kind.
  runtime::Informer<kube::Pod> pods;
  runtime::Informer<kube::EndpointSlice> slices;
  runtime::Informer<kube::Service> services;
  runtime::Informer<kube::Pod> frontends;

 private:
  ComponentWatch components_ = ComponentWatch::kOn;
  bool watches_frontends_ = false;
};

}  // namespace dynamod::controllers::model
