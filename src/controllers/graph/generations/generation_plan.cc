#include "controllers/graph/generations/generation_plan.h"

#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/generations/compatibility.h"
#include "controllers/graph/generations/suffix.h"
#include "controllers/graph/generations/update_plan.h"
#include "kinds/graph/pause_reasons.h"
#include "kinds/graph/pod_template.h"
#include "kinds/worker/dynamo_pod.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::controllers::graph {
namespace {

using Delay = GenerationPlan::Delay;

bool runs_stock_program(const kube::Pod& pod) {
  constexpr std::array kModules = {"dynamo.frontend", "dynamo.vllm", "dynamo.sglang",
                                   "dynamo.trtllm", "dynamo.mocker"};
  const std::vector<std::string> words = words_of(main_container_of(pod));
  return std::ranges::find_first_of(words, kModules) != words.end();
}

class GenerationPlanner {
 public:
  GenerationPlanner(const kinds::DynamoGraphDeployment& graph, const ObservedGraph& observed,
                    WallTime now)
      : graph_(graph), observed_(observed), now_(now) {
    for (std::size_t i = 0; i < observed.components.size(); ++i) {
      const Member member{observed.components[i], observed.states[i]};
      if (is_stock_frontend(member.wanted)) frontends_.push_back(member);
      if (!follows_suffix(graph, member.wanted)) judge_program(member);
      if (!kinds::is_worker_type(member.wanted.type)) continue;
      workers_.push_back(member);
      if (member.state.stored || !member.state.suffix.empty()) stored_.insert(member.state.suffix);
      for (const auto& pod : member.state.pods) {
        if (!kube::terminating(*pod)) live_.insert(kinds::worker_suffix_of(pod->spec));
      }
    }
  }

  [[nodiscard]] GenerationPlan plan(const kinds::ServingFacts& facts) const {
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
    const bool is_new_generation = has_generations && live_.size() != live_.count(suffix);
    if (is_new_generation && !stored_.contains(suffix)) {
      if (has_unpaired_pods()) plan.delay = Delay::kLastStep;
      if (has_blind_frontend(suffix)) plan.delay = Delay::kFrontends;
    }
    plan.generation.awaits_generations = suffix.empty() && awaits_generations();
    plan.generation.oldest_running = oldest_replaced_version();
    UpdateScene scene{
        .coupling = is_new_generation ? Coupling::kNewGeneration : Coupling::kSameGeneration,
        .was_rejected = was_rejected(),
        .now = now_};
    for (const auto& [wanted, state] : workers_) {
      scene.roles.push_back(sort_pods(graph_, wanted, state, suffix));
      plan.generation.earlier_sets.emplace(wanted.name, scene.roles.back().earlier_sets);
    }
    for (const auto& [wanted, state] : frontends_) {
      if (wanted.replicas == 0) continue;
      if (!scene.frontends) scene.frontends.emplace();
      scene.frontends->insert(scene.frontends->end(), state.pods.begin(), state.pods.end());
    }
    UpdatePlan update = plan_update(scene, facts);
    plan.generation.paces = std::move(update.paces);
    plan.report = std::move(update.report);
    if (plan.delay == Delay::kNone) {
      plan.marks_to_toggle = std::move(update.marks_to_toggle);
      if (update.postpones_edit) plan.delay = Delay::kHandover;
    }
    return plan;
  }

 private:
  struct Member {
    const kinds::Component& wanted;
    const ObservedComponent& state;
  };

  // An unknown command is more often a typo than a program of the user's. So it takes the suffix
  // away only once a pod has become ready with it, or if no pod of Dynamo's own is to stay.
  void judge_program(const Member& member) {
    bool has_stock_pod = false;
    bool has_other_pod = false;
    for (const auto& pod : member.state.pods) {
      if (kube::is_ready(*pod) && !kube::terminating(*pod))
        (runs_stock_program(*pod) ? has_stock_pod : has_other_pod) = true;
    }
    if (!has_stock_pod || !member.wanted.frontend_sidecar.empty()) return;
    const RoleProgress role = role_at_start(member.wanted);
    has_proven_other_program_ |= has_other_pod && kinds::is_worker_type(member.wanted.type);
    if (!has_other_pod && role.unavailable_max < role.replicas)
      presumed_stock_.insert(member.wanted.name);
  }

