// What a gateway needs to know about a worker's pod. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/text/url.h"
#include "kube/pod.h"
#include "protocol/engines/route_rules.h"
#include "protocol/engines/salt_gaps.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::gateway {

// Where inference requests go.
enum class Upstream : std::uint8_t { kAgents, kFrontend };

// Without it, a worker's agent is not used.
[[nodiscard]] constexpr std::string_view needed_capability(Upstream upstream) {
  return upstream == Upstream::kAgents ? placement::kCanCarry : placement::kCanEnsure;
}

// An adapter must be loaded on a worker of each role. Aggregated workers count as kDecode.
enum class Role : std::uint8_t { kDecode, kPrefill };

struct WorkerPod {
  std::string name = {};
  std::string uid = {};
  std::string base = {};  // "" if the pod has only the hash of the name
  Role role = Role::kDecode;
  Url address = {};
  bool is_terminating = false;
  std::optional<engines::EngineKind> engine = {};       // It comes from the agent's --engine flag.
  engines::SaltGap salt_gap = engines::SaltGap::kNone;  // The engine's flags may open this one.
  // The engine's command line lets it run this many at a time. It is read only with
  // Upstream::kFrontend.
  std::uint32_t sequences = 0;
  // These are likewise read only in front of Dynamo.
  std::string served_name = {};
  std::uint64_t generation = 0;  // The frontend pairs only workers with equal values.
  bool overrides_kv = false;     // The worker states a router mode of its own, other than `kv`.
  bool is_dynamo_sglang = false;
  std::optional<engines::EngineVersion> dynamo_version = {};

  friend bool operator==(const WorkerPod&, const WorkerPod&) = default;
};

// Returns nothing for a pod that cannot get requests. An agent reports its own readiness, while
// Dynamo's frontend uses only pods that are ready and not terminating.
[[nodiscard]] std::optional<WorkerPod> read_worker_pod(const kube::Pod& pod, Upstream upstream);

}  // namespace dynamod::gateway
