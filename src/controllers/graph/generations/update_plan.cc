#include "controllers/graph/generations/update_plan.h"

#include <algorithm>
#include <chrono>
#include <set>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "controllers/graph/generations/frontend_evidence.h"
#include "controllers/graph/generations/handover.h"
#include "controllers/graph/injection/default_agent.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/status/pod_trouble.h"
#include "controllers/graph/weights/base_weights_change.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/graph/pause_reasons.h"
#include "kinds/graph/pod_template.h"
#include "kinds/worker/container_reading.h"
#include "kinds/worker/next_to_stop.h"
#include "protocol/lora/base_model.h"

namespace dynamod::controllers::graph {
namespace {

using Cause = kinds::MissingCopy::Cause;
using kinds::ServedAdapter;

// An autoscaler or a queue may find room within this time, before a role goes beyond its limit.
constexpr Duration kSchedulingLimit = std::chrono::minutes(1);
// The placer assigns the copies of a marked pod well within this time, if any worker has room.
constexpr Duration kPlacingTime = std::chrono::seconds(10);
// A revert may be urgent, so it waits no longer than this for copies to move.
constexpr Duration kPostponementLimit = std::chrono::minutes(1);
constexpr std::size_t kPausedByMax = 100;

bool can_be_held(const kinds::Component& worker) {
  return worker.replicas.value_or(1) > 0 && !worker.multinode && !is_recreated(worker);
}

bool has_chosen_gap(const UpdatedRole& role) {
  const RoleProgress start = role_at_start(role.wanted);
  return start.replicas > 0 && !role.wanted.multinode && start.unavailable_max >= start.replicas;
}

// A quota keeps a pod from being created. A full cluster or a gate keeps it from being scheduled.
std::optional<WallTime> lacks_room_since(const UpdatedRole& role) {
  std::optional<WallTime> since;
  const auto note = [&](WallTime time) { since = std::min(time, since.value_or(time)); };
  for (const auto& pod : role.new_pods) {
    const kube::PodCondition* scheduled = kube::find_condition(*pod, "PodScheduled");
    if (scheduled != nullptr && scheduled->status == kube::ConditionStatus::kFalse)
      note(scheduled->last_transition_time.value_or(
          pod->metadata.creation_timestamp.value_or(WallTime())));
  }
  if (!role.has_newest_template) return since;
  if (const json::object* refusal = pod_refusal(*role.workload))
    note(parse_time(text_in(*refusal, "lastTransitionTime")).value_or(WallTime()));
  return since;
}

// Until then Kubernetes counts the ready pods of the newest template itself, as after a revert.
// Releasing old pods for them too would stop twice as many.
bool is_hold_in_force(const UpdatedRole& role) {
  return role.has_newest_template && holds_old_pods(fields_of(role.workload->spec)) &&
         std::cmp_less_equal(integer_in(fields_of(role.workload->status), "availableReplicas"),
                             role.old_pods.size() + role.stopping_pods.size());
}

// While a second edit or a revert is unwritten, the role may have more pods than it is to keep.
bool loses_pods_at_once(const UpdatedRole& role) {
  return !role.has_newest_template && !next_to_stop(role, 0).empty();
}

bool includes_agent(const Pods& pods) {
  return std::ranges::any_of(pods, [](const auto& pod) {
    return std::ranges::count(pod->spec.containers, kinds::kAgentContainer,
                              &kube::Container::name) > 0;
  });
}

std::string names_text(const ServedAdapter& first, std::size_t count) {
  return count == 1 ? first.name : fmt::format("{} and {} more", first.name, count - 1);
}

std::string rejection_text(const kube::Pod& pod, const FrontendVerdict& verdict) {
  std::string cause =
      verdict.shares_namespace
          ? fmt::format(
                "Its model card is invalid, or differs from that of the old workers in the "
                R"(same Dynamo namespace. For such an edit, give the graph {}: "true", or )"
                "the workers {}: Recreate",
                kWorkerGenerations, kStrategy)
          : "The usual cause is an invalid chat template or tokenizer";
  if (verdict.lacks_partner)
    cause = "It has no partner, so check that prefill and decode workers have the same model name";
  return fmt::format(
      "The frontend {0} does not use the new worker {1} for {2}. {3}; `kubectl logs -n {4} {0}` "
      "has the details. The old workers keep serving. Revert the edit, or correct it.",
      verdict.frontend, pod.metadata.name, verdict.model, cause, pod.metadata.ns);
}

class UpdatePlanner {
 public:
  UpdatePlanner(const UpdateScene& scene, const kinds::ServingFacts& facts)
      : scene_(scene), frontends_(scene, facts) {
    Pods pods;
    for (const UpdatedRole& role : scene.roles) {
      for (const Pods* group : {&role.old_pods, &role.new_pods, &role.stopping_pods})
        pods.insert(pods.end(), group->begin(), group->end());
      for (const auto& pod : role.stopping_pods) has_draining_pod_ |= is_draining(*pod, scene.now);
      for (const auto& pod : role.old_pods)
        old_pods_.emplace(pod->metadata.name, has_prefill_role(role.wanted));
    }
    known_ = facts.adapters(pods);
    if (!known_) return;
    // An adapter holds nothing up if the new spec no longer asks for its base model.
    std::erase_if(known_->adapters, [&](const ServedAdapter& adapter) {
      return std::ranges::none_of(scene.roles, [&](const UpdatedRole& role) {
        return takes_adapters(role.wanted) && role.wanted.replicas != 0 &&
               role.wanted.model_ref->name == adapter.base;
      });
    });
  }

