// Status, conditions and events of one look at a model, by the tables of the design's section 3.
#include "controllers/model/status/report.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/status/canary_report.h"
#include "controllers/model/status/degraded.h"
#include "controllers/model/status/placed_status.h"
#include "controllers/model/status/status_size.h"
#include "controllers/model/state/witness.h"
#include "controllers/model/status/source_status.h"
#include "kinds/model/reasons.h"
#include "kube/condition.h"
#include "protocol/lora/source_uri.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::controllers::model {

namespace {

using kinds::ModelEndpoint;
using kube::Condition;
using kube::ConditionStatus;
using lora::EndpointReason;

constexpr std::size_t kPodsInMessage =
    3;  // a condition is read by people: the first few tell the story

// The last part of a message about endpoints: "w-0: Timeout: no answer; w-1: ...".
class FirstPods {
 public:
  void add(std::string_view pod, std::string_view reason, std::string_view message) {
    if (++pods_ > kPodsInMessage) return;
    text_ += fmt::format("{}{}: {}", pods_ == 1 ? "" : "; ", pod, reason);
    if (!message.empty()) text_ += fmt::format(": {}", message);
  }

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::size_t pods_ = 0;
  std::string text_;
};

std::string first_unready(const std::vector<ModelEndpoint>& endpoints) {
  FirstPods pods;
  for (const ModelEndpoint& endpoint : endpoints) {
    if (endpoint.ready || endpoint.lora_fallback_covered) continue;
    pods.add(endpoint.pod_name, endpoint.reason, endpoint.message);
  }
  return pods.text();
}

// Those whose worker refused or failed the load, whatever the others wait for; "" when none did.
std::string first_failed(const ModelWorld& world, const ModelPlan& plan) {
  FirstPods pods;
  for (std::size_t i = 0; i < plan.verdicts.size(); ++i) {
    const Verdict& verdict = plan.verdicts[i];
    if (!verdict.failure || verdict.covered || !world.endpoints[i].is_endpoint) continue;
    pods.add(world.endpoints[i].pod_name, to_string(verdict.failure->reason),
             verdict.failure->message);
  }
  return pods.text();
}

// The wanted adapter, as status shows it.
struct Shown {
  std::string name;
  Text source;
  std::string last_good_hash = {};  // "" unless there is a last good version with another URI
  Text last_good = {};
};

Shown shown_of(const ModelWorld& world) {
  const auto& source = world.model->spec.source;
  Shown shown{world.model->spec.model_name, source ? lora::source_text(source->uri) : ""};
  if (const auto& version = world.history.last_good; version && version->uri != source->uri) {
    shown.last_good_hash = version->source;
    shown.last_good = lora::source_text(version->uri);
  }
  return shown;
}

// Where another source is loaded: what the last status said of this incarnation, unless that would
// claim the wanted one.
Text shown_source(const Text& wanted, const EndpointView& view, const Verdict& verdict,
                  const ModelEndpoint* seen) {
  if (verdict.loaded == Loaded::kNo) return {};
  if (verdict.loaded == Loaded::kWanted) return wanted;
  const bool same = seen != nullptr && seen->container_id == view.container_id;
  return same && seen->source != wanted ? seen->source : Text();
}

ModelEndpoint report_endpoint(const Shown& wanted, const EndpointView& view, const Verdict& verdict,
                              const ModelEndpoint* seen, WallTime now) {
  const AdapterView& adapter = view.adapter(wanted.name);
  ModelEndpoint endpoint;
  endpoint.address = view.address;
  endpoint.pod_name = view.pod_name;
  endpoint.pod_uid = view.pod_uid;
  endpoint.container_id = view.container_id;
  endpoint.ready = verdict.ready;
  endpoint.lora_fallback_covered = verdict.covered;
  endpoint.reason = lora::to_string(verdict.reason);
  endpoint.message = verdict.message;
  endpoint.source = shown_source(wanted.source, view, verdict, seen);
  if (verdict.loaded == Loaded::kOther && adapter.source == wanted.last_good_hash)
    endpoint.source = wanted.last_good;
  if (verdict.loaded != Loaded::kNo && adapter.told) {
    endpoint.digest = adapter.told->digest;
    endpoint.revision = adapter.told->revision;
  }
  const bool same = seen != nullptr && seen->ready == endpoint.ready &&
                    seen->reason == endpoint.reason && seen->since;
  endpoint.since = same ? *seen->since : now;
  return endpoint;
}

// What a status says as a whole.
struct Headline {
  ConditionStatus status = ConditionStatus::kFalse;
  std::string reason;
  std::string message;
};

Headline counted(const ModelWorld& world, const ModelPlan& plan,
                 const kinds::DynamoModelStatus& status) {
  const std::string& base = world.model->spec.base_model_name;
  if (status.total_endpoints == 0 || (world.placement && world.placement->groups.empty())) {
    std::string message = "No endpoint slices found for base model " + base;
    if (world.served) message += "; " + explain_no_endpoints(base, *world.served);
    return {ConditionStatus::kFalse, "NoEndpoints", std::move(message)};
  }
  if (status.ready_endpoints + status.lora_fallback_covered_endpoints == status.total_endpoints &&
      status.ready_endpoints > 0) {
    return {ConditionStatus::kTrue, "EndpointsDiscovered",
            fmt::format("Discovered {} ready endpoints for base model {}", status.ready_endpoints,
                        base)};
  }
  Headline headline;
  headline.reason = status.ready_endpoints == 0 ? "NoReadyEndpoints" : "NotReady";
  headline.message =
      fmt::format("Found {} ready endpoint(s) out of {} total: ", status.ready_endpoints,
                  status.total_endpoints);
  if (plan.roll && plan.roll->updated < plan.roll->total) {
    headline.message += fmt::format("{} of {} updated", plan.roll->updated, plan.roll->total);
    headline.message += plan.roll->paused ? ", paused: " + *plan.roll->paused + "; " : "; ";
  }
  if (status.outdated_endpoints > 0)
    headline.message += fmt::format("{} still serve the old source; ", status.outdated_endpoints);
  headline.message += first_unready(status.endpoints);
  return headline;
}

Headline headline_of(const ModelWorld& world, const ModelPlan& plan,
                     const kinds::DynamoModelStatus& status) {
  if (world.discovery_failure) {
    return {ConditionStatus::kUnknown, "EndpointDiscoveryFailed", world.discovery_failure->message};
  }
  if (const auto placed = world.placement ? placed_condition(world, plan) : std::nullopt) {
    return {placed->is_ready ? ConditionStatus::kTrue : ConditionStatus::kFalse, placed->reason,
            placed->message};
  }
  return counted(world, plan, status);
}

std::optional<Headline> stalled(const ModelWorld& world) {
  if (world.model->metadata.deleting()) return std::nullopt;
  if (!world.problems.empty()) {
    return Headline{ConditionStatus::kTrue, "InvalidSpec", kube::problems_text(world.problems)};
  }
  if (!world.conflict_owner && world.source.denial) {
    return Headline{ConditionStatus::kTrue, std::string(to_string(EndpointReason::kSourceDenied)),
                    "spec.source is denied: " + *world.source.denial};
  }
  if (!world.conflict_owner) return std::nullopt;
  if (world.conflict_name) {
    return Headline{
        ConditionStatus::kTrue, "NameConflict",
        fmt::format("modelName \"{}\" has the same lora_id as \"{}\" of DynamoModel {}, so Dynamo's "
                    "workers would answer both with one adapter: choose another modelName",
                    world.model->spec.model_name, *world.conflict_name, *world.conflict_owner)};
  }
  return Headline{
      ConditionStatus::kTrue, "NameConflict",
      fmt::format("modelName \"{}\" on base model {} belongs to DynamoModel {} (names that differ "
                  "only in case "
                  "or punctuation are one name to Dynamo): choose another modelName or delete {}",
                  world.model->spec.model_name, world.model->spec.base_model_name,
                  *world.conflict_owner, *world.conflict_owner)};
}

void put_condition(std::vector<Condition>& conditions, std::string_view type,
                   const Headline& headline, const ModelWorld& world, WallTime now) {
  Condition condition;
  condition.type = std::string(type);
  condition.status = headline.status;
  condition.reason = headline.reason;
  condition.message = headline.message;
  condition.observed_generation = world.model->metadata.generation;
  kube::set_condition(conditions, std::move(condition), now);
}

void put_conditions(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                    kinds::DynamoModelStatus& status) {
  const Headline headline = headline_of(world, plan, status);
  put_condition(status.conditions, kinds::kEndpointsReadyCondition, headline, world, now);
  if (!world.discovery_failure) {
    const std::string base =
        "No endpoint slices found for base model " + world.model->spec.base_model_name;
    const Headline services = world.services > 0
                                  ? Headline{ConditionStatus::kTrue, "ServicesFound",
                                             fmt::format("Found {} service(s)", world.services)}
                                  : Headline{ConditionStatus::kFalse, "NoServicesFound", base};
    put_condition(status.conditions, kinds::kServicesFoundCondition, services, world, now);
  }
  const std::optional<Headline> stall = stalled(world);
  Headline ready = headline;
  if (stall) {
    // It cannot become ready by itself, and the column REASON of `kubectl get -o wide` says why.
    ready = *stall;
    ready.status = ConditionStatus::kFalse;
  }
  put_condition(status.conditions, kinds::kReadyCondition, ready, world, now);
  if (stall) {
    put_condition(status.conditions, kinds::kStalledCondition, *stall, world, now);
  } else {
    std::erase_if(status.conditions,
                  [](const Condition& c) { return c.type == kinds::kStalledCondition; });
  }
}

kinds::DynamoModelStatus make_status(const ModelWorld& world, const ModelPlan& plan, WallTime now) {
  kinds::DynamoModelStatus status;
  status.conditions = world.model->status.conditions;
  status.observed_generation = world.model->metadata.generation;
  if (world.discovery_failure) {
    // What was seen last stays, and with it the generation that it is about; the condition says
    // that it is not known any more.
    status.endpoints = world.model->status.endpoints;
    status.outdated_endpoints = world.model->status.outdated_endpoints;
    status.observed_generation = world.model->status.observed_generation;
  } else {
    const Shown wanted = shown_of(world);
    status.endpoints.reserve(world.endpoints.size());
    for (std::size_t i = 0; i < world.endpoints.size(); ++i) {
      const EndpointView& view = world.endpoints[i];
      const bool owes = std::ranges::find(plan.unloading, view.pod_name) != plan.unloading.end();
      if (world.model->metadata.deleting() ? !owes : !view.is_endpoint) continue;
      const ModelEndpoint* seen = find_seen(world.model->status, view);
      status.endpoints.push_back(report_endpoint(wanted, view, plan.verdicts[i], seen, now));
      const Loaded loaded = plan.verdicts[i].loaded;
      const bool serves_former_name = loaded == Loaded::kNo && plan.accepted && view.pod_ready &&
                                      plan.accepted->model_name != wanted.name &&
                                      view.adapter(plan.accepted->model_name).listed;
      if (loaded == Loaded::kOther || serves_former_name) ++status.outdated_endpoints;
    }
  }
  for (const ModelEndpoint& endpoint : status.endpoints) {
    status.ready_endpoints += endpoint.ready ? 1 : 0;
    status.lora_fallback_covered_endpoints += endpoint.lora_fallback_covered ? 1 : 0;
  }
  status.total_endpoints = static_cast<std::int32_t>(status.endpoints.size());
  status.accepted = plan.accepted;
  if (world.placement) set_scale_fields(world, status);
  put_conditions(world, plan, now, status);
  put_source_status(world, plan, now, status);
  put_degraded(world, plan, now, status);
  return status;
}

// A condition changed in a way people and tools wait for. From "0 ready" to "1 ready" it did not:
// that is progress.
bool turned(const std::vector<Condition>& before, const std::vector<Condition>& now) {
  if (before.size() != now.size()) return true;
  const auto kind = [](const std::string& reason) {
    return reason == "NoReadyEndpoints" ? std::string("NotReady") : reason;
  };
  return std::ranges::any_of(now, [&](const Condition& condition) {
    const Condition* old = kube::find_condition(before, condition.type);
    return old == nullptr || old->status != condition.status ||
           kind(old->reason) != kind(condition.reason);
  });
}

bool only_loads_are_missing(const std::vector<ModelEndpoint>& endpoints) {
  bool one_is = false;
  for (const ModelEndpoint& endpoint : endpoints) {
    if (endpoint.ready) continue;
    if (endpoint.reason != to_string(EndpointReason::kLoading)) return false;
    one_is = true;
  }
  return one_is;
}

// When the first endpoint will have waited too long to be left without a Warning; `now` at the
// latest when one needs help already.
WallTime first_warning(const std::vector<ModelEndpoint>& endpoints, WallTime now) {
  WallTime first = WallTime::max();
  for (const ModelEndpoint& endpoint : endpoints) {
    if (endpoint.ready || endpoint.lora_fallback_covered) continue;
    const auto reason = lora::parse_endpoint_reason(endpoint.reason);
    if (!reason || !is_benign(*reason)) return now;
    first = std::min(first, endpoint.since.value_or(now) + kBenignFor);
  }
  return first == WallTime::max() ? now : first;
}

// Whether a stored endpoint shows what PartialEndpointFailure tells of. An older CRD keeps no
// reasons: then it is taken as told, as what lasts mostly was.
bool tells_failed_load(const ModelEndpoint& endpoint) {
  if (endpoint.ready || endpoint.lora_fallback_covered) return false;
  const auto reason = lora::parse_endpoint_reason(endpoint.reason);
  if (!reason) return true;
  switch (*reason) {
    case EndpointReason::kSourceNotFound:
    case EndpointReason::kSourceDenied:
    case EndpointReason::kSourceChanged:
    case EndpointReason::kSourceUnavailable:
    case EndpointReason::kInvalidAdapter:
    case EndpointReason::kRankTooHigh:
    case EndpointReason::kCapacityExceeded:
    case EndpointReason::kEngineDenied:
    case EndpointReason::kDigestMismatch:
    case EndpointReason::kSignatureInvalid:
    case EndpointReason::kFollowerFailed:
    case EndpointReason::kLoadFailed:
      return true;
    default:
      return false;
  }
}

// Tells events about endpoints; see Announced.
class Announcer {
 public:
  Announcer(const ModelWorld& world, const ModelPlan& plan, PlanTime now, ModelReport& report)
      : world_(world), plan_(plan), now_(now), report_(report) {}

