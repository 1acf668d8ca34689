#include "controllers/graph/generations/generation_plan.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <set>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/apply/pod_upkeep.h"
#include "controllers/graph/generations/compatibility.h"
#include "controllers/graph/generations/pacing.h"
#include "controllers/graph/generations/suffix.h"
#include "kinds/graph/pod_template.h"
#include "kinds/worker/dynamo_pod.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::controllers::graph {
namespace {

// A frontend needs a moment to build the route to a new worker. Pods state times in whole seconds.
constexpr Duration kDiscoveryTime = std::chrono::seconds(3);
// The model controller reports a pod's adapters at once, and gives up on them after five minutes.
// These limits matter only where that controller does not run.
constexpr Duration kAdapterReportLimit = std::chrono::seconds(30);
constexpr Duration kAdapterLoadLimit = std::chrono::minutes(6);
constexpr Duration kSchedulingLimit = std::chrono::minutes(1);

using PodTest = std::function<bool(const kube::Pod&)>;
using ReleasedPods = decltype(Generation::released_pods);

bool can_be_paced(const kinds::Component& worker) {
  return worker.replicas.value_or(1) > 0 && !worker.multinode && !is_recreated(worker);
}

class GenerationPlanner {
 public:
  GenerationPlanner(const kinds::DynamoGraphDeployment& graph, const ObservedGraph& observed,
                    GenerationTimes times)
      : graph_(graph), observed_(observed), times_(times) {
    for (std::size_t i = 0; i < observed.components.size(); ++i) {
      const Member member{observed.components[i], observed.states[i]};
      if (is_stock_frontend(member.wanted)) frontends_.push_back(member);
      if (!kinds::is_worker_type(member.wanted.type)) continue;
      workers_.push_back(member);
      if (member.state.stored || !member.state.suffix.empty()) stored_.insert(member.state.suffix);
      for (const auto& pod : member.state.pods) {
        has_stopping_pod_ |= pod->metadata.deleting();
        if (!kube::terminating(*pod)) live_.insert(kinds::worker_suffix_of(pod->spec));
      }
    }
  }

  [[nodiscard]] GenerationPlan plan() const {
    if (workers_.empty()) return {};
    const std::string suffix = choose_suffix();
    GenerationPlan plan{.generation = {.suffix = suffix}, .notes = notes(suffix)};
    // Without a suffix of ours, the frontends are rendered as before there were generations.
    const bool has_generations = engines::is_minted_suffix(suffix) ||
                                 std::ranges::any_of(live_, engines::is_minted_suffix) ||
                                 std::ranges::any_of(stored_, engines::is_minted_suffix);
    if (has_generations) {
      plan.generation.scope = scope(suffix);
      plan.generation.updates_frontends = true;
    }
    if (has_generations && live_.size() != live_.count(suffix)) {
      plan.awaits_frontends = !stored_.contains(suffix) && has_blind_frontend(suffix);
      plan.generation.released_pods = pace_generation(suffix);
    } else {
      plan.generation.released_pods = pace_in_place(suffix);
    }
    return plan;
  }

 private:
  struct Member {
    const kinds::Component& wanted;
    const ObservedComponent& state;
  };

  [[nodiscard]] std::string choose_suffix() const {
    using enum SuffixRule::Kind;
    std::string current = stored_.empty() ? "" : *stored_.rbegin();
    const bool has_prefill = std::ranges::any_of(observed_.components, has_prefill_role);
    // The operator has stopped between the writes of two workers.
    const bool is_half_written =
        stored_.size() > 1 && std::ranges::any_of(stored_, engines::is_minted_suffix);
    bool is_incompatible = is_half_written;
    std::vector<std::string> edited;
    for (const auto& [wanted, state] : workers_) {
      if (!state.is_edited) continue;
      edited.push_back(state.suffix);
      is_incompatible |=
          !live_.empty() && find_incompatibility(state.stored->spec, wanted, has_prefill);
    }
    if (edited.empty() && !is_half_written && !observed_.is_new) return current;
    const SuffixHistory history{current, observed_.is_new && observed_.bound_to.empty(),
                                !live_.empty()};
    const SuffixRule::Kind kind = suffix_rule(graph_, observed_.components, history).kind;
    if (kind == kEveryEdit || (kind == kIncompatibleEdit && is_incompatible))
      return mint_suffix(graph_, observed_.components, kind, edited);
    return kind == kUnusable && engines::is_minted_suffix(current) ? "" : current;
  }