  [[nodiscard]] UpdatePlan plan() && {
    plan_.report.is_under_way = true;
    plan_.report.lacks_answers = !known_;
    std::vector<RoleProgress> progress;
    progress.reserve(scene_.roles.size());
    for (const UpdatedRole& role : scene_.roles) progress.push_back(progress_of(role));
    if (!refused_.empty()) pause_for_refused();
    for (const UpdatedRole& role : scene_.roles) blame_default_agent(role);
    const std::vector<std::int32_t> limits = release_limits(progress, scene_.coupling);
    const Handover handover = hand_over(limits);
    const std::vector<RolePace> paces = pace_update(progress, scene_.coupling, handover);
    plan_.postpones_edit = handover == Handover::kUnderWay && has_fresh_marks_ &&
                           std::ranges::any_of(scene_.roles, loses_pods_at_once);
    for (std::size_t i = 0; i < paces.size(); ++i) {
      const UpdatedRole& role = scene_.roles[i];
      if (scene_.coupling == Coupling::kSameGeneration && !role.is_updating()) continue;
      if (can_be_held(role.wanted)) plan_.paces.emplace(role.wanted.name, paces[i]);
      plan_.report.waits.try_emplace(role.wanted.name, usual_wait(role, progress[i]));
      if (known_ && known_->has_models) warn_of_other_weights(role);
    }
    return std::move(plan_);
  }

 private:
  [[nodiscard]] std::span<const ServedAdapter> adapters() const {
    return known_ ? std::span(known_->adapters) : std::span<const ServedAdapter>();
  }

  // In a new generation, one role's gap ends the service of all.
  [[nodiscard]] bool is_protected(const UpdatedRole& role) const {
    const auto ends_generation = [&](const UpdatedRole& other) {
      return has_chosen_gap(other) &&
             has_prefill_role(other.wanted) != has_prefill_role(role.wanted);
    };
    return can_be_held(role.wanted) && !has_chosen_gap(role) &&
           (scene_.coupling == Coupling::kSameGeneration ||
            std::ranges::none_of(scene_.roles, ends_generation));
  }

  void wait(const UpdatedRole& role, std::string text) {
    plan_.report.waits.try_emplace(role.wanted.name, std::move(text));
  }

  [[nodiscard]] RoleProgress progress_of(const UpdatedRole& role) {
    RoleProgress progress = role_at_start(role.wanted);
    for (const auto& pod : role.old_pods)
      ++(kube::is_ready(*pod) ? progress.old_serving : progress.old_unready);
    progress.is_draining = std::ranges::any_of(
        role.stopping_pods, [&](const auto& pod) { return is_draining(*pod, scene_.now); });
    // A LeaderWorkerSet is not paced, and holds up no other role. Nor does a role that is done.
    if (role.wanted.multinode ||
        (scene_.coupling == Coupling::kSameGeneration && !role.is_updating())) {
      progress.new_serving = progress.replicas;
      return progress;
    }
    for (const auto& pod : role.new_pods) {
      const bool is_loaded = has_adapters(*pod, role);
      const bool is_used = kube::is_ready(*pod) && is_used_by_frontends(*pod, role);
      progress.new_serving += is_loaded && is_used ? 1 : 0;
    }
    if (can_be_held(role.wanted) && !is_hold_in_force(role)) progress.new_serving = 0;
    // A pod that stops is about to free its GPU.
    const std::optional<WallTime> since = lacks_room_since(role);
    progress.lacks_room = !has_draining_pod_ && since && scene_.now >= *since + kSchedulingLimit;
    return progress;
  }

