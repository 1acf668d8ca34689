#include "controllers/model/gate/served_adapters.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "kinds/group_pod.h"
#include "kinds/model/proposal.h"
#include "kinds/model/reasons.h"
#include "kinds/model/serving.h"
#include "kinds/worker/dynamo_pod.h"
#include "kinds/worker/next_to_stop.h"
#include "kinds/worker/pod_reading.h"
#include "protocol/placement/version.h"
#include "protocol/weights/pod_contract.h"

namespace dynamod::controllers::model {
namespace {

using Cause = kinds::MissingCopy::Cause;

constexpr Duration kMemoryLifetime = std::chrono::minutes(1);

kinds::MissingCopy explain(const Failure& failure) {
  const kinds::ReasonTraits& traits = kinds::find_reason(to_string(failure.reason));
  Cause cause = traits.is_failure() ? Cause::kWorker : Cause::kLoading;
  if (traits.link == kinds::Link::kSource) cause = Cause::kSource;
  return {cause,
          fmt::format("{}{}{}", to_string(failure.reason), failure.message.empty() ? "" : ": ",
                      failure.message),
          failure.reason};
}

// Returns whether missing credentials, a missing mount or an outage could cause the failure.
bool may_lack_access(lora::Reason reason, std::string_view access) {
  return reason == lora::Reason::kSourceDenied || reason == lora::Reason::kSourceUnavailable ||
         (reason == lora::Reason::kSourceNotFound && access == "file");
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
  std::string settings = {};  // Workers with equal settings find the same adapters invalid.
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
  return model.spec.suspend || model.metadata.deleting() || kinds::is_parked(model.metadata) ||
         model.status.gone ||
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
    // A worker whose first call has failed may still hold everything.
    const bool is_unknown = contact.predates_process && !contact.has_answered &&
                            !contact.lacks_lora() &&
                            services_.clock.now() < created_at_ + kSourceLimit;
    if (is_unknown || (!contact.contact && !contact.listed_once)) return std::nullopt;
    const kinds::PodReading reading = kinds::read_pod(pod->spec);
    members.push_back(
        {*pod, contact, reading.rank_limit(),
         std::string(pod->metadata.annotation(weights::kAnnotation)) + reading.adapter_settings});
  }
  const SteadyTime now = services_.clock.now();
  std::erase_if(graphs_,
                [&](const auto& entry) { return entry.second.asked_at + kMemoryLifetime < now; });
  kinds::AdapterFacts facts{.has_models = !bases.empty()};
  for (const auto& [base, members] : bases) {
    const std::vector<ModelPtr> models = services_.caches.models.by_index(kAdaptersByBase, base);
    const std::string_view graph = workers.front()->metadata.label(kinds::kGraphDeploymentLabel);
    GraphMemory& memory = graphs_[fmt::format("{}/{}", base, graph)];
    std::vector<Finding> findings;
    for (const ModelPtr& model : models) {
      if (gets_no_loads(*model)) continue;
      Finding finding = inspect(*model, members);
      if (finding.adapter.name.empty()) continue;
      finding.adapter.has_lost_holders =
          finding.adapter.holders.empty() && memory.models_by_uid.contains(model->metadata.uid) &&
          (!finding.adapter.missing.empty() || !is_on_demand(*model));
      if (!finding.adapter.holders.empty() || finding.adapter.has_lost_holders)
        findings.push_back(std::move(finding));
    }
    const std::set<std::string> marked_before = std::exchange(memory.marked_pods, {});
    for (const Worker& worker : members) {
      if (!kinds::is_next_to_stop(worker.pod)) continue;
      memory.marked_pods.insert(worker.pod.metadata.name);
      if (!marked_before.contains(worker.pod.metadata.name)) memory.marked_at = now;
    }
    if (!memory.marked_pods.empty())
      facts.marked_for = std::min(facts.marked_for, now - memory.marked_at);
    add_findings(std::move(findings), members, memory, facts);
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
  std::set<std::string_view> settings_that_work;
  for (const auto& [pod, contact, rank_max, settings] : workers) {
    const bool holds = services_.pool.holds(pod.metadata.uid, model);
    if (!holds && adapter.is_placed && !contact.lacks_lora() &&
        !services_.placer.is_assigned(model, pod.metadata.uid))
      continue;
    EndpointView endpoint;
    const WorkerQueue* queue = services_.pool.find(pod.metadata.uid);
    if (queue != nullptr && (!holds || contact.traits.holds_versions))
      queue->show(endpoint, {name, model.spec.model_name}, services_.clock.now());
    if (holds) {
      adapter.holders.insert(pod.metadata.name);
      settings_that_work.insert(settings);
      const auto& report = endpoint.adapter(name).told;
      if (contact.is_dynamo)
        adapter.frontend_names[pod.metadata.name] =
            report ? placement::versioned_name(name, report->digest) : name;
      continue;
    }
    const AdapterView& copy = endpoint.adapter(model.spec.model_name);
    adapter.missing[pod.metadata.name] =
        explain_missing_copy(model.status, pod.metadata.name, contact, copy);
    if (copy.running && !contact.traits.has_agent) finding.loading_unseen.insert(pod.metadata.name);
  }
  // If a worker with the same settings has accepted the files, they have been damaged since.
  for (const Worker& worker : workers) {
    const auto copy = adapter.missing.find(worker.pod.metadata.name);
    if (copy != adapter.missing.end() && copy->second.reason == lora::Reason::kInvalidAdapter &&
        settings_that_work.contains(worker.settings))
      copy->second.cause = Cause::kSource;
  }
  if (adapter.is_placed && adapter.frontend_names.empty() && !adapter.holders.empty() &&
      is_held_by_other_graph(model, workers.front().pod))
    adapter = {};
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
  for (const auto& [pod, contact, rank_max, settings] : workers) {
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
    if (worker.contact.traits.has_agent && !adapter.missing.contains(worker.pod.metadata.name))
      adapter.holders.insert(worker.pod.metadata.name);
  }
}

// If the pods of one template can read none of several sources of one kind, they lack credentials
// or a mount, or the store is down. That is no model's own fault, and going on would lose them all.
// One source is enough if an agent cannot read what only stock workers hold, because it may lack
// the files or the credentials in their image.
class ServedAdapters::SourceReads {
 public:
  SourceReads(std::span<const Finding> findings, std::span<const Worker> workers) {
    for (const Worker& worker : workers) {
      const kube::OwnerReference* owner = worker.pod.metadata.controller_owner();
      sets_[worker.pod.metadata.name] = owner == nullptr ? worker.pod.metadata.uid : owner->uid;
      if (worker.contact.traits.has_agent) agents_.insert(worker.pod.metadata.name);
    }
    for (const Finding& finding : findings) {
      const std::string access = access_of(finding.model);
      for (const std::string& pod : finding.adapter.holders)
        reads_[{sets_[pod], access}].works = true;
      for (const auto& [pod, copy] : finding.adapter.missing) {
        if (!access.empty() &&
            (may_lack_access(copy.reason, access) || finding.loading_unseen.contains(pod)))
          reads_[{sets_[pod], access}].stuck.insert(&finding.model);
      }
    }
  }