  [[nodiscard]] bool was_rejected() const {
    const auto* paused =
        kube::find_condition(graph_.status.conditions, kinds::kUpdatePausedCondition);
    return paused != nullptr && paused->reason == kinds::kFrontendRejectsWorkers &&
           paused->observed_generation == graph_.metadata.generation;
  }

  // Returns whether the stored update has released all old prefill pods, and keeps an old decode
  // pod. At a further edit, Kubernetes would stop a newer decode pod in place of that one.
  [[nodiscard]] bool has_unpaired_pods() const {
    bool has_prefill = false;
    bool has_old_pod = false;
    for (const auto& [wanted, state] : workers_) {
      if (!state.stored || !state.stored->metadata.annotations.contains(kReleasedPods)) continue;
      if (has_prefill_role(wanted)) {
        has_prefill = true;
        if (state.stored->metadata.annotation(kReleasedPods) !=
            std::to_string(state.stored->spec.replicas.value_or(1)))
          return false;
        continue;
      }
      for (const auto& pod : state.pods)
        has_old_pod |=
            !kube::terminating(*pod) && kinds::worker_suffix_of(pod->spec) != state.suffix;
    }
    return has_prefill && has_old_pod;
  }

  [[nodiscard]] SuffixHistory history() const {
    const auto awaits = [](const Member& worker) {
      return worker.state.stored &&
             worker.state.stored->metadata.annotations.contains(kAwaitsGenerations);
    };
    return {
        stored_.empty() ? "" : *stored_.rbegin(),
        (observed_.is_new && observed_.bound_to.empty()) || std::ranges::any_of(workers_, awaits),
        !live_.empty(), presumed_stock_};
  }

  // Returns whether a graph that gets no suffix now was entitled to one at every edit.
  [[nodiscard]] bool awaits_generations() const {
    SuffixHistory ideal = history();
    if (!observed_.is_new) return ideal.is_new || ideal.suffix.starts_with(engines::kEveryEditMark);
    for (const kinds::Component& component : observed_.components) {
      if (kinds::is_worker_type(component.type) || component.type == kinds::kFrontend)
        ideal.presumed_stock.insert(component.name);
    }
    return suffix_rule(graph_, observed_.components, ideal).kind == SuffixRule::Kind::kEveryEdit;
  }

  [[nodiscard]] std::string choose_suffix() const {
    using enum SuffixRule::Kind;
    const SuffixHistory past = history();
    // The operator has stopped between the writes of two workers.
    const bool is_half_written =
        stored_.size() > 1 && std::ranges::any_of(stored_, engines::is_minted_suffix);
    bool is_incompatible = is_half_written;
    std::vector<std::string> edited;
    for (const auto& [wanted, state] : workers_) {
      if (!state.is_edited) continue;
      edited.push_back(state.suffix);
      is_incompatible |= !live_.empty() &&
                         incompatibility_of_edit(state.stored->spec, wanted, observed_.components);
    }
    if (edited.empty() && !is_half_written && !observed_.is_new && !has_proven_other_program_)
      return past.suffix;
    const SuffixRule::Kind kind = suffix_rule(graph_, observed_.components, past).kind;
    if (kind == kEveryEdit || (kind == kIncompatibleEdit && is_incompatible))
      return mint_suffix(graph_, observed_.components, kind, edited);
    return kind == kUnusable && engines::is_minted_suffix(past.suffix) ? "" : past.suffix;
  }

