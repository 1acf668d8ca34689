#include "controllers/graph/idle/idle_step.h"

#include <chrono>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace dynamod::controllers::graph {

namespace {

using kinds::IdleReason;
using kinds::IdleState;

// After a stop that is taken back at once, Kubernetes may still delete pods that look ready.
constexpr Duration kWakingMin = std::chrono::seconds(3);
// An older answer of a gateway, as after a stall of the operator, proves nothing.
constexpr Duration kAnswerAgeMax = std::chrono::seconds(3);

IdleStep stay(IdleReason reason, std::string_view why, bool restarts_quiet_time = false) {
  return {IdleState::kAwake, reason, fmt::format("stay, because {}", why), restarts_quiet_time};
}

IdleStep idle() {
  return {IdleState::kIdle, IdleReason::kIdle, "are stopped, and the next request starts them"};
}

IdleStep waking(IdleState state, const IdleScene& scene) {
  const bool lacks_room = scene.state != IdleState::kIdle &&
                          scene.pods == PodProgress::kAwaitRoom &&
                          scene.now - scene.woken_at >= kWakingMin;
  if (!lacks_room) return {state, IdleReason::kWaking, "are waking", true};
  return {state, IdleReason::kWaking,
          fmt::format("are waking, and wait for a node with room{}{}",
                      scene.pod_trouble.empty() ? "" : ": ", scene.pod_trouble)};
}

std::string_view kept_text(kinds::ModelNeeds::Kept kept) {
  switch (kept) {
    case kinds::ModelNeeds::Kept::kPublished:
      return "published";
    case kinds::ModelNeeds::Kept::kSuspended:
      return "suspended";
    case kinds::ModelNeeds::Kept::kLastGood:
      return "last good";
  }
  std::unreachable();
}

// Returns why idling is off for this graph, if it is.
std::optional<IdleStep> unusable_setting(const IdleScene& scene) {
  if (!scene.idle_after) {
    return stay(
        IdleReason::kInvalidDuration,
        fmt::format("in {}, {}", kinds::kIdleAfterAnnotation, scene.idle_after.error().message),
        true);
  }
  if (*scene.idle_after == Duration::zero()) return stay(IdleReason::kInUse, "idling is off", true);
  if (scene.has_gateway) return std::nullopt;
  return stay(IdleReason::kNoGateway,
              "only a gateway can wake them: give the graph the annotation dynamod.dev/gateway: "
              "\"true\"",
              true);
}

// Returns what keeps the workers running, apart from the state of their pods.
std::optional<IdleStep> obstacle(const IdleScene& scene) {
  if (std::optional<IdleStep> step = unusable_setting(scene)) return step;
  if (scene.is_edited || scene.is_updating)
    return stay(IdleReason::kUpdating, "they are being updated", true);
  if (!scene.models) return stay(IdleReason::kUpdating, "their models have not been listed yet");
  const kinds::ModelNeeds& models = *scene.models;
  if (models.is_never_reloaded) {
    return stay(IdleReason::kOnlyInCache,
                fmt::format("new workers would not load the {} version of the model {}: resume, "
                            "fix or delete it",
                            kept_text(models.kept), models.only_in_cache));
  }
  if (!models.only_in_cache.empty() && !scene.cache_outlives_pods) {
    return stay(IdleReason::kOnlyInCache,
                fmt::format("the {} version of the model {} may exist only in their cache: put "
                            "the adapter cache on a persistent volume",
                            kept_text(models.kept), models.only_in_cache));
  }
  const DemandFacts& demand = scene.demand;
  if (!demand.doubt.empty()) return stay(IdleReason::kGatewayUnreachable, demand.doubt);
  if (demand.quiet_until - demand.quiet_from < *scene.idle_after ||
      scene.now - demand.quiet_until > kAnswerAgeMax)
    return IdleStep{.message = "stop once they have had no request for the idle time"};
  // While no worker can run, every model awaits its load.
  const bool may_load = models.edited.empty() && scene.pods != PodProgress::kAwaitRoom;
  const std::string& busy = may_load ? models.loading : models.edited;
  if (busy.empty()) return std::nullopt;
  return stay(IdleReason::kUpdating, fmt::format("the model {} is being updated", busy));
}

IdleStep step_while_awake(const IdleScene& scene) {
  std::optional<IdleStep> step = obstacle(scene);
  if (scene.pods == PodProgress::kServing) return step.value_or(idle());
  if (step && step->restarts_quiet_time) return *step;
  return stay(IdleReason::kWorkersNotReady, "some of them are not ready", true);
}

IdleStep step_while_idle(const IdleScene& scene) {
  if (scene.is_edited) return waking(IdleState::kStarting, scene);
  const DemandFacts& demand = scene.demand;
  const bool is_needed = unusable_setting(scene) || demand.may_hold_unseen ||
                         demand.has_had_request || (scene.models && !scene.models->edited.empty());
  return is_needed ? waking(IdleState::kWaking, scene) : idle();
}

IdleStep step_while_waking(const IdleScene& scene) {
  if (scene.is_edited) return waking(IdleState::kStarting, scene);
  if (scene.pods == PodProgress::kHopeless)
    return {IdleState::kWakeFailed, IdleReason::kWakeFailed, "cannot start: " + scene.pod_trouble,
            true};
  const bool is_proven = scene.state == IdleState::kWaking;
  // Otherwise two base models could each keep a part of the GPUs that the other needs.
  if (is_proven && scene.pods == PodProgress::kAwaitRoom) {
    // Every model counts as loading until there are workers.
    IdleScene unloaded = scene;
    if (unloaded.models) unloaded.models->loading.clear();
    if (!obstacle(unloaded)) return idle();
  }
  const bool is_done = scene.pods >= PodProgress::kSomeFail && scene.models &&
                       scene.models->loading.empty() && scene.now - scene.woken_at >= kWakingMin;
  if (!is_done) return waking(is_proven ? IdleState::kWaking : IdleState::kStarting, scene);
  IdleStep awake = step_while_awake(scene);
  if (awake.state == IdleState::kIdle) awake = stay(IdleReason::kInUse, "they have just started");
  awake.restarts_quiet_time = true;
  return awake;
}

}  // namespace

IdleStep next_idle_step(const IdleScene& scene) {
  if (!scene.wants_replicas) {
    return {IdleState::kAwake, IdleReason::kScaledToZero,
            "have zero replicas in the graph, which no request changes", true};
  }
  if (scene.edit_stops_all) return waking(IdleState::kStarting, scene);
  if (scene.state == IdleState::kAwake) return step_while_awake(scene);
  return scene.state == IdleState::kIdle ? step_while_idle(scene) : step_while_waking(scene);
}

}  // namespace dynamod::controllers::graph