  [[nodiscard]] NamespaceScope scope(const std::string& suffix) const {
    const auto has_mark = [](const std::string& one) {
      return one.starts_with(engines::kEveryEditMark);
    };
    const auto is_strict = [](const Member& frontend) {
      return engines::has_behavior(engines::EngineKind::kDynamo, runtime_version(frontend.wanted),
                                   engines::Behavior::kLimitsPrefix);
    };
    const bool needs_mark = frontends_.empty() || !std::ranges::all_of(frontends_, is_strict);
    return needs_mark && has_mark(suffix) && std::ranges::all_of(live_, has_mark)
               ? NamespaceScope::kMinted
               : NamespaceScope::kGenerations;
  }

  // A terminating frontend counts until it is unready. From then on it only finishes its answers.
  [[nodiscard]] bool has_blind_frontend(const std::string& suffix) const {
    const std::string wanted = engines::suffixed_namespace(
        dynamo_namespace(graph_.metadata.ns, graph_.metadata.name, {}), suffix);
    const auto sees = [&](const kube::Container& container) {
      return engines::frontend_sees(kinds::container_fields(container), wanted);
    };
    const auto is_blind = [&](const auto& pod) {
      const bool has_left =
          kube::ended(*pod) || (pod->metadata.deleting() && !kube::is_ready(*pod));
      return !has_left && std::ranges::none_of(pod->spec.containers, sees);
    };
    // A takeover cannot wait: it would then take the stored workers for the edited ones.
    const auto is_ours = [](const Member& worker) {
      return worker.state.stored && !worker.state.stored->metadata.annotation(kSource).empty();
    };
    return std::ranges::all_of(workers_, is_ours) &&
           std::ranges::any_of(frontends_, [&](const Member& frontend) {
             return std::ranges::any_of(frontend.state.pods, is_blind);
           });
  }

  // A pod that stops is about to free its GPU.
  [[nodiscard]] bool lacks_room(const kube::Pod& pod) const {
    const kube::PodCondition* scheduled = kube::find_condition(pod, "PodScheduled");
    return !has_stopping_pod_ && scheduled != nullptr && scheduled->reason == "Unschedulable" &&
           times_.now >= scheduled->last_transition_time.value_or(WallTime()) + kSchedulingLimit;
  }

  [[nodiscard]] bool is_serving(const kube::Pod& pod, const Member& worker) const {
    if (!kube::is_ready(pod)) return false;
    const auto since = [](const kube::PodCondition* condition) {
      return condition->last_transition_time.value_or(WallTime());
    };
    const WallTime ready_at = since(kube::find_condition(pod, "Ready"));
    if (!takes_adapters(worker.wanted)) return times_.now >= ready_at + kDiscoveryTime;
    const kube::PodCondition* loaded = kube::find_condition(pod, kinds::kAdaptersLoadedCondition);
    if (loaded != nullptr && loaded->status == kube::ConditionStatus::kTrue)
      return times_.now >= std::max(ready_at, since(loaded)) + kDiscoveryTime;
    return times_.now >= std::max(ready_at, times_.operator_started_at) +
                             (loaded == nullptr ? kAdapterReportLimit : kAdapterLoadLimit);
  }

  // The deletion timestamp is the end of the grace period. A pod on a lost node stays beyond it.
  [[nodiscard]] bool is_draining(const kube::Pod& pod) const {
    return !kube::ended(pod) && times_.now < pod.metadata.deletion_timestamp.value_or(WallTime());
  }

  // Returns the kSource of the pods that the worker is to have. A template that an earlier release
  // or another operator wrote stays until the next edit, and its pods have none.
  [[nodiscard]] std::string newest_source(const Member& worker, const std::string& suffix) const {
    const auto& [wanted, state] = worker;
    std::string source = worker_source(graph_, wanted, state.restarted_by, suffix);
    if (!state.stored || !state.workload) return source;
    const ComponentPast past = past_of(graph_, *state.stored);
    const bool is_adopted = past.adopt || past.adopted_source == source;
    if (!is_made_from(*state.workload, {.source = source, .adopt = is_adopted})) return source;
    const json::object& spec = fields_of(state.workload->spec);
    return std::string(text_in(object_at(spec, "template.metadata.annotations"), kSource));
  }

  // A pod that `is_old` rejects counts as new only if it was made from `source`.
  [[nodiscard]] RoleProgress progress(const Member& worker, const PodTest& is_old,
                                      const std::string& source) const {
    RoleProgress role = role_at_start(worker.wanted);
    role.copies = worker.state.copies;
    for (const auto& pod : worker.state.pods) {
      if (is_old(*pod)) {
        role.old_serving += kube::is_ready(*pod) && !kube::terminating(*pod) ? 1 : 0;
        role.is_draining |= is_draining(*pod);
      } else if (!kube::terminating(*pod) && pod->metadata.annotation(kSource) == source) {
        role.new_serving += is_serving(*pod, worker) ? 1 : 0;
        role.lacks_room |= lacks_room(*pod);
      }
    }
    // A LeaderWorkerSet is not paced, and holds up no other role.
    if (worker.wanted.multinode) role.new_serving = role.replicas;
    return role;
  }

