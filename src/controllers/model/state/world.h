// What one look at a model sees: the object, the workers of its base model, and what is known of
// its adapters there. Filled by observer.cc, read by the pure functions of planning/ and status/.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "base/text/text.h"
#include "controllers/model/state/frontend_list.h"
#include "controllers/model/state/record.h"
#include "controllers/model/state/operation.h"
#include "controllers/model/state/pending_load.h"
#include "controllers/model/state/placement_view.h"
#include "controllers/model/state/applied.h"
#include "controllers/model/state/served_models.h"
#include "controllers/model/state/source_view.h"
#include "controllers/model/state/trial.h"
#include "controllers/model/state/worker_view.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/settings/keys.h"
#include "kinds/worker/idle_state.h"
#include "kube/validation.h"
#include "protocol/worker/adapter_report.h"

namespace dynamod::controllers::model {

// One adapter name on one worker.
struct AdapterView {
  bool listed = false;                // the worker's last list names it
  std::optional<Text> source;         // known: a load of ours put it there in this incarnation
  std::optional<Operation> running;
  std::optional<FailedOperation> failed;
  std::optional<FailedOperation> failed_fallback;  // see Operation::falls_back
  PendingLoad load;
  bool unload_may_run = false;  // an unload of ours that got no answer may still be at work: what
                                // is listed may go at any moment
  std::optional<worker::AdapterReport> told;  // by our agent
  std::string warning;                        // about the adapter that the worker serves
  bool owed = false;  // the pod's debt names it (or its slug twin): what is there is not trusted
  std::optional<CopyTerms> amended;  // the terms that the agent has last agreed to change to
  SteadyTime called_at{};            // when the last call began

  [[nodiscard]] bool runs(Operation::Kind kind) const { return running && running->kind == kind; }
};

// What one worker is to one model.
struct EndpointView {
  std::shared_ptr<const WorkerView> worker;
  bool is_endpoint = true;  // of the base model's Service: the status lists it
  bool should_hold = true;  // the wanted adapter belongs on it; otherwise it is only unloaded from
  // A name with the wanted name's discovery slug that a deleted model left here: it must go before
  // ours can come.
  const std::string* blocking_debt = nullptr;
  // Another listed name with the wanted name's lora_id, while the wanted one is not listed.
  std::optional<std::string> id_collision;
  std::map<std::string, AdapterView> adapters;  // by name: the wanted one and those held

  [[nodiscard]] const AdapterView& adapter(const std::string& name) const {
    static const AdapterView kUnknown;
    const auto place = adapters.find(name);
    return place == adapters.end() ? kUnknown : place->second;
  }
};

// Discovery does not work: nothing is concluded, and nothing is unloaded, from what the caches
// hold.
struct DiscoveryFailure {
  std::string message;  // the error, the missing right, when the workers were last seen
};

// A worker has these files of the model in its cache, whether or not its engine has loaded them.
struct DiskCopy {
  Text pod_uid = {};
  std::string digest = {};
};

using ModelPtr = std::shared_ptr<const kinds::DynamoModel>;

struct ModelWorld {
  ModelPtr model;
  std::optional<Applied> applied;
  std::vector<kube::Problem> problems;  // of the spec
  // Another object with the same modelName on another base model: it works, and clients may be
  // surprised.
  std::optional<std::string> same_name_elsewhere;
  std::optional<std::string>
      conflict_owner;                    // the object that owns the wanted name instead of this one
  // That object's name for its adapter, if the conflict is over the lora_id and not the name.
  std::optional<std::string> conflict_name;
  // It is from a folder, and conflict_owner has exactly its name. A gateway will delete one of them.
  bool yields_name = false;
  std::vector<std::string> owned_names;  // of applied.names: those this object still owns
  std::optional<DiscoveryFailure> discovery_failure;
  std::size_t services = 0;
  kinds::IdleState idle = kinds::IdleState::kAwake;  // See combined_idle_state().
  bool shares_batch_slot = false;  // with other adapters, on an engine that has only one
  // By pod name. For a placed model, only the workers that have, may have or are to get a copy.
  std::vector<EndpointView> endpoints;
  std::optional<PlacementView> placement;  // if is_placed(*model)
  std::optional<Obstacle> refusal;         // why a new All model gets no copies
  std::shared_ptr<const ServedModels> served;  // in its namespace; null while it has endpoints
  SourceView source;
  CanaryView canary;  // if the spec has one
  std::shared_ptr<const std::vector<WorkerView>> workers;  // all of the base model, by pod name
  bool may_have_dynamo = true;  // false once workers have answered, and none is Dynamo's
  // Only a model with versioned names has these. They are unknown until the pods are listed.
  std::optional<std::vector<FrontendList>> frontends = std::vector<FrontendList>();
  std::vector<DemandReport> demand;
  std::vector<DiskCopy> disk_copies;  // See calls/second_copies.h.
  bool searches_disks = false;        // Agents are being asked whether they have a serving version.
  std::map<Track, TrialProgress> trials;
  HistoryView history;
  // This process saw the object before any operator had written to it.
  bool known_since_creation = false;

  [[nodiscard]] const std::string& name() const { return model->spec.model_name; }

  [[nodiscard]] const kinds::DynamoModelStatus& status() const { return model->status; }

  [[nodiscard]] bool is_lora() const { return model->spec.model_type == kinds::ModelType::kLora; }

  // The stored status describes an earlier spec.
  [[nodiscard]] bool is_edited() const {
    return status().observed_generation != model->metadata.generation;
  }

  // An adapter that changes no answer of the engine is refused, where the worker has our agent.
  [[nodiscard]] bool wants_proof() const {
    return kinds::is_setting_on(model->metadata.annotations, "dynamod.dev/probe");
  }

  [[nodiscard]] bool owns(const std::string& adapter) const {
    return std::ranges::count(owned_names, adapter) > 0;
  }

  [[nodiscard]] bool is_listed(const std::string& adapter) const {
    return std::ranges::any_of(endpoints, [&](auto& one) { return one.adapter(adapter).listed; });
  }

  [[nodiscard]] bool has_assigned_copy() const {
    return std::ranges::any_of(endpoints, &EndpointView::should_hold);
  }

  [[nodiscard]] bool awaits_worker() const {
    return std::ranges::any_of(endpoints, [](auto& one) { return one.worker->is_awaited(); });
  }
};

}  // namespace dynamod::controllers::model
