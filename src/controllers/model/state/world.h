// What one look at a model sees: the object, the workers of its base model, and what is known of
// its adapters there. Filled by observe.cc, read by the pure functions of judge.h, plan.h and
// report.h.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "base/text/text.h"
#include "controllers/model/state/history_view.h"
#include "controllers/model/state/operation.h"
#include "controllers/model/state/pending_load.h"
#include "controllers/model/state/placement_view.h"
#include "controllers/model/state/applied.h"
#include "controllers/model/state/served_models.h"
#include "controllers/model/state/source_view.h"
#include "controllers/model/state/trial.h"
#include "kinds/model/dynamo_model.h"
#include "kube/validation.h"
#include "protocol/lora/endpoint_reason.h"
#include "protocol/worker/adapter_report.h"
#include "protocol/worker/worker_traits.h"

namespace dynamod::controllers::model {

// One adapter name on one worker.
struct AdapterView {
  bool listed = false;                // the worker's last list names it
  std::optional<std::string> source;  // known: a load of ours put it there in this incarnation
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
  SteadyTime called_at{};            // when the last call began, if `amended` is set
};

// A worker as its pod and its last answers show it.
struct EndpointView {
  Text pod_name;
  Text pod_uid;
  Text container_id;
  Text address;             // "http://10.0.1.5:9090"
  bool is_endpoint = true;  // of the base model's Service: the status lists it
  bool should_hold = true;  // the wanted adapter belongs on it; otherwise it is only unloaded from
  bool pod_ready = false;
  bool callable = false;  // its containers are ready and it has an address
  bool terminating = false;
  std::string pod_message;         // why it is not ready, from the pod
  bool listed_once = false;        // answered a list in this incarnation
  std::optional<Failure> contact;  // why its last lists failed; nothing while they work
  bool predates_process = true;    // an earlier process may have called it
  bool has_answered = false;       // a list of this process, in any incarnation
  // It predates this process and is set up for a gateway, which may be starting too.
  bool awaits_gateway = false;
  // A vLLM prefill worker of a disaggregated graph: its group; and whether a sibling there serves
  // the adapter.
  std::optional<std::string> prefill_group;
  // A name with the wanted name's discovery slug that a deleted model left here: it must go before
  // ours can come.
  std::optional<std::string> blocking_debt;
  bool is_dynamo = false;  // by its list; such a worker tells adapters apart by lora::lora_id()
  // Another listed name with the wanted name's lora_id, while the wanted one is not listed.
  std::optional<std::string> id_collision;
  std::map<std::string, AdapterView> adapters;  // by name: the wanted one and those held
  worker::WorkerTraits traits;
  std::uint64_t group = 0;  // for a placed model; see FleetWorker
  std::optional<SteadyTime> terminating_since;  // as far as this process has seen

  // This process has asked it, and got an answer or none: until then nothing new is known of it.
  [[nodiscard]] bool asked() const { return !callable || listed_once || contact.has_value(); }

  [[nodiscard]] const AdapterView& adapter(const std::string& name) const;
};

// Discovery does not work: nothing is concluded, and nothing is unloaded, from what the caches
// hold.
struct DiscoveryFailure {
  std::string message;  // the error, the missing right, when the workers were last seen
};

struct ModelWorld {
  std::shared_ptr<const kinds::DynamoModel> model;
  std::optional<Applied> applied;
  std::vector<kube::Problem> problems;  // of the spec
  // Another object with the same modelName on another base model: it works, and clients may be
  // surprised.
  std::optional<std::string> same_name_elsewhere;
  std::optional<std::string>
      conflict_owner;                    // the object that owns the wanted name instead of this one
  // That object's name for its adapter, if the conflict is over the lora_id and not the name.
  std::optional<std::string> conflict_name;
  std::vector<std::string> owned_names;  // of applied.names: those this object still owns
  std::optional<DiscoveryFailure> discovery_failure;
  std::size_t services = 0;
  bool shares_batch_slot = false;  // with other adapters, on an engine that has only one
  // By pod name. For a placed model, only the workers that have, may have or are to get a copy.
  std::vector<EndpointView> endpoints;
  std::optional<PlacementView> placement;  // if is_placed(*model)
  std::shared_ptr<const ServedModels> served;  // in its namespace; null while it has endpoints
  SourceView source;
  CanaryView canary;  // if the spec has one
  // All endpoints of the base model, by pod name. Null for an All model that needs no trial.
  std::shared_ptr<const std::vector<TrialWorker>> workers;
  std::vector<DemandReport> demand;
  std::map<Track, TrialProgress> trials;
  HistoryView history;
  // This process saw the object before any operator had written to it.
  bool known_since_creation = false;
};

}  // namespace dynamod::controllers::model
