// One endpoint's verdict, by the rules of the design's "Endpoints" and "How it decides" 1, 2 and 5.
#include "controllers/model/planning/judge.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "controllers/model/state/witness.h"
#include "controllers/model/planning/unload_plan.h"
#include "protocol/lora/discovery_slug.h"
#include "protocol/lora/lora_id.h"
#include "protocol/lora/source_uri.h"
#include "protocol/lora/worker_text.h"
#include "protocol/worker/prefix_cache.h"

namespace dynamod::controllers::model {

namespace {

using lora::EndpointReason;

// From the moment it is decided: another text for its start would be one more write of each model.
constexpr const char* kLoadingText = "the worker is loading the adapter";

// Between two loads that an agent has confirmed without then reporting their terms.
constexpr Duration kContradictionPause = std::chrono::seconds(30);

Verdict unready(EndpointReason reason, std::string message) {
  Verdict verdict;
  verdict.reason = reason;
  verdict.message = std::move(message);
  return verdict;
}

// While a roll is unfinished the last status is the only witness of what was loaded before we
// started.
bool status_says_wanted(const Wanted& wanted, const EndpointView& endpoint,
                        const kinds::DynamoModel& model) {
  // A status of an older generation may be from before a roll that was since taken back.
  if (model.status.observed_generation != model.metadata.generation) return false;
  const kinds::ModelEndpoint* seen = find_seen(model.status, endpoint);
  return seen != nullptr && seen->container_id == endpoint.container_id &&
         seen->source == lora::source_text(wanted.version.uri);
}

// Whether the agent reports the wanted revision and checks for its copy.
bool meets_terms(const Wanted& wanted, const EndpointView& endpoint, const AdapterView& adapter,
                 const kinds::DynamoModel& model) {
  const bool needs_revision = !wanted.applied.revision.empty() && endpoint.traits.reads_uids;
  if (!adapter.told) return wanted.applied.integrity.empty() && !needs_revision;
  // A copy that another model left was not read with this model's credentials.
  const bool has_secret = !wanted.version.secret().empty();
  return adapter.told->integrity == wanted.applied.integrity &&
         (!needs_revision || adapter.told->revision == wanted.applied.revision) &&
         (!has_secret || adapter.told->uid == model.metadata.uid);
}

bool asks_for(const Wanted& wanted, const CopyTerms& sent) {
  return same_terms(sent.source, wanted.version.terms) &&
         (wanted.applied.revision.empty() || sent.revision == wanted.applied.revision);
}

// The last failure, unless it was a load of another URI, or of the wanted one under terms or a
// revision that have changed.
const FailedOperation* last_failure(const Wanted& wanted, const AdapterView& adapter) {
  if (!adapter.failed) return nullptr;
  const Operation& operation = adapter.failed->operation;
  // It would pause a later attempt at the update for as long as its disruptive retry waits.
  if (adapter.failed->is_restored && operation.update != wanted.update) return nullptr;
  const Text& revision = operation.terms.revision;
  const bool is_outdated =
      operation.source == wanted.applied.source
          ? !asks_for(wanted, operation.terms) ||
                (!revision.empty() && revision != wanted.version.revision && !operation.amends)
          : operation.kind != Operation::Kind::kUnload && !adapter.unload_may_run;
  return is_outdated ? nullptr : &*adapter.failed;
}

// Whether the agent works on a load that is no longer wanted, and would cancel it for the next.
bool is_superseded(const Wanted& wanted, const EndpointView& endpoint, const Operation& running) {
  return endpoint.traits.supersedes && running.loads() && !running.amends && !running.falls_back &&
         (running.source != wanted.applied.source || !asks_for(wanted, running.terms));
}

Loaded what_is_loaded(const Wanted& wanted, const EndpointView& endpoint,
                      const kinds::DynamoModel& model) {
  const AdapterView& adapter = endpoint.adapter(wanted.name);
  if (!adapter.listed) return Loaded::kNo;
  if (!meets_terms(wanted, endpoint, adapter, model)) return Loaded::kOther;
  if (adapter.source)
    return *adapter.source == wanted.applied.source ? Loaded::kWanted : Loaded::kOther;
  if (adapter.owed || adapter.unload_may_run) return Loaded::kOther;
  if (!wanted.applied.from || status_says_wanted(wanted, endpoint, model)) return Loaded::kWanted;
  return Loaded::kOther;
}

// " 1.2 GB/s"; "" when it is not told.
std::string speed_text(std::uint64_t bytes_per_second) {
  constexpr std::pair<double, const char*> kUnits[] = {{1e9, "GB"}, {1e6, "MB"}, {1e3, "kB"}};
  const auto speed = static_cast<double>(bytes_per_second);
  for (const auto& [size, name] : kUnits) {
    if (speed >= 10 * size) return fmt::format(" {:.0f} {}/s", speed / size, name);
    if (speed >= size) return fmt::format(" {:.1f} {}/s", speed / size, name);
  }
  return "";
}

// "Loading 37 % 1.2 GB/s"
std::string progress_text(const worker::AdapterReport& told) {
  using worker::AdapterState;
  if (told.state == AdapterState::kFetching && told.bytes_total > 0) {
    const double part =
        static_cast<double>(told.bytes_done) / static_cast<double>(told.bytes_total);
    return fmt::format("Loading {} %{}", static_cast<int>(std::min(part, 1.0) * 100),
                       speed_text(told.bytes_per_second));
  }
  if (told.state == AdapterState::kFetching) return "Loading: the adapter is being fetched";
  if (told.state == AdapterState::kVerifying) return "Loading: the files are being verified";
  if (told.state != AdapterState::kWaiting) return "";
  return told.message.empty() ? "Loading: waits for its turn on the worker"
                              : "Loading: " + lora::worker_text(told.message);
}

Verdict judge_running(const AdapterView& adapter, Loaded loaded) {
  Verdict verdict;
  verdict.loaded = loaded;
  const Operation::Kind task = adapter.running->kind;
  // An unload that waits behind a load: the word stays Loading, which is what tells the next
  // process of it.
  switch (task == Operation::Kind::kUnload && adapter.load == PendingLoad::in_flight()
              ? Operation::Kind::kLoad
              : task) {
    case Operation::Kind::kLoad:
      verdict.reason = EndpointReason::kLoading;
      verdict.message =
          adapter.running->falls_back ? "the worker is loading the last good version" : kLoadingText;
      break;
    case Operation::Kind::kReload:
      verdict.reason = EndpointReason::kReloading;
      verdict.message = "the worker is unloading the previous source and loading the new one";
      break;
    case Operation::Kind::kUnload:
      verdict.reason = EndpointReason::kUnloading;
      verdict.message = "the worker is unloading an adapter of this name";
      break;
  }
  const std::string progress = adapter.told ? progress_text(*adapter.told) : "";
  if (!progress.empty() && verdict.reason != EndpointReason::kUnloading) verdict.message = progress;
  return verdict;
}

// Of an adapter that is served: what was found out about it.
std::string proof_text(const AdapterView& adapter, const kinds::DynamoModel& model) {
  if (!wants_proof(model)) return "";
  if (!adapter.told) return "not proven: only a worker with dynamod's agent can be asked";
  if (adapter.told->state != worker::AdapterState::kLoaded) return "";
  return adapter.told->message.empty() ? "not proven: it was loaded before proof was asked for"
                                       : lora::worker_text(adapter.told->message);
}

// What the agent's check of the files has noted, such as an option that the engine ignores.
std::string notes_text(const AdapterView& adapter) {
  if (!adapter.told || adapter.told->notes.empty()) return "";
  const std::vector<std::string>& notes = adapter.told->notes;
  const std::string more = notes.size() == 1 ? "" : fmt::format(" (and {} more)", notes.size() - 1);
  return "note: " + lora::worker_text(notes.front()) + more;
}

// A warning that holds until the worker restarts is kept from the status of an earlier process.
std::string served_text(const EndpointView& endpoint, const AdapterView& adapter,
                        const kinds::DynamoModel& model) {
  std::string warning = lora::worker_text(adapter.warning);
  const kinds::ModelEndpoint* seen = adapter.told ? nullptr : find_seen(model.status, endpoint);
  if (seen != nullptr && seen->container_id == endpoint.container_id && !seen->message.empty()) {
    std::string lasting = worker::unsupported_worker_warning();
    if (std::string_view(seen->message).contains(lasting)) warning = std::move(lasting);
  }
  std::string text = proof_text(adapter, model);
  for (const std::string& part : {warning, notes_text(adapter)})
    text += (text.empty() || part.empty() ? "" : "; ") + part;
  return text;
}

Verdict judge_listed(const Wanted& wanted, Loaded loaded, const EndpointView& endpoint,
                     const kinds::DynamoModel& model) {
  const AdapterView& adapter = endpoint.adapter(wanted.name);
  Verdict verdict;
  verdict.loaded = loaded;
  if (loaded == Loaded::kWanted) {
    verdict.ready = endpoint.pod_ready;
    verdict.reason = verdict.ready ? EndpointReason::kLoaded : EndpointReason::kPodNotReady;
    verdict.message = verdict.ready
                          ? served_text(endpoint, adapter, model)
                          : "the adapter is loaded, the pod is not ready: " + endpoint.pod_message;
    return verdict;
  }
  verdict.step = Operation::Kind::kReload;
  verdict.reason = EndpointReason::kReloading;
  verdict.message = "waits for its turn to load the new source; another one is still served";
  if (const FailedOperation* failed = last_failure(wanted, adapter)) {
    verdict.reason = failed->failure.reason;
    verdict.message = failed->failure.message;
    verdict.not_before = failed->retry_at;
  } else if (adapter.source == wanted.applied.source && adapter.amended &&
             asks_for(wanted, *adapter.amended)) {
    verdict.reason = EndpointReason::kLoadFailed;
    verdict.message = "the agent confirmed the load, but reports another revision or other checks";
    verdict.failure = Failure{verdict.reason, verdict.message};
    verdict.not_before = adapter.called_at + kContradictionPause;
  } else if (adapter.unload_may_run) {
    verdict.message =
        "an unload that was sent got no answer and may still happen; it is sent again";
  }
  return verdict;
}

Verdict judge_without_agent(const Wanted& wanted, const EndpointView& endpoint) {
  Verdict verdict = unready(
      EndpointReason::kAgentRequired,
      endpoint.traits.reads_uids
          ? "this source needs a newer dynamod agent: upgrade the agent in this pod"
          : "this source needs the dynamod agent, because Dynamo's own workers support no "
            "secretRef, digest, signature, interval, oci://, gs:// or az://: add it to this pod, or "
            "upgrade it");
  if (endpoint.adapter(wanted.name).listed) {
    verdict.loaded = Loaded::kOther;
    verdict.message += "; the copy that was loaded earlier is still served, unchecked";
  }
  return verdict;
}

// A former name of the model that Dynamo's discovery takes for the wanted one, while it is there or
// may yet come: both have one entry there, which goes with the first that is unloaded.
std::optional<std::string> former_twin(const Wanted& wanted, const EndpointView& endpoint) {
  for (const std::string& name : wanted.applied.names) {
    const bool is_twin =
        name != wanted.name && (lora::discovery_slug(name) == lora::discovery_slug(wanted.name) ||
                                lora::lora_id(name) == lora::lora_id(wanted.name));
    if (is_twin && !surely_absent(name, endpoint)) return name;
  }
  return std::nullopt;
}

}  // namespace

Verdict judge_endpoint(const Wanted& wanted, const EndpointView& endpoint,
                       const kinds::DynamoModel& model) {
  const bool is_denied =
      endpoint.contact && endpoint.contact->reason == EndpointReason::kEngineDenied;
  if (!endpoint.callable && !is_denied)
    return unready(EndpointReason::kPodNotReady, endpoint.pod_message);
  if (endpoint.contact) return unready(endpoint.contact->reason, endpoint.contact->message);
  if (!endpoint.listed_once)
    return unready(EndpointReason::kWorkerStarting, "waiting for the worker's first answer");
  if (wanted.version.needs_agent && !endpoint.traits.enforces_terms)
    return judge_without_agent(wanted, endpoint);

  if (endpoint.blocking_debt) {
    return unready(EndpointReason::kNameConflict,
                   "waits until " + *endpoint.blocking_debt +
                       ", left by a deleted model, is unloaded: Dynamo takes both for one name");
  }
  if (const auto twin = former_twin(wanted, endpoint)) {
    return unready(
        EndpointReason::kReloading,
        "waits until " + *twin + ", its former name, is unloaded: Dynamo takes both for one name");
  }
  if (endpoint.id_collision) {
    return unready(EndpointReason::kNameConflict,
                   "the worker holds " + lora::worker_text(*endpoint.id_collision) +
                       ", which has the same lora_id and would answer in its place: choose another "
                       "modelName, or unload that adapter");
  }
  const AdapterView& adapter = endpoint.adapter(wanted.name);
  const Loaded loaded = what_is_loaded(wanted, endpoint, model);
  // An unload that waits for the requests that use the adapter is no failure of the new source.
  const FailedOperation* failed = last_failure(wanted, adapter);
  const bool has_failed = failed != nullptr && failed->operation.source == wanted.applied.source;
  const bool failed_now = has_failed && failed->failure.reason != EndpointReason::kUnreachable &&
                          !adapter.unload_may_run;
  Verdict verdict;
  if (adapter.running && !(adapter.running->amends && loaded == Loaded::kWanted)) {
    verdict = judge_running(adapter, loaded);
    // It is queued here, behind the loads that the agent holds.
    if (endpoint.traits.is_paused && !adapter.told && adapter.running->loads())
      verdict.message = "Loading: waits for the worker, whose engine is paused or asleep";
    if (is_superseded(wanted, endpoint, *adapter.running)) verdict.step = Operation::Kind::kLoad;
  } else if (loaded != Loaded::kNo) {
    verdict = judge_listed(wanted, loaded, endpoint, model);
  } else if (has_failed) {
    verdict = unready(adapter.failed->failure.reason, adapter.failed->failure.message);
    verdict.step = Operation::Kind::kLoad;
    verdict.not_before = adapter.failed->retry_at;
  } else {
    verdict = unready(EndpointReason::kLoading, kLoadingText);
    verdict.step = Operation::Kind::kLoad;
  }
  if (failed_now && loaded != Loaded::kWanted) verdict.failure = adapter.failed->failure;
  return verdict;
}

Verdict judge_tracked(const EndpointView& endpoint) {
  if (!endpoint.pod_ready) return unready(EndpointReason::kPodNotReady, endpoint.pod_message);
  Verdict verdict;
  verdict.ready = true;
  verdict.reason = EndpointReason::kLoaded;
  verdict.message = "the pod is ready; nothing is loaded for this type of model";
  return verdict;
}

bool wants_proof(const kinds::DynamoModel& model) {
  const auto choice = model.metadata.annotations.find(kProbeAnnotation);
  return choice != model.metadata.annotations.end() && choice->second == "true";
}

const AdapterView& EndpointView::adapter(const std::string& name) const {
  static const AdapterView kUnknown;
  const auto place = adapters.find(name);
  return place == adapters.end() ? kUnknown : place->second;
}

}  // namespace dynamod::controllers::model