  void announce() {
    if (world_.model->metadata.deleting()) return announce_deletion();
    announce_stall();
    announce_same_name();
    announce_shared_batch_slot();
    announce_condition(kinds::kFetchFailedCondition, report_.announced.fetch_failed);
    announce_condition(kinds::kContentDiffersCondition, report_.announced.content_differs);
    announce_degraded();
    announce_revision();
    const Condition& ready =
        *kube::find_condition(report_.status.conditions, kinds::kEndpointsReadyCondition);
    if (world_.placement && announce_placed(ready)) return;
    if (ready.status == ConditionStatus::kTrue) {
      announce_ready(ready);
    } else if (ready.reason == "EndpointDiscoveryFailed") {
      once("EndpointDiscoveryFailed", true, ready.message);
    } else if (ready.reason == "NoEndpoints") {
      announce_lasting("NoEndpointsFound", ready);
    } else if (!stalled(world_)) {
      announce_unready(ready);
    }
  }

 private:
  void say(std::string reason, bool warning, std::string message) {
    report_.events.push_back({warning, std::move(reason), std::move(message)});
  }

  void once(const std::string& reason, bool warning, const std::string& message) {
    Announced& announced = report_.announced;
    const std::int64_t generation = world_.model->metadata.generation;
    if (announced.endpoints == reason && announced.generation == generation) return;
    announced.endpoints = reason;
    announced.generation = generation;
    announced.message = message;
    announced.next_message.clear();
    say(reason, warning, message);
  }

