#include "controllers/graph/generations/pacing.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/dynamo_settings.h"
#include "controllers/graph/weights/weights_choice.h"
#include "controllers/graph/weights/weights_rollout.h"
#include "controllers/graph/workload/workload.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {
namespace {

using Stage = RoleProgress::Stage;

constexpr std::int64_t kHeldSeconds = kNoProgressDeadline - 1;  // It must be below the deadline.

// Returns how many old pods the role may have lost at the pace of the slowest role.
std::int32_t in_step(const RoleProgress& role, std::span<const RoleProgress> roles) {
  std::int64_t replaced = role.replicas;
  for (const RoleProgress& other : roles) {
    if (other.replicas > 0)
      replaced =
          std::min(replaced, std::int64_t{other.new_serving} * role.replicas / other.replicas);
  }
  return static_cast<std::int32_t>(
      std::min<std::int64_t>(role.unavailable_max + replaced, role.replicas));
}

bool has_new_pair(std::span<const RoleProgress> roles) {
  const auto has_new_pod = [&](bool prefills) {
    return std::ranges::any_of(roles, [&](const RoleProgress& role) {
      return (role.stage == Stage::kPrefill) == prefills && role.new_serving > 0;
    });
  };
  return has_new_pod(true) && has_new_pod(false);
}

bool is_replaced(const RoleProgress& role) {
  return role.replicas > 0 && role.new_serving >= role.replicas;
}

// This role may have taken the only spare GPU. It gives one back, but the old generation keeps a
// pod in each stage. What it has given stays given, although no role lacks room while that pod is
// stopping.
std::int32_t given_back(const RoleProgress& role, std::span<const RoleProgress> roles) {
  const auto keeps_stage = [&](const RoleProgress& other) {
    return (other.stage == Stage::kPrefill) == (role.stage == Stage::kPrefill) &&
           other.old_serving > 0 && (!is_replaced(other) || &other > &role);
  };
  const auto has_given_all = [](const RoleProgress& other) {
    return other.lacks_room && other.gone() == other.replicas;
  };
  const bool may_end = std::ranges::any_of(roles, keeps_stage) ||
                       (has_new_pair(roles) && (role.gone() == role.replicas ||
                                                std::ranges::any_of(roles, has_given_all)));
  const std::int32_t most = std::min(role.new_serving, role.replicas - (may_end ? 0 : 1));
  return std::ranges::any_of(roles, &RoleProgress::lacks_room) ? most : std::min(most, role.gone());
}

std::int32_t released_pods(const RoleProgress& role, std::span<const RoleProgress> roles) {
  std::int32_t released = std::max(in_step(role, roles), given_back(role, roles));
  // If another role's last old pod holds the spare GPU, the role that waits must free its own.
  if (role.lacks_room && role.replicas > 1 && std::ranges::any_of(roles, is_replaced))
    released = std::max(released, role.new_serving + 1);
  return std::min(released, role.replicas);
}

// Once one stage may lose all its old pods, those of the other would only hold GPUs.
void release_unpaired_pods(std::span<const RoleProgress> roles, std::span<std::int32_t> released) {
  const auto has_ended = [&](bool prefills) {
    bool has_role = false;
    for (std::size_t i = 0; i < roles.size(); ++i) {
      if ((roles[i].stage == Stage::kPrefill) != prefills || roles[i].replicas == 0) continue;
      if (released[i] < roles[i].replicas) return false;
      has_role = true;
    }
    return has_role;
  };
  if (!has_ended(true) && !has_ended(false)) return;
  for (std::size_t i = 0; i < roles.size(); ++i) {
    if (roles[i].stage != Stage::kBoth) released[i] = roles[i].replicas;
  }
}

// The old prefill pods are kLeaving once all of them are free to go. A graph without such a role
// stays at kPaced.
enum class OldPrefill : std::uint8_t { kPaced, kLeaving, kGone };

OldPrefill old_prefill(std::span<const RoleProgress> roles,
                       std::span<const std::int32_t> released) {
  bool has_role = false;
  bool has_pod = false;
  for (std::size_t i = 0; i < roles.size(); ++i) {
    if (roles[i].stage != Stage::kPrefill) continue;
    if (released[i] < roles[i].replicas) return OldPrefill::kPaced;
    has_role |= roles[i].replicas > 0;
    has_pod |= roles[i].old_serving > 0 || roles[i].is_draining;
  }
  if (has_pod) return OldPrefill::kLeaving;
  return has_role ? OldPrefill::kGone : OldPrefill::kPaced;
}

}  // namespace