  [[nodiscard]] bool is_fault_of(const std::string& pod, const Finding& finding) const {
    const kinds::DynamoModel& model = finding.model;
    const auto has_agent = [this](const std::string& name) { return agents_.contains(name); };
    const auto& holders = finding.adapter.holders;
    if (has_agent(pod) && finding.adapter.missing.at(pod).cause == Cause::kSource &&
        !holders.empty() && std::ranges::none_of(holders, has_agent))
      return true;
    const auto reads = reads_.find({sets_.at(pod), access_of(model)});
    return reads != reads_.end() && !reads->second.works && reads->second.stuck.size() > 1 &&
           reads->second.stuck.contains(&model);
  }

 private:
  struct Reads {
    bool works = false;
    std::set<const kinds::DynamoModel*> stuck = {};
  };

  std::set<std::string> agents_;             // These pods have one.
  std::map<std::string, std::string> sets_;  // The key is a pod, and the value its ReplicaSet.
  std::map<std::pair<std::string, std::string>, Reads> reads_;  // The key is a set and an access.
};

void ServedAdapters::add_findings(std::vector<Finding> findings, std::span<const Worker> workers,
                                  GraphMemory& memory, kinds::AdapterFacts& facts) const {
  const SteadyTime now = services_.clock.now();
  memory.asked_at = now;
  auto before = std::exchange(memory.models_by_uid, {});
  SteadyTime progress_at = SteadyTime::min();
  for (const Finding& finding : findings) {
    const std::string& uid = finding.model.metadata.uid;
    const bool is_new = !before.contains(uid);
    ModelMemory& known = memory.models_by_uid[uid] = before[uid];
    const std::size_t holders = std::exchange(known.holders, finding.adapter.holders.size());
    if (!is_new && holders < known.holders) known.gained_holder_at = now;
    progress_at = std::max(progress_at, known.gained_holder_at);
  }
  const SourceReads reads(findings, workers);
  for (Finding& finding : findings) {
    ModelMemory& known = memory.models_by_uid[finding.model.metadata.uid];
    auto& missing = finding.adapter.missing;
    const auto has_cause = [&](Cause cause) {
      return std::ranges::count(missing | std::views::values, cause, &kinds::MissingCopy::cause) >
             0;
    };
    const bool fails = has_cause(Cause::kSource);
    const bool is_stuck = fails || !finding.loading_unseen.empty();
    known.stuck_since = is_stuck ? std::optional(known.stuck_since.value_or(now)) : std::nullopt;
    const bool is_overdue =
        is_stuck &&
        now >= std::max(*known.stuck_since, fails ? SteadyTime::min() : progress_at) + kSourceLimit;
    for (auto& [pod, copy] : missing) {
      if (!reads.is_fault_of(pod, finding) || (copy.cause == Cause::kLoading && !is_overdue))
        continue;
      copy.cause = Cause::kWorker;
      if (copy.message.empty()) copy.message = "no download has ended for 5 minutes";
    }
    if (is_overdue && !has_cause(Cause::kWorker)) continue;
    finding.adapter.has_new_holder = !finding.adapter.frontend_names.empty() &&
                                     now < known.gained_holder_at + kinds::kDiscoveryTime;
    facts.adapters.push_back(std::move(finding.adapter));
  }
}

}  // namespace dynamod::controllers::model