  // A placed copy that is merely loading is left to the handover, which is what assigns most of
  // them. If it counted here, the update would take back the step that has caused the load.
  [[nodiscard]] bool has_adapters(const kube::Pod& pod, const UpdatedRole& role) {
    const auto is_old_of_same_stage = [&](const std::string& holder) {
      const auto old = old_pods_.find(holder);
      return old != old_pods_.end() && old->second == has_prefill_role(role.wanted);
    };
    std::vector<const ServedAdapter*> awaited;
    for (const ServedAdapter& adapter : adapters()) {
      const auto copy = adapter.missing.find(pod.metadata.name);
      if (copy == adapter.missing.end()) continue;
      const bool is_refused = copy->second.cause == Cause::kWorker;
      // An old worker that has crashed will load the adapter again.
      if (!(is_refused && adapter.has_lost_holders) &&
          std::ranges::none_of(adapter.holders, is_old_of_same_stage))
        continue;
      if (is_refused) refused_.try_emplace(adapter.model, &adapter, &copy->second);
      if (is_refused || !adapter.is_placed) awaited.push_back(&adapter);
    }
    if (!awaited.empty()) wait(role, loading_text(pod.metadata.name, awaited));
    return known_ && awaited.empty();
  }

  [[nodiscard]] static std::string loading_text(const std::string& who,
                                                std::span<const ServedAdapter* const> awaited) {
    for (const ServedAdapter* adapter : awaited) {
      for (const auto& [pod, copy] : adapter->missing) {
        if (copy.message.empty()) continue;
        return fmt::format("waiting{} for {} to load {}: {}",
                           copy.cause == Cause::kSource ? " up to 5 minutes" : "", pod,
                           adapter->name, copy.message);
      }
    }
    return fmt::format("waiting for {} to load {}", who,
                       names_text(*awaited.front(), awaited.size()));
  }

  [[nodiscard]] bool is_used_by_frontends(const kube::Pod& pod, const UpdatedRole& role) {
    using enum FrontendVerdict::State;
    const FrontendVerdict verdict = frontends_.judge(pod, role);
    if (verdict.state == kAccepted) return true;
    plan_.report.lacks_answers |= verdict.state == kUnanswered;
    wait(role, verdict.state == kUnanswered && verdict.frontend.empty()
                   ? "waiting for a ready frontend"
                   : "waiting for the frontend to use " + pod.metadata.name);
    if (verdict.state == kRejected && !plan_.report.pause)
      plan_.report.pause = {kinds::kFrontendRejectsWorkers, rejection_text(pod, verdict)};
    return false;
  }

  void pause_for_refused() {
    const auto& [adapter, copy] = refused_.begin()->second;
    std::string_view cause = copy->message;
    if (cause.ends_with('.')) cause.remove_suffix(1);
    const std::size_t others = refused_.size() - 1;
    UpdatePause& pause = plan_.report.pause.emplace(UpdatePause{
        "ModelNotServed",
        fmt::format("The new workers cannot serve {} (DynamoModel {}){}: {}. The old workers keep "
                    "serving. Revert the edit, correct it, or suspend {}.",
                    adapter->name, adapter->model,
                    others == 0 ? "" : fmt::format(" and {} more", others), cause,
                    others == 0 ? "that model" : "the models in status.pausedBy")});
    for (const auto& entry : refused_) {
      if (pause.models.size() < kPausedByMax) pause.models.push_back(entry.first);
    }
  }

  // The user has not asked for such an agent, and so may not suspect it.
  void blame_default_agent(const UpdatedRole& role) {
    if (!role.is_updating() || !includes_agent(role.new_pods) ||
        !leaves_agent_to_default(role.wanted))
      return;
    std::optional<UpdatePause>& pause = plan_.report.pause;
    if (const std::string trouble = agent_trouble(role.new_pods); !trouble.empty()) {
      pause = {"AgentFailing", fmt::format("The agent cannot start in {}.", trouble)};
    } else if (!refused_.empty() && !includes_agent(role.old_pods)) {
      pause->message += " Only the new workers have an agent.";
    } else {
      return;
    }
    pause->message += fmt::format(" To do without it, {}.", opt_out_text(role.wanted));
  }

