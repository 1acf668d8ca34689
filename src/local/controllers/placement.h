// Whether a pod fits on a node, and which node it goes to. Pure. The checks, their order and their
// words are those of Kubernetes' scheduler; affinity between pods and topology spread are not
// asked: with one node they decide nothing that a user wants.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "local/controllers/pod.h"

namespace dynamod::controllers::builtin {

using NodePtr = std::shared_ptr<const Node>;

struct NodeLoad {
  NodePtr node;
  Pods pods = {};  // those that are bound there and have not ended
};

// "Insufficient nvidia.com/gpu", "node(s) had untolerated taint(s)"; none when it fits.
[[nodiscard]] std::vector<std::string> unfit_reasons(const Pod& pod, const NodeLoad& load);

struct Placement {
  std::string node = {};     // "" when it fits nowhere
  std::string message = {};  // "0/1 nodes are available: 1 Insufficient nvidia.com/gpu."
};

[[nodiscard]] Placement place(const Pod& pod, const std::vector<NodeLoad>& nodes);

[[nodiscard]] bool tolerates(const Pod& pod, const Taint& taint);

}  // namespace dynamod::controllers::builtin
