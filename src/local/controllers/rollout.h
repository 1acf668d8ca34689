// What a Deployment does next: which ReplicaSet is the new one, how all of them are sized, which
// old ones go, and what its status says. Pure. The steps and their order are those of Kubernetes'
// deployment controller, so that `kubectl rollout` sees what it knows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "local/controllers/workloads.h"

namespace dynamod::controllers::builtin {

using ReplicaSetPtr = std::shared_ptr<const ReplicaSet>;

inline constexpr const char* kRevision = "deployment.kubernetes.io/revision";

struct RolloutWorld {
  std::shared_ptr<const Deployment> deployment;
  std::vector<ReplicaSetPtr> sets = {};  // its own
  std::set<std::string> running = {};    // uids of those that have pods which have not ended
};

struct RolloutPlan {
  struct Change {
    ReplicaSetPtr set;
    json::value patch;  // merge patch of metadata and spec
  };

  std::optional<json::value> create = {};  // the new ReplicaSet
  std::vector<Change> changes = {};
  std::vector<ReplicaSetPtr> remove = {};
  std::string revision = {};  // for the Deployment's annotation; "" leaves it
  DeploymentStatus status = {};
  std::vector<std::string> events = {};  // Normal, ScalingReplicaSet
  std::optional<Duration> look_again = {};
};

[[nodiscard]] RolloutPlan plan_rollout(const RolloutWorld& world, WallTime now);

// Equal but for the pod-template-hash label.
[[nodiscard]] bool same_template(const json::value& a, const json::value& b);
// The value of the pod-template-hash label; another one for each collision.
[[nodiscard]] std::string template_hash(const json::value& pod_template, std::int32_t collisions);

enum class Rounding : std::uint8_t { kDown, kUp };

// A number, or a percentage of `whole`; what is neither is 0.
[[nodiscard]] std::int32_t scaled_value(const json::value& value, std::int32_t whole,
                                        Rounding rounding);

// The pods a roll may add and may miss, from numbers or percentages.
struct RolloutBounds {
  std::int32_t surge = 0;
  std::int32_t unavailable = 0;

  friend bool operator==(const RolloutBounds&, const RolloutBounds&) = default;
};

[[nodiscard]] RolloutBounds rollout_bounds(const DeploymentSpec& spec);

}  // namespace dynamod::controllers::builtin
