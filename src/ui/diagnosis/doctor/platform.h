// The checks for what differs between clusters: token keys, admission of pods, and what a worker's
// pod lacks for its node, its network or a mesh. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kube/metadata.h"
#include "ui/diagnosis/report.h"
#include "ui/shell_command.h"

namespace dynamod::diagnosis {

enum class PodFlaw : std::uint8_t {
  kIpv4Engine,      // The engine listens on IPv4, but the pod's address is IPv6.
  kUnboundedCache,  // The cache has no size, although the pod has a storage limit.
  kUnsharedHostPath,
  kLostGuarantee,
  kMissingProxy,
};

struct PlatformFacts {
  Result<> key_set = {};                   // the API server's /openid/v1/jwks
  std::set<kube::ObjectKey> denying = {};  // workers whose agents refuse the operator
  // Deployments of dynamod whose pods are not admitted, with the cause.
  std::map<kube::ObjectKey, std::string> refused = {};
  std::map<PodFlaw, std::set<kube::ObjectKey>> flawed = {};
  bool has_meshed_workers = false;

  void add_worker(const json::object& pod);
  void add_deployment(const json::object& deployment);
};

// One passed finding if nothing is wrong.
[[nodiscard]] std::vector<Finding> check_platform(const PlatformFacts& facts,
                                                  const ui::ShellCommands& commands);

}  // namespace dynamod::diagnosis
