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

std::int32_t released_pods(const RoleProgress& role, std::span<const RoleProgress> roles) {
  std::int64_t replaced = role.replicas;
  for (const RoleProgress& other : roles) {
    if (other.replicas > 0)
      replaced =
          std::min(replaced, std::int64_t{other.new_serving} * role.replicas / other.replicas);
  }
  std::int64_t released = role.unavailable_max + replaced;
  // This role may have taken the only spare GPU. It gives one back, but keeps its last old pod.
  if (std::ranges::any_of(roles, &RoleProgress::lacks_room))
    released = std::max<std::int64_t>(released, std::min(role.new_serving, role.replicas - 1));
  // If that last pod holds the spare GPU, the role that waits must free one of its own.
  const auto is_replaced = [](const RoleProgress& other) {
    return other.replicas > 0 && other.new_serving >= other.replicas;
  };
  if (role.lacks_room && role.replicas > 1 && std::ranges::any_of(roles, is_replaced))
    released = std::max<std::int64_t>(released, role.new_serving + 1);
  return static_cast<std::int32_t>(std::min<std::int64_t>(released, role.replicas));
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

bool has_new_pair(std::span<const RoleProgress> roles) {
  const auto has_new_pod = [&](bool prefills) {
    return std::ranges::any_of(roles, [&](const RoleProgress& role) {
      return (role.stage == Stage::kPrefill) == prefills && role.new_serving > 0;
    });
  };
  return has_new_pod(true) && has_new_pod(false);
}

// The next pod waits until the previous one has ended and its adapters have other holders.
// Kubernetes refuses a strategy that allows neither a surge nor an unavailable pod, so the limit is
// 0 only if the user's is.
std::int32_t one_at_a_time(const RoleProgress& role) {
  const std::int32_t lost = role.replicas - role.old_serving;
  const bool waits = role.is_draining || role.copies == kinds::CopySupply::kRefilling;
  return std::max(waits ? lost : lost + 1, std::min(role.unavailable_max, 1));
}

}  // namespace

std::vector<std::int32_t> pace_update(std::span<const RoleProgress> roles) {
  std::vector<std::int32_t> released;
  for (const RoleProgress& role : roles) released.push_back(released_pods(role, roles));
  release_unpaired_pods(roles, released);
  const OldPrefill prefill = old_prefill(roles, released);
  // Dynamo's frontend fails a request whose generation loses its last decode worker during the
  // prefill. But if the new generation cannot serve yet, waiting would only prolong the outage.
  const bool keeps_decode_pod = prefill == OldPrefill::kLeaving && has_new_pair(roles);
  for (std::size_t i = 0; i < roles.size(); ++i) {
    const RoleProgress& role = roles[i];
    if (keeps_decode_pod && role.stage != Stage::kPrefill)
      released[i] = std::min(released[i], std::max(role.replicas - 1, role.unavailable_max));
    const bool is_unpaired = prefill == OldPrefill::kGone && role.stage == Stage::kDecode;
    if (role.copies != kinds::CopySupply::kAmple && !is_unpaired)
      released[i] = std::min(released[i], one_at_a_time(role));
  }
  return released;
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

void hold_old_pods(json::object& spec, std::string_view released) {
  make_object(make_object(spec, "strategy"), "rollingUpdate")["maxUnavailable"] =
      pods_or_percent(released);
  spec["progressDeadlineSeconds"] = kNoProgressDeadline;
  spec["minReadySeconds"] = kNoProgressDeadline - 1;  // It must be below the deadline.
}

}  // namespace dynamod::controllers::graph