  [[nodiscard]] ReleasedPods pace_generation(const std::string& suffix) const {
    // A worker that sets its own suffix would never count as new.
    if (std::ranges::any_of(observed_.components, names_namespace)) return {};
    const auto is_old = [&](const kube::Pod& pod) {
      return kinds::worker_suffix_of(pod.spec) != suffix;
    };
    std::vector<RoleProgress> roles;
    roles.reserve(workers_.size());
    for (const Member& worker : workers_)
      roles.push_back(progress(worker, is_old, newest_source(worker, suffix)));
    const std::vector<std::int32_t> paced = pace_update(roles);
    ReleasedPods released;
    for (std::size_t i = 0; i < roles.size(); ++i) {
      const kinds::Component& worker = workers_[i].wanted;
      if (can_be_paced(worker)) released.emplace(worker.name, paced[i]);
    }
    return released;
  }

  // A restart, or an edit within one generation, needs pacing only where the loss of an adapter's
  // holders lets the base model answer. Old and new pods work together, so no role awaits another.
  [[nodiscard]] ReleasedPods pace_in_place(const std::string& suffix) const {
    ReleasedPods released;
    for (const Member& worker : workers_) {
      if (!worker.state.falls_back || !takes_adapters(worker.wanted) ||
          !can_be_paced(worker.wanted))
        continue;
      const std::string source = newest_source(worker, suffix);
      const auto is_old = [&](const kube::Pod& pod) {
        return pod.metadata.annotation(kSource) != source;
      };
      const auto remains = [&](const auto& pod) {
        return is_old(*pod) && !kube::terminating(*pod);
      };
      if (std::ranges::none_of(worker.state.pods, remains)) continue;
      const std::array role{progress(worker, is_old, source)};
      released.emplace(worker.wanted.name, pace_update(role).front());
    }
    return released;
  }

  [[nodiscard]] std::vector<Addition> notes(const std::string& suffix) const {
    std::vector<Addition> found;
    if (!stored_.empty() && !stored_.contains(suffix)) {
      found.push_back(
          {"NewWorkerGeneration",
           fmt::format(
               "All workers are replaced. The new ones use the Dynamo namespace {}",
               engines::suffixed_namespace(
                   dynamo_namespace(graph_.metadata.ns, graph_.metadata.name, {}), suffix))});
    }
    if (!observed_.seen_by.empty()) {
      found.push_back({.reason = "OverlappingNamespace",
                       .message = fmt::format("The frontend of graph {0} may also use this graph's "
                                              "workers: choose a name that does not start with {0}",
                                              observed_.seen_by),
                       .is_warning = true});
    }
    return found;
  }

  const kinds::DynamoGraphDeployment& graph_;
  const ObservedGraph& observed_;
  GenerationTimes times_;
  bool has_stopping_pod_ = false;
  std::vector<Member> workers_;
  std::vector<Member> frontends_;
  std::set<std::string> stored_;
  std::set<std::string> live_;
};

void postpone(const kinds::DynamoComponentDeployment& stored, RenderedComponent& rendered) {
  kube::Labels annotations = stored.metadata.annotations;
  annotations.erase(std::string(kRendered));
  json::value spec = kube::to_json(stored.spec);
  spec.get_object()["replicas"] = integer_in(object_in(rendered.object.object, "spec"), "replicas");
  rendered.object = wanted_object(rendered.object.type, stored.metadata.key(),
                                  stored.metadata.labels, annotations);
  rendered.object.object["spec"] = std::move(spec);
  rendered.additions.clear();
  rendered.is_postponed = true;
}

}  // namespace

GenerationPlan plan_generation(const kinds::DynamoGraphDeployment& graph,
                               const ObservedGraph& observed, GenerationTimes times) {
  return GenerationPlanner(graph, observed, times).plan();
}

void follow_plan(const GenerationPlan& plan, const ObservedGraph& observed,
                 RenderedGraph& rendered) {
  std::vector<Addition> notes = plan.notes;
  for (std::size_t i = 0; i < observed.components.size(); ++i) {
    if (!kinds::is_worker_type(observed.components[i].type)) continue;
    RenderedComponent& worker = rendered.components[i];
    for (Addition& note : std::exchange(notes, {})) worker.additions.push_back(std::move(note));
    if (plan.awaits_frontends) postpone(*observed.states[i].stored, worker);
  }
}

}  // namespace dynamod::controllers::graph