  void announce_ready(const Condition& ready) {
    Announced& announced = report_.announced;
    announced.partial_failure = false;
    once("EndpointsReady", false, ready.message);
    if (announced.message == ready.message) {
      announced.next_message.clear();
      return;
    }
    if (announced.next_message != ready.message) {
      announced.next_message = ready.message;
      announced.next_since = now_.steady;
    }
    if (now_.steady < announced.next_since + kCountQuietFor) {
      report_.recheck_at = announced.next_since + kCountQuietFor;
      return;
    }
    announced.endpoints.clear();
    once("EndpointsReady", false, ready.message);
  }

  // Returns false if the events of an All model apply. There are thousands of OnDemand models, so
  // they have no event for becoming ready, nor for what concerns them all.
  bool announce_placed(const Condition& ready) {
    const bool on_demand = is_on_demand(*world_.model);
    if (world_.discovery_failure || world_.placement->groups.empty()) return on_demand;
    const auto placed = placed_condition(world_, plan_);
    if (!placed || (placed->is_ready && !on_demand)) return false;
    if (placed->is_ready) {
      report_.announced.endpoints.clear();
      report_.announced.partial_failure = false;
    }
    if (placed->scope == Scope::kModel) once("NotReady", true, ready.message);
    if (placed->scope == Scope::kBase && !on_demand) announce_lasting("NotReady", ready);
    return true;
  }

