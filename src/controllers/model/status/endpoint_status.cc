// Derives each endpoint's reason and message from the state and the blocker in its plan.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/size.h"
#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/state/witness.h"
#include "controllers/model/status/status_parts.h"
#include "protocol/lora/load_failure.h"
#include "protocol/lora/source_uri.h"
#include "protocol/lora/worker_text.h"
#include "protocol/worker/prefix_cache.h"

namespace dynamod::controllers::model {

namespace {

using enum lora::EndpointReason;
using Explanation = Failure;  // a reason and a message

constexpr const char* kLoadingText = "the worker is loading the adapter";
constexpr const char* kFallbackText = "the worker is loading the last good version";
constexpr const char* kContradictionText =
    "the agent confirmed the load, but reports another revision or other checks";

// Returns a text such as "Loading 37 % 1.2 GB/s", or "" if the agent reports no progress.
std::string progress_text(const worker::AdapterReport& told) {
  using worker::AdapterState;
  if (told.state == AdapterState::kFetching && told.bytes_total > 0) {
    const double part =
        static_cast<double>(told.bytes_done) / static_cast<double>(told.bytes_total);
    const std::uint64_t speed = told.bytes_per_second;
    return fmt::format("Loading {} %{}", static_cast<int>(std::min(part, 1.0) * 100),
                       speed == 0 ? "" : " " + size_text(speed) + "/s");
  }
  if (told.state == AdapterState::kFetching) return "Loading: the adapter is being fetched";
  if (told.state == AdapterState::kVerifying) return "Loading: the files are being verified";
  if (told.state != AdapterState::kWaiting) return "";
  return told.message.empty() ? "Loading: waits for its turn on the worker"
                              : "Loading: " + lora::worker_text(told.message);
}

Explanation explain_operation(const CopyPlan& copy) {
  const AdapterView& adapter = copy.adapter;
  Explanation text{kLoading, adapter.running->falls_back ? kFallbackText : kLoadingText};
  // An unload that waits behind a load stays Loading, which tells the next process of that load.
  if (!adapter.running->loads() && adapter.load != PendingLoad::in_flight())
    return {kUnloading, "the worker is unloading an adapter of this name"};
  if (adapter.runs(Operation::Kind::kReload))
    text = {kReloading, "the worker is unloading the previous source and loading the new one"};
  if (adapter.told) {
    if (std::string progress = progress_text(*adapter.told); !progress.empty())
      text.message = std::move(progress);
  } else if (copy.worker.traits.is_paused && adapter.running->loads()) {
    text.message = "Loading: waits for the worker, whose engine is paused or asleep";
  }
  return text;
}

// Returns a loaded copy's message: its probe's result, the worker's warning, and notes on its
// files.
std::string served_text(const ModelWorld& world, const CopyPlan& copy,
                        const kinds::ModelEndpoint* seen) {
  const auto& told = copy.adapter.told;
  std::string text;
  const auto add = [&](const std::string& part) {
    text += (text.empty() || part.empty() ? "" : "; ") + part;
  };
  if (world.wants_proof() && !told) {
    add("not proven: only a worker with dynamod's agent can be asked");
  } else if (world.wants_proof() && told->state == worker::AdapterState::kLoaded) {
    add(told->message.empty() ? "not proven: it was loaded before proof was asked for"
                              : lora::worker_text(told->message));
  }
  // A warning that holds until the worker restarts is kept from the status of an earlier process.
  const bool keeps_warning = !told && seen != nullptr && !seen->message.empty() &&
                             seen->container_id == copy.worker.container_id &&
                             seen->message.view().contains(worker::unsupported_worker_warning());
  add(keeps_warning ? worker::unsupported_worker_warning()
                    : lora::worker_text(copy.adapter.warning));
  if (!told || told->notes.empty()) return text;
  add("note: " + lora::worker_text(told->notes.front()));
  return told->notes.size() == 1 ? text
                                 : fmt::format("{} (and {} more)", text, told->notes.size() - 1);
}

Explanation explain_missing_agent(const CopyPlan& copy) {
  std::string text =
      "this source needs the dynamod agent, because Dynamo's own workers support no secretRef, "
      "digest, signature, interval, or source in OCI, GCS or Azure: add it to this pod";
  if (copy.adapter.listed) text += "; the copy that was loaded earlier is still served, unchecked";
  return {kAgentRequired, std::move(text)};
}

Explanation explain_state(const ModelWorld& world, const EndpointPlan& one,
                          const kinds::ModelEndpoint* seen) {
  if (one.needs_load() && one.failure != nullptr && one.state != CopyState::kSuperseded)
    return *one.failure;
  if (one.last_failed != nullptr) return one.last_failed->failure;
  switch (one.state) {
    case CopyState::kUnexamined:
      return {kLoadFailed, "nothing is done here: see the conditions of the model"};
    case CopyState::kPodNotReady:
      return {kPodNotReady, one.worker.pod_message};
    case CopyState::kNoContact:
      return *one.worker.contact;
    case CopyState::kNotListedYet:
      return {kWorkerStarting, "waiting for the worker's first answer"};
    case CopyState::kAgentRequired:
      return explain_missing_agent(one);
    case CopyState::kLeftoverCollision:
      return {kNameConflict,
              "waits until " + *one.view.blocking_debt +
                  ", left by a deleted model, is unloaded: Dynamo takes both for one name"};
    case CopyState::kFormerNameCollision:
      return {kReloading, "waits until " + *colliding_former_name(world, one.view, one.name) +
                              ", its former name, is unloaded: Dynamo takes both for one name"};
    case CopyState::kIdCollision:
      return {kNameConflict,
              "the worker holds " + lora::worker_text(*one.view.id_collision) +
                  ", which has the same lora_id and would answer in its place: choose another "
                  "modelName, or unload that adapter"};
    case CopyState::kBusy:
    case CopyState::kSuperseded:
      return explain_operation(one);
    case CopyState::kMissing:
      return {kLoading, kLoadingText};
    case CopyState::kOutdated:
      return {kReloading,
              one.adapter.unload_may_run
                  ? "an unload that was sent got no answer and may still happen; it is sent again"
                  : "waits for its turn to load the new source; another one is still served"};
    case CopyState::kContradicted:
      return {kLoadFailed, kContradictionText};
    case CopyState::kOtherTerms:
    case CopyState::kCurrent:
      break;
  }
  if (one.worker.pod_ready) return {kLoaded, served_text(world, one, seen)};
  return {kPodNotReady, "the adapter is loaded, the pod is not ready: " + one.worker.pod_message};
}

// Most waits are short, and leave the text of the copy's state as it is.
Explanation explain_blocker(const ModelWorld& world, const Goal& goal, const EndpointPlan& one,
                            Explanation text) {
  const std::optional<Failure>& unresolved = awaited_resolution(world, goal.versions).failure;
  switch (one.blocker) {
    case Blocker::kHalted:
      return world.source.denial
                 ? Explanation{kSourceDenied,
                               "the source policy forbids the load: see the condition Stalled",
                               {},
                               lora::Cause::kRule}
                 : Explanation{kSuspended, "the load waits until spec.suspend is removed"};
    case Blocker::kUnresolved:
      if (!unresolved || is_on_demand(*world.model))
        return {text.reason, "waits until the source is resolved"};
      return *unresolved;
    case Blocker::kHandover:
    case Blocker::kHandoverStatus:
      if (one.desired == Desired::kNothing && one.loaded == Loaded::kOther)
        text.message = "serves the old source until its replacement is loaded";
      break;
    case Blocker::kNone:
    case Blocker::kStatusWrite:
    case Blocker::kBackoff:
    case Blocker::kRollout:
    case Blocker::kFirstCopy:
      break;
  }
  return text;
}

// Returns what keeps the unload from completing, or `text` if nothing does.
Explanation explain_unload(const CopyPlan& copy, Explanation text) {
  const AdapterView& adapter = copy.adapter;
  if (copy.worker.contact) return *copy.worker.contact;
  if (adapter.failed && !adapter.failed->operation.loads()) return adapter.failed->failure;
  // The reason Loading tells a restarted operator that a load may still be running.
  if (adapter.load.may_run() && (!adapter.load.deadline() || !adapter.listed))
    return {kLoading, "a load that was sent may still be running there"};
  return text;
}

Explanation explain(const ModelWorld& world, const ModelPlan& plan, const EndpointPlan& one,
                    const kinds::ModelEndpoint* seen) {
  if (plan.goal.mode == Mode::kTracked) {
    if (!one.worker.pod_ready) return {kPodNotReady, one.worker.pod_message};
    return {kLoaded, "the pod is ready; nothing is loaded for this type of model"};
  }
  if (plan.goal.mode == Mode::kConflict)
    return {one.worker.callable ? kNameConflict : kPodNotReady,
            "the name belongs to another object"};
  if (plan.goal.mode == Mode::kDeleting) {
    Explanation text{kUnloading, "the model is being deleted"};
    if (world.owns(one.name)) text = explain_unload(one, text);
    for (const CopyPlan& copy : one.former) text = explain_unload(copy, text);
    return text;
  }
  if (one.is_leaving() || plan.goal.mode == Mode::kParked)
    return explain_unload(one, {kUnloading, "the copy is no longer needed here"});

  Explanation text = explain_state(world, one, seen);
  // A gateway takes a failure on every endpoint to mean that no copy will come, and ends the
  // requests that wait for one.
  if (one.desired == Desired::kLastGood && !one.adapter.failed_fallback &&
      (one.blocker == Blocker::kNone || one.blocker == Blocker::kStatusWrite))
    text = {kLoading, kFallbackText};
  if (one.covered_by != nullptr) {
    text = {kCoveredByPeer, "has no LoRA handlers; " + one.covered_by->pod_name.str() +
                                " of its group serves the adapter"};
  }
  if (plan.goal.handles_request && !plan.goal.versions.is_unresolved() &&
      (one.last_failed != nullptr || one.state == CopyState::kContradicted)) {
    text = {one.loaded == Loaded::kNo ? kLoading : kReloading,
            "the load is tried again, as requested"};
  }
  if (world.history.last_good && one.has_failed() && one.state == CopyState::kOutdated &&
      retry_is_disruptive(one.adapter))
    text.message += "; the last good version is served";
  if (one.needs_load() || one.desired == Desired::kNothing)
    text = explain_blocker(world, plan.goal, one, std::move(text));
  if (const FailedOperation* failed = one.failed_fallback)
    text.message +=
        fmt::format("; the last good version failed too: {}", to_string(failed->failure.reason));
  return text;
}

// Returns the source to show for a copy. If it is neither the wanted nor the last good version, the
// stored text for this container is kept, unless that would wrongly name the wanted source.
Text source_text(const ModelWorld& world, const EndpointPlan& one, const Text& wanted,
                 const kinds::ModelEndpoint* seen) {
  if (one.loaded == Loaded::kWanted) return wanted;
  const auto& good = world.history.last_good;
  if (good && one.adapter.source == good->source && good->uri != world.model->spec.source->uri)
    return lora::source_text(good->uri);
  const bool is_same = seen != nullptr && seen->container_id == one.worker.container_id;
  return is_same && seen->source != wanted ? seen->source : Text();
}

kinds::ModelEndpoint report_endpoint(const ModelWorld& world, const ModelPlan& plan,
                                     const EndpointPlan& one, const Text& source, WallTime now) {
  const kinds::ModelEndpoint* seen = find_seen(world.status(), one.worker);
  Explanation text = explain(world, plan, one, seen);
  if (one.worker.has_failing_container && !lora::is_load_failure(to_string(text.reason)))
    text.cause = lora::Cause::kContainerFails;
  kinds::ModelEndpoint endpoint{
      .address = one.worker.origin,
      .pod_name = one.worker.pod_name,
      .ready = plan.goal.mode == Mode::kTracked ? one.worker.pod_ready : one.is_ready(),
      .lora_fallback_covered = one.is_covered(),
      .pod_uid = one.worker.pod_uid,
      .container_id = one.worker.container_id};
  // Unchanged texts are shared with the stored status, which saves allocations and comparisons.
  const bool has_same_reason = seen != nullptr && seen->reason == to_string(text.reason);
  endpoint.reason = has_same_reason ? seen->reason : Text(to_string(text.reason));
  endpoint.message =
      seen != nullptr && seen->message == text.message ? seen->message : Text(text.message);
  if (text.cause != lora::Cause::kUnknown) endpoint.cause = Text(lora::word_of(text.cause));
  endpoint.since =
      has_same_reason && seen->ready == endpoint.ready ? seen->since.value_or(now) : now;
  if (one.remaining() == Loaded::kNo) return endpoint;
  endpoint.source = source_text(world, one, source, seen);
  if (const auto& told = one.adapter.told) {
    endpoint.digest = told->digest;
    endpoint.revision = told->revision;
  }
  return endpoint;
}

}  // namespace

void put_endpoints(const ModelWorld& world, const ModelPlan& plan, WallTime now,
                   kinds::DynamoModelStatus& status) {
  const auto& source = world.model->spec.source;
  const Text wanted = source ? lora::source_text(source->uri) : "";
  status.endpoints.reserve(plan.endpoints.size());
  for (const EndpointPlan& one : plan.endpoints) {
    const bool is_shown = plan.goal.mode == Mode::kDeleting
                              ? std::ranges::binary_search(plan.deletion.debts, one.worker.pod_name,
                                                           {}, &Debt::pod_name)
                              : one.view.is_endpoint;
    if (!is_shown) continue;
    status.endpoints.push_back(report_endpoint(world, plan, one, wanted, now));
    const bool serves_former_name = one.remaining() == Loaded::kNo && plan.accepted &&
                                    one.worker.pod_ready && plan.accepted->model_name != one.name &&
                                    one.view.adapter(plan.accepted->model_name).listed;
    if (one.remaining() == Loaded::kOther || serves_former_name) ++status.outdated_endpoints;
  }
}

std::optional<Failure> failure_of(const EndpointPlan& endpoint) {
  if (!endpoint.has_failed() || endpoint.is_leaving() || endpoint.blocker == Blocker::kHalted)
    return std::nullopt;
  Failure failure =
      endpoint.failure != nullptr ? *endpoint.failure : Failure{kLoadFailed, kContradictionText};
  failure.pod = endpoint.worker.pod_name;
  return failure;
}

std::string message_with_pod(const Failure& failure) {
  return failure.pod.empty() ? failure.message : failure.pod.str() + ": " + failure.message;
}

}  // namespace dynamod::controllers::model
