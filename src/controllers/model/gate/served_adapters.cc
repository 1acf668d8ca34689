#include "controllers/model/gate/served_adapters.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "base/text/number.h"
#include "kinds/group_pod.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kinds/worker/dynamo_pod.h"
#include "kinds/worker/next_to_stop.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/placement/version.h"

namespace dynamod::controllers::model {
namespace {

using Cause = kinds::MissingCopy::Cause;

constexpr Duration kDiscoveryTime = std::chrono::seconds(3);
constexpr Duration kPlacingTime = std::chrono::seconds(10);
constexpr Duration kMemoryLifetime = std::chrono::minutes(1);

kinds::MissingCopy explain(const Failure& failure) {
  const kinds::ReasonTraits& traits = kinds::find_reason(to_string(failure.reason));
  Cause cause = traits.is_failure() ? Cause::kWorker : Cause::kLoading;
  if (traits.link == kinds::Link::kSource) cause = Cause::kSource;
  return {cause, fmt::format("{}{}{}", to_string(failure.reason),
                             failure.message.empty() ? "" : ": ", failure.message)};
}

// Returns 0 if the pod does not state its limit.
std::int32_t rank_limit(const kube::PodSpec& spec) {
  for (const auto* containers : {&spec.containers, &spec.init_containers}) {
    for (const kube::Container& container : *containers) {
      const auto word = engines::read_flag(kinds::container_fields(container), {"--max-lora-rank"});
      if (word && word->is_known) return parse_number<std::int32_t>(word->text).value_or(0);
    }
  }
  return 0;
}

// Models with the same value are read with the same credentials and mounts, which are the worker's.
// It is empty for a model with a Secret of its own.
std::string access_of(const kinds::DynamoModel& model) {
  const auto& source = model.spec.source;
  return !source || source->secret_ref ? "" : source->uri.substr(0, source->uri.find(':'));
}

}  // namespace

struct ServedAdapters::Worker {
  const kube::Pod& pod;
  WorkerContact contact;
  std::int32_t rank_max = 0;
};

struct ServedAdapters::Finding {
  const kinds::DynamoModel& model;
  kinds::ServedAdapter adapter;
  // A stock worker reports no progress, so only time can tell that such a download hangs.
  std::set<std::string> loading_unseen = {};
};

bool gets_no_loads(const kinds::DynamoModel& model) {
  const kube::Condition* stalled =
      kube::find_condition(model.status.conditions, kinds::kStalledCondition);
  return model.spec.suspend || model.metadata.deleting() ||
         (stalled != nullptr && stalled->reason == lora::Reason::kSourceDenied);
}

kinds::MissingCopy explain_missing_copy(const kinds::DynamoModelStatus& status,
                                        std::string_view pod_name, const WorkerContact& worker,
                                        const AdapterView& adapter) {
  if (worker.contact) return explain(*worker.contact);
  if (const auto* stalled = kube::find_condition(status.conditions, kinds::kStalledCondition))
    return {Cause::kSource, fmt::format("{}: {}", stalled->reason, stalled->message)};
  // After a failed update of the model, the worker is to load the last good version.
  if (adapter.failed_fallback) return explain(adapter.failed_fallback->failure);
  if (adapter.failed && !(adapter.running && adapter.running->falls_back))
    return explain(adapter.failed->failure);
  if (adapter.running) return {};
  // Only the status says why no load is sent, such as to a worker without the agent.
  for (const kinds::ModelEndpoint& endpoint : status.endpoints) {
    const auto reason = lora::parse_endpoint_reason(endpoint.reason);
    if (endpoint.pod_name == pod_name && reason && kinds::find_reason(endpoint.reason).is_failure())
      return explain({*reason, std::string(endpoint.message)});
  }
  return {};
}

std::optional<kinds::AdapterFacts> ServedAdapters::find(const kinds::Pods& workers) {
  std::map<std::string, std::vector<Worker>> bases;
  for (const auto& pod : workers) {
    const std::string base = base_key(pod->metadata);
    if (services_.caches.models.count(kAdaptersByBase, base) == 0) continue;
    std::vector<Worker>& members = bases[base];
    if (kube::terminating(*pod) || !kube::containers_ready(*pod) || pod->status.pod_ip.empty() ||
        kinds::is_group_follower(*pod))
      continue;
    const WorkerContact contact = services_.pool.contact_of(pod->metadata.uid);
    if (!contact.contact && !contact.listed_once) return std::nullopt;
    members.push_back({*pod, contact, rank_limit(pod->spec)});
  }
  const SteadyTime now = services_.clock.now();
  std::erase_if(graphs_,
                [&](const auto& entry) { return entry.second.asked_at + kMemoryLifetime < now; });
  kinds::AdapterFacts facts{.has_models = !bases.empty()};
  for (const auto& [base, members] : bases) {
    const std::vector<ModelPtr> models = services_.caches.models.by_index(kAdaptersByBase, base);
    std::vector<Finding> findings;
    for (const ModelPtr& model : models) {
      if (gets_no_loads(*model)) continue;
      Finding finding = inspect(*model, members);
      if (!finding.adapter.holders.empty()) findings.push_back(std::move(finding));
    }
    const std::string_view graph = workers.front()->metadata.label(kinds::kGraphDeploymentLabel);
    GraphMemory& memory = graphs_[fmt::format("{}/{}", base, graph)];
    const std::set<std::string> marked_before = std::exchange(memory.marked_pods, {});
    for (const Worker& worker : members) {
      if (!kinds::is_next_to_stop(worker.pod)) continue;
      memory.marked_pods.insert(worker.pod.metadata.name);
      if (!marked_before.contains(worker.pod.metadata.name)) memory.marked_at = now;
    }
    facts.is_placing |= now < memory.marked_at + kPlacingTime;
    add_findings(std::move(findings), memory, facts);
  }
  std::ranges::sort(facts.adapters, {}, &kinds::ServedAdapter::name);
  return facts;
}

ServedAdapters::Finding ServedAdapters::inspect(const kinds::DynamoModel& model,
                                                std::span<const Worker> workers) {
  // During a rename, clients use the accepted name.
  const auto& accepted = model.status.accepted;
  const std::string& name = accepted ? accepted->model_name : model.spec.model_name;
  Finding finding{model, {name, model.metadata.name, model.spec.base_model_name}};
  if (is_placed(model) && model.spec.placement->kept_copies() == 0) {
    if (kinds::is_served_on_demand(model.spec, accepted)) rule_out(workers, finding);
    return finding;
  }
  kinds::ServedAdapter& adapter = finding.adapter;
  adapter.is_placed = is_placed(model);
  for (const auto& [pod, contact, rank_max] : workers) {
    EndpointView endpoint;
    if (const WorkerQueue* queue = services_.pool.find(pod.metadata.uid))
      queue->show(endpoint, {name, model.spec.model_name}, services_.clock.now());
    if (services_.pool.holds(pod.metadata.uid, model)) {
      adapter.holders.insert(pod.metadata.name);
      const auto& report = endpoint.adapter(name).told;
      const bool is_versioned = contact.traits.holds_versions && report;
      if (contact.is_dynamo)
        adapter.frontend_names[pod.metadata.name] =
            is_versioned ? placement::versioned_name(name, report->digest) : name;
    } else if (!adapter.is_placed || contact.lacks_lora() ||
               services_.placer.is_assigned(model, pod.metadata.uid)) {
      const AdapterView& copy = endpoint.adapter(model.spec.model_name);
      adapter.missing[pod.metadata.name] = 
          explain_missing_copy(model.status, pod.metadata.name, contact, copy);
      if (copy.running && !contact.traits.reads_uids)
        finding.loading_unseen.insert(pod.metadata.name);
    }
  }
  if (adapter.is_placed && adapter.frontend_names.empty() && !adapter.holders.empty() &&
      is_held_by_other_graph(model, workers.front().pod))
    adapter.holders.clear();
  return finding;
}

// Plain engines of another graph can take a placed copy, and they serve the same clients.
bool ServedAdapters::is_held_by_other_graph(const kinds::DynamoModel& model,
                                            const kube::Pod& own) const {
  const std::string_view graph = own.metadata.label(kinds::kGraphDeploymentLabel);
  return std::ranges::any_of(
      services_.caches.pods.by_index(kByBase, base_key(model)), [&](const PodPtr& other) {
        return other->metadata.label(kinds::kGraphDeploymentLabel) != graph &&
               kube::is_ready(*other) && !kube::terminating(*other) &&
               !kinds::is_next_to_stop(*other) && services_.pool.holds(other->metadata.uid, model);
      });
}

// Loading thousands of models to try them would take too long. So this uses the pods' settings, and
// the loads that requests have caused.
void ServedAdapters::rule_out(std::span<const Worker> workers, Finding& finding) const {
  const auto& summary = finding.model.status.adapter;
  const std::int32_t rank = summary ? summary->rank : 0;
  const std::vector<DemandReport> reports = services_.pool.demand_of(finding.model.metadata.uid);
  const bool is_loaded = std::ranges::any_of(reports, [](const auto& one) { return !one.failure; });
  kinds::ServedAdapter& adapter = finding.adapter;
  for (const auto& [pod, contact, rank_max] : workers) {
    kinds::MissingCopy copy;
    if (contact.lacks_lora()) copy = explain(*contact.contact);
    if (rank_max != 0 && rank > rank_max) {
      copy = explain({lora::Reason::kRankTooHigh,
                      fmt::format("its rank is {}, and --max-lora-rank is {}", rank, rank_max)});
    }
    for (const DemandReport& report : reports) {
      if (is_loaded && report.failure && report.pod_uid == pod.metadata.uid &&
          report.revision == finding.model.status.accepted->revision &&
          kinds::find_reason(to_string(*report.failure)).outlook == kinds::Outlook::kNeedsChange &&
          copy.cause != Cause::kWorker)
        copy = explain({*report.failure, ""});
    }
    if (copy.cause == Cause::kWorker) adapter.missing[pod.metadata.name] = std::move(copy);
  }
  if (adapter.missing.empty()) return;
  for (const Worker& worker : workers) {
    if (worker.contact.traits.loads_on_demand && !adapter.missing.contains(worker.pod.metadata.name))
      adapter.holders.insert(worker.pod.metadata.name);
  }
}

void ServedAdapters::add_findings(std::vector<Finding> findings, GraphMemory& memory,
                                  kinds::AdapterFacts& facts) const {
  const SteadyTime now = services_.clock.now();
  memory.asked_at = now;
  auto before = std::exchange(memory.models_by_uid, {});
  const auto is_stuck = [](const Finding& finding, const auto& entry) {
    return entry.second.cause == Cause::kSource || finding.loading_unseen.contains(entry.first);
  };
  // If a pod can read none of several sources of one kind, it lacks credentials or a mount, or the
  // store is down. That is no model's own fault, and going on would lose them all.
  struct Reads {
    std::size_t done = 0;
    std::size_t stuck = 0;
  };

  std::map<std::pair<std::string, std::string>, Reads> reads;  // The key is a pod and its access.
  SteadyTime progress_at = SteadyTime::min();
  for (const Finding& finding : findings) {
    const std::string access = access_of(finding.model);
    for (const std::string& pod : finding.adapter.holders) ++reads[{pod, access}].done;
    for (const auto& entry : finding.adapter.missing)
      reads[{entry.first, access}].stuck += is_stuck(finding, entry) && !access.empty() ? 1 : 0;
    const std::string& uid = finding.model.metadata.uid;
    ModelMemory& known = memory.models_by_uid[uid] = before[uid];
    const std::size_t holders = finding.adapter.holders.size();
    if (std::exchange(known.holders, holders) < holders && before[uid].holders != 0)
      known.gained_holder_at = now;
    progress_at = std::max(progress_at, known.gained_holder_at);
  }
  for (Finding& finding : findings) {
    ModelMemory& known = memory.models_by_uid[finding.model.metadata.uid];
    bool fails = false;
    bool hangs = false;
    bool is_workers_fault = false;
    for (auto& entry : finding.adapter.missing) {
      const Reads& alike = reads[{entry.first, access_of(finding.model)}];
      const bool is_own = alike.done > 0 || alike.stuck < 2;
      Cause& cause = entry.second.cause;
      if (!is_own && cause == Cause::kSource) cause = Cause::kWorker;
      fails |= cause == Cause::kSource;
      hangs |= is_own && is_stuck(finding, entry);
      is_workers_fault |= cause == Cause::kWorker;
    }
    known.stuck_since = hangs ? std::optional(known.stuck_since.value_or(now)) : std::nullopt;
    if (hangs && !is_workers_fault &&
        now >= std::max(*known.stuck_since, fails ? SteadyTime::min() : progress_at) + kSourceLimit)
      continue;
    finding.adapter.has_new_holder =
        !finding.adapter.frontend_names.empty() && now < known.gained_holder_at + kDiscoveryTime;
    facts.adapters.push_back(std::move(finding.adapter));
  }
}

}  // namespace dynamod::controllers::model