  void announce_lasting(const std::string& reason, const Condition& ready) {
    const Duration stood = now_.wall - ready.last_transition_time;
    if (report_.announced.endpoints.empty() && stood < kNoEndpointsQuietFor) {
      report_.recheck_at = now_.steady + (kNoEndpointsQuietFor - stood);
      return;
    }
    once(reason, true, ready.message);
  }

  void announce_stall() {
    const auto stall = stalled(world_);
    if (stall && !report_.announced.stalled) say(stall->reason, true, stall->message);
    report_.announced.stalled = stall.has_value();
  }

  // A Warning, named like the condition, when that appears.
  void announce_condition(std::string_view type, bool& is_announced) {
    const Condition* condition = kube::find_condition(report_.status.conditions, type);
    if (condition != nullptr && !is_announced) say(std::string(type), true, condition->message);
    is_announced = condition != nullptr;
  }

  // A model whose endpoints are not ready has the events of that.
  void announce_degraded() {
    const auto& conditions = report_.status.conditions;
    const Condition* degraded = kube::find_condition(conditions, kinds::kDegradedCondition);
    const std::string reason = degraded == nullptr ? "" : degraded->reason;
    if (std::exchange(report_.announced.degraded, reason) == reason || reason.empty()) return;
    if (kube::is_condition_true(conditions, kinds::kEndpointsReadyCondition))
      say(reason, true, degraded->message);
  }