  [[nodiscard]] Handover hand_over(std::span<const std::int32_t> limits) {
    if (plan_.report.pause) return Handover::kUnderWay;
    const bool needs_marks = std::ranges::any_of(adapters(), &ServedAdapter::is_placed);
    bool awaits_marks = false;
    std::set<std::string> leaving;
    std::vector<const UpdatedRole*> waiting;
    for (std::size_t i = 0; i < limits.size(); ++i) {
      const UpdatedRole& role = scene_.roles[i];
      if (!is_protected(role)) continue;
      for (const auto& pod : next_to_stop(role, limits[i])) {
        leaving.insert(pod->metadata.name);
        waiting.push_back(&role);
        if (!needs_marks || kinds::is_next_to_stop(*pod)) continue;
        plan_.marks_to_toggle.push_back(pod);
        awaits_marks = true;
      }
    }
    if (leaving.empty()) return Handover::kDone;
    has_fresh_marks_ = needs_marks && (awaits_marks || known_->marked_for < kPostponementLimit);
    if (!known_ || awaits_marks) return Handover::kUnderWay;
    HandoverState handover = check_handover(
        adapters(), scene_.roles, leaving, std::bind_front(&FrontendEvidence::routes, &frontends_));
    if (handover.state == Handover::kDone) return handover.state;
    if (known_->marked_for < kPlacingTime) handover.state = Handover::kUnderWay;
    std::string text = loading_text("the workers that stay", handover.awaited);
    if (handover.state == Handover::kNeedsWorker) {
      text = fmt::format(
          "waiting for a worker that can take {} from {}: if all host slots are taken, add a "
          "spare GPU, raise the host slots, or suspend models",
          names_text(*handover.awaited.front(), handover.awaited.size()), *leaving.begin());
    }
    for (const UpdatedRole* role : waiting) wait(*role, text);
    if (handover.state == Handover::kNeedsWorker && known_->marked_for >= 3 * kPlacingTime &&
        expects_no_further_worker()) {
      static const kinds::MissingCopy kNoTaker{
          Cause::kWorker,
          "CapacityExceeded: no worker that stays can take it. Check the host slots, and that each "
          "role has the modelRef"};
      for (const ServedAdapter* adapter : handover.awaited) {
        if (adapter->missing.empty()) refused_.try_emplace(adapter->model, adapter, &kNoTaker);
      }
      pause_for_refused();
    }
    return handover.state;
  }

  [[nodiscard]] bool expects_no_further_worker() const {
    const auto has_started = [](const UpdatedRole& role) {
      return !role.is_updating() || (!role.new_pods.empty() && !lacks_room_since(role) &&
                                     std::ranges::all_of(role.new_pods, [](const auto& pod) {
                                       return kube::is_ready(*pod);
                                     }));
    };
    return !has_draining_pod_ && std::ranges::all_of(scene_.roles, has_started);
  }

  [[nodiscard]] std::string usual_wait(const UpdatedRole& role,
                                       const RoleProgress& progress) const {
    const auto starting =
        std::ranges::find_if(role.new_pods, [](const auto& pod) { return !kube::is_ready(*pod); });
    if (starting != role.new_pods.end())
      return fmt::format("waiting for {} to become ready", (*starting)->metadata.name);
    if (progress.is_draining) return "waiting for old workers to finish their answers";
    return scene_.coupling == Coupling::kNewGeneration && scene_.roles.size() > 1
               ? "waiting for the new workers of the other roles"
               : "waiting for Kubernetes to replace the next worker";
  }

  // After a revert, the oldest pod has the wanted weights again.
  void warn_of_other_weights(const UpdatedRole& role) {
    const kube::Pod* oldest = nullptr;
    for (const Pods* group : {&role.old_pods, &role.new_pods, &role.stopping_pods}) {
      for (const auto& pod : *group) {
        if (oldest == nullptr ||
            pod->metadata.creation_timestamp < oldest->metadata.creation_timestamp)
          oldest = pod.get();
      }
    }
    if (oldest == nullptr || !takes_adapters(role.wanted) || plan_.report.weights_warning ||
        oldest->metadata.label(kinds::kBaseModelHashLabel) !=
            lora::base_model_hash(role.wanted.model_ref->name))
      return;
    const kube::ObjectMeta wanted{.annotations =
                                      kinds::template_annotations(role.wanted.pod_template)};
    plan_.report.weights_warning =
        base_weights_warning(read_base_weights(main_container_of(*oldest),
                                               oldest->metadata.annotation(weights::kAnnotation)),
                             read_base_weights(kinds::main_container(role.wanted.pod_template),
                                               wanted.annotation(weights::kAnnotation)));
  }

  const UpdateScene& scene_;
  FrontendEvidence frontends_;
  std::optional<kinds::AdapterFacts> known_;
  std::map<std::string, bool> old_pods_;  // The value says whether the pod prefills.
  bool has_draining_pod_ = false;
  bool has_fresh_marks_ = false;
  // The key is the name of a DynamoModel that a new pod cannot serve.
  std::map<std::string, std::pair<const ServedAdapter*, const kinds::MissingCopy*>> refused_;
  UpdatePlan plan_;
};

}  // namespace

UpdatePlan plan_update(const UpdateScene& scene, const kinds::ServingFacts& facts) {
  UpdatePlan plan;
  if (std::ranges::any_of(scene.roles, &UpdatedRole::is_updating))
    plan = UpdatePlanner(scene, facts).plan();
  // After a revert, a marked pod is a new one.
  for (const UpdatedRole& role : scene.roles) {
    for (const auto& pod : role.new_pods) {
      if (kinds::is_next_to_stop(*pod)) plan.marks_to_toggle.push_back(pod);
    }
  }
  return plan;
}

}  // namespace dynamod::controllers::graph