std::vector<std::int32_t> release_limits(std::span<const RoleProgress> roles, Coupling coupling) {
  std::vector<std::int32_t> released;
  for (const RoleProgress& role : roles) {
    released.push_back(coupling == Coupling::kNewGeneration ? released_pods(role, roles)
                                                            : in_step(role, std::span(&role, 1)));
  }
  if (coupling == Coupling::kSameGeneration) return released;
  release_unpaired_pods(roles, released);
  // Dynamo's frontend fails a request whose generation loses its last decode worker during the
  // prefill. But if the new generation cannot serve yet, waiting would only prolong the outage.
  if (old_prefill(roles, released) != OldPrefill::kLeaving || !has_new_pair(roles)) return released;
  for (std::size_t i = 0; i < roles.size(); ++i) {
    const RoleProgress& role = roles[i];
    if (role.stage != Stage::kPrefill)
      released[i] = std::min(released[i], std::max(role.replicas - 1, role.unavailable_max));
  }
  return released;
}

std::vector<RolePace> pace_update(std::span<const RoleProgress> roles, Coupling coupling,
                                  Handover handover) {
  const std::vector<std::int32_t> limits = release_limits(roles, coupling);
  const auto needs_gpus = [](const RoleProgress& role) { return role.new_serving < role.replicas; };
  std::vector<RolePace> paces;
  for (std::size_t i = 0; i < roles.size(); ++i) {
    const RoleProgress& role = roles[i];
    RolePace& pace = paces.emplace_back(RolePace{.released = limits[i]});
    if (handover != Handover::kDone)
      pace.released = std::min(pace.released, role.gone() + role.old_unready);
    if (std::ranges::count_if(roles, needs_gpus) == (needs_gpus(role) ? 1 : 0)) continue;
    const bool is_ahead = coupling == Coupling::kNewGeneration && limits[i] > in_step(role, roles);
    if (role.unavailable_max > 0 || is_ahead)
      pace.surge = pace.released == 0 || handover == Handover::kNeedsWorker ? 1 : 0;
    // It could not give back the GPU of its last new pod before the other roles have one each.
    const auto has_none = [&](const RoleProgress& other) {
      return &other != &role && other.replicas > 0 && other.new_serving == 0;
    };
    if (!pace.surge && coupling == Coupling::kNewGeneration && role.replicas > 1 &&
        std::ranges::any_of(roles, has_none))
      pace.surge = role.replicas - 1;
  }
  return paces;
}

RoleProgress role_at_start(const kinds::Component& worker) {
  RoleProgress role{.stage = worker.type == kinds::kDecode ? Stage::kDecode : Stage::kBoth,
                    .replicas = worker.replicas.value_or(1)};
  if (has_prefill_role(worker)) role.stage = Stage::kPrefill;
  kube::ObjectMeta pod{.annotations = kinds::template_annotations(worker.pod_template)};
  if (has_managed_weights(worker)) pod.annotations = with_weights_rollout(pod.annotations);
  std::int64_t unavailable = unavailable_pods_max(role.replicas, pod.annotation(kMaxSurge),
                                                  pod.annotation(kMaxUnavailable));
  if (is_recreated(worker)) unavailable = role.replicas;
  role.unavailable_max =
      static_cast<std::int32_t>(std::min<std::int64_t>(unavailable, role.replicas));
  return role;
}

bool is_recreated(const kinds::Component& worker) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(worker.pod_template)};
  return pod.annotation(kStrategy) == "Recreate";
}

void hold_old_pods(json::object& spec, const kube::ObjectMeta& component) {
  const std::string_view released = component.annotation(kReleasedPods);
  if (released.empty()) return;
  json::object& limits = make_object(make_object(spec, "strategy"), "rollingUpdate");
  limits["maxUnavailable"] = pods_or_percent(released);
  const auto allows_surge = [&] { return limits["maxSurge"] != 0 && limits["maxSurge"] != "0%"; };
  if (const std::string_view surge = component.annotation(kSurgePods);
      !surge.empty() && allows_surge())
    limits["maxSurge"] = pods_or_percent(surge);
  // Kubernetes refuses a strategy that allows neither a further pod nor a missing one.
  if (released == "0" && !allows_surge()) {
    limits["maxUnavailable"] = 1;
    spec["paused"] = true;
  }
  spec["progressDeadlineSeconds"] = kNoProgressDeadline;
  spec["minReadySeconds"] = kHeldSeconds;
}

bool holds_old_pods(const json::object& spec) {
  return integer_in(spec, "minReadySeconds") == kHeldSeconds;
}

}  // namespace dynamod::controllers::graph