  void announce_revision() {
    if (!world_.applied || !plan_.write_applied) return;
    const std::string& before = world_.applied->revision;
    const std::string& now = plan_.write_applied->revision;
    if (!before.empty() && !now.empty() && before != now)
      say("NewRevision", false, "Rolling out revision " + lora::worker_text(now));
  }

  void announce_same_name() {
    const auto& other = world_.same_name_elsewhere;
    if (other && !report_.announced.same_name) {
      say("NameOnAnotherBase", true,
          fmt::format("DynamoModel {} has the modelName \"{}\" on another base model: clients that "
                      "ask for it may get "
                      "either",
                      *other, world_.model->spec.model_name));
    }
    report_.announced.same_name = other.has_value();
  }

  void announce_shared_batch_slot() {
    if (world_.shares_batch_slot && !report_.announced.shared_batch_slot) {
      say("OneBatchSlot", true,
          fmt::format("Base model {} has several adapters, but its engine runs one per batch, so "
                      "their requests wait for each other: raise --max-loras (vLLM, default 1) or "
                      "--max-loras-per-batch (SGLang)",
                      world_.model->spec.base_model_name));
    }
    report_.announced.shared_batch_slot = world_.shares_batch_slot;
  }

  void announce_unready(const Condition& ready) {
    const std::string failed = first_failed(world_, plan_);
    if (!failed.empty()) {
      if (!report_.announced.partial_failure) {
        say("PartialEndpointFailure", true, "Some endpoints failed to load LoRA: " + failed);
      }
      report_.announced.partial_failure = true;
    }
    const WallTime due = first_warning(report_.status.endpoints, now_.wall);
    if (due > now_.wall) {
      report_.recheck_at = now_.steady + (due - now_.wall);
      return;
    }
    once("NotReady", true, ready.message);
  }