  // Pods with the wanted image are left out, because only the spec has runtimeVersionOverride.
  [[nodiscard]] std::optional<engines::EngineVersion> oldest_replaced_version() const {
    std::optional<engines::EngineVersion> oldest;
    for (std::size_t i = 0; i < observed_.components.size(); ++i) {
      const kinds::Component& wanted = observed_.components[i];
      if (wanted.type != kinds::kFrontend && !kinds::is_worker_type(wanted.type)) continue;
      const std::string_view image = text_in(kinds::main_container(wanted.pod_template), "image");
      for (const auto& pod : observed_.states[i].pods) {
        const auto has_image = [&](const kube::Container& one) { return one.image == image; };
        if (!may_serve(*pod) || std::ranges::any_of(pod->spec.containers, has_image)) continue;
        if (const auto version = engines::dynamo_version(main_container_of(*pod)))
          oldest = std::min(*version, oldest.value_or(*version));
      }
    }
    return oldest;
  }

  // A terminating pod counts until it is unready. From then on it only finishes its answers.
  [[nodiscard]] bool may_serve(const kube::Pod& pod) const {
    if (!pod.metadata.deleting()) return !kube::ended(pod);
    return kube::is_ready(pod) && is_draining(pod, now_);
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

  [[nodiscard]] bool has_blind_frontend(const std::string& suffix) const {
    const std::string wanted = engines::suffixed_namespace(
        dynamo_namespace(graph_.metadata.ns, graph_.metadata.name, {}), suffix);
    const auto sees = [&](const kube::Container& container) {
      return engines::frontend_sees(kinds::container_fields(container), wanted);
    };
    const auto is_blind = [&](const auto& pod) {
      return may_serve(*pod) && std::ranges::none_of(pod->spec.containers, sees);
    };
    // A takeover cannot wait: it would then take the stored workers for the edited ones.
    const auto is_foreign = [](const Member& worker) {
      return worker.state.stored ? worker.state.stored->metadata.annotation(kSource).empty()
                                 : worker.state.workload != nullptr;
    };
    return std::ranges::none_of(workers_, is_foreign) &&
           std::ranges::any_of(frontends_, [&](const Member& frontend) {
             return std::ranges::any_of(frontend.state.pods, is_blind);
           });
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
    return found;
  }

  const kinds::DynamoGraphDeployment& graph_;
  const ObservedGraph& observed_;
  WallTime now_;
  std::set<std::string> presumed_stock_;
  bool has_proven_other_program_ = false;
  std::vector<Member> workers_;
  std::vector<Member> frontends_;
  std::set<std::string> stored_;
  std::set<std::string> live_;
};

void postpone(const kinds::DynamoComponentDeployment& stored, Delay delay,
              RenderedComponent& rendered) {
  kube::Labels annotations = stored.metadata.annotations;
  if (const auto released = annotations.find(kReleasedPods);
      released != annotations.end() && delay == Delay::kLastStep)
    released->second = std::to_string(stored.spec.replicas.value_or(1));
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
                               const ObservedGraph& observed, const kinds::ServingFacts& facts,
                               WallTime now) {
  return GenerationPlanner(graph, observed, now).plan(facts);
}

void follow_plan(const GenerationPlan& plan, const ObservedGraph& observed,
                 RenderedGraph& rendered) {
  std::vector<Addition> notes = plan.notes;
  std::set<std::string> added;
  for (std::size_t i = 0; i < observed.components.size(); ++i) {
    if (!kinds::is_worker_type(observed.components[i].type)) continue;
    RenderedComponent& worker = rendered.components[i];
    for (Addition& note : std::exchange(notes, {})) worker.additions.push_back(std::move(note));
    if (plan.delay == Delay::kNone) continue;
    if (observed.states[i].stored) {
      postpone(*observed.states[i].stored, plan.delay, worker);
    } else {
      added.insert(worker.name);
    }
  }
  std::erase_if(rendered.components,
                [&](const RenderedComponent& one) { return added.contains(one.name); });
}

}  // namespace dynamod::controllers::graph