  void announce_deletion() {
    if (plan_.gave_up) {
      std::string pods;
      for (const Debt& debt : plan_.debts) pods += (pods.empty() ? "" : ", ") + debt.pod_name.str();
      if (pods.empty() && world_.placement) pods = unrevoked_text(world_);
      const auto& failure = world_.discovery_failure;
      say("LoRAUnloadFailed", true,
          failure ? fmt::format("Failed to unload LoRA: {}; last seen on: {}", failure->message,
                                pods.empty() ? "no pod" : pods)
                  : fmt::format("Failed to unload LoRA from some endpoints, which keep it until "
                                "they answer again: {}",
                                pods));
    } else if (plan_.finalizer == FinalizerChange::kRemove && !world_.owned_names.empty() &&
               !is_on_demand(*world_.model)) {
      // A placed model's last reconcile no longer sees the workers that it has left.
      say("LoRAUnloaded", false,
          world_.placement ? "Unloaded LoRA from every worker that kept it"
                           : fmt::format("Unloaded LoRA from {} endpoint(s)",
                                         world_.endpoints.size() - plan_.never_reached));
    }
  }

  const ModelWorld& world_;
  const ModelPlan& plan_;
  PlanTime now_;
  ModelReport& report_;
};

}  // namespace

bool is_benign(EndpointReason reason) {
  switch (reason) {
    case EndpointReason::kLoading:
    case EndpointReason::kReloading:
    case EndpointReason::kWorkerStarting:
    case EndpointReason::kPodNotReady:
      return true;
    default:
      return false;
  }
}

Announced Announced::from_status(const kinds::DynamoModel& model, WallTime now) {
  Announced announced;
  const auto& conditions = model.status.conditions;
  announced.stalled = kube::find_condition(conditions, kinds::kStalledCondition) != nullptr;
  announced.fetch_failed =
      kube::find_condition(conditions, kinds::kFetchFailedCondition) != nullptr;
  if (const Condition* degraded = kube::find_condition(conditions, kinds::kDegradedCondition))
    announced.degraded = degraded->reason;
  announced.content_differs =
      kube::find_condition(conditions, kinds::kContentDiffersCondition) != nullptr;
  const Condition* ready = kube::find_condition(conditions, kinds::kEndpointsReadyCondition);
  if (ready == nullptr) return announced;
  std::string told = "NotReady";
  if (ready->status == ConditionStatus::kTrue) {
    told = "EndpointsReady";
  } else if (ready->reason == "NoEndpoints") {
    told = "NoEndpointsFound";
  } else if (ready->reason == "EndpointDiscoveryFailed") {
    told = ready->reason;
  } else {
    const auto& endpoints = model.status.endpoints;
    announced.partial_failure = std::ranges::any_of(endpoints, tells_failed_load);
    if (first_warning(endpoints, now) > now) return announced;
  }
  announced.endpoints = told;
  announced.generation = ready->observed_generation;
  announced.message = ready->message;
  return announced;
}

ModelReport report_model(const ModelWorld& world, const ModelPlan& plan, PlanTime now,
                         const Announced& before) {
  ModelReport report;
  report.announced = before;
  report.status = make_status(world, plan, std::chrono::floor<std::chrono::seconds>(now.wall));
  const bool is_first = world.model->status.conditions.empty();
  report.just_began =
      is_first && !plan.awaits_witness && only_loads_are_missing(report.status.endpoints);
  report.urgent = plan.awaits_witness || plan.awaits_status || is_first ||
                  plan.handles_request ||
                  world.model->status.accepted != report.status.accepted ||
                  world.model->status.observed_generation != report.status.observed_generation ||
                  turned(world.model->status.conditions, report.status.conditions);
  const bool all_asked = std::ranges::all_of(world.endpoints, &EndpointView::asked);
  const bool loads = world.model->spec.model_type == kinds::ModelType::kLora;
  report.premature =
      loads && !all_asked && !world.model->status.conditions.empty() && !world.discovery_failure;
  if (loads && !world.discovery_failure && !world.model->metadata.deleting()) {
    report.recheck_at = awaits_agent(world, plan, now.steady);
    report.premature |= report.recheck_at || (world.placement && world.placement->is_provisional);
  }
  if (!report.premature) Announcer(world, plan, now, report).announce();
  if (world.model->spec.canary || world.model->status.canary)
    report_canary(*world.model, plan.canary, now.wall, report);
  // Events have the whole message, and so has an invalid spec, whose problems the user must read.
  const bool is_valid = world.problems.empty() && plan.canary.reason != kinds::reason::kInvalidSpec;
  if (is_on_demand(*world.model) && is_valid) fit_on_demand_status(report.status);
  return report;
}

}  // namespace dynamod::controllers::model
