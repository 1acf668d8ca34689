// What rendering, the operator and the agent agree on about a pod whose base weights are managed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::weights {

// On a graph, a worker or an injected workload, this names the base DynamoModels that its engine
// starts from, in the form that parse_references() reads.
inline constexpr std::string_view kAnnotation = "dynamod.dev/weights";
// Beside it: a quantity, the size of the emptyDir for the weights.
inline constexpr std::string_view kSizeAnnotation = "dynamod.dev/weights-size";
// "true" on each such pod, followers included. The operator watches these pods.
inline constexpr std::string_view kPodLabel = "dynamod.dev/managed-weights";
// The operator sets it on such a pod, with a Reason. It is no readiness gate.
inline constexpr std::string_view kPodCondition = "dynamod.dev/WeightsReady";
// The volume of the files. A user may define it, and pods may share it.
inline constexpr std::string_view kFilesVolume = "dynamod-weights";
// The volume of the pod's own hub cache, whose links lead into the files' volume.
inline constexpr std::string_view kHubVolume = "dynamod-hub";

// Variables of the agent's container. The operator reads them too, since they cannot change.
inline constexpr std::string_view kReferencesVariable = "DYNAMOD_WEIGHTS";
// Where the two volumes are mounted, at the same paths as in the engine's container.
inline constexpr std::string_view kFilesDirVariable = "DYNAMOD_WEIGHTS_DIR";
inline constexpr std::string_view kHubDirVariable = "DYNAMOD_HUB_DIR";
// The size in bytes at which the kubelet would evict the pod for the files' volume.
inline constexpr std::string_view kSizeVariable = "DYNAMOD_WEIGHTS_SIZE";
// The engine's model argument and its --revision, if they are known. The agent ignores both.
inline constexpr std::string_view kEngineModelVariable = "DYNAMOD_WEIGHTS_MODEL";
inline constexpr std::string_view kEngineRevisionVariable = "DYNAMOD_WEIGHTS_REVISION";

// GET on the agent's port, without a token: 200 once all weights are in the hub cache, else 503.
inline constexpr std::string_view kReadyPath = "/weights/ready";

// The main model and its draft models.
inline constexpr std::size_t kReferencesMax = 8;

struct Reference {
  std::string name;         // Names a DynamoModel in the pod's namespace.
  std::string digest = {};  // "sha256:<hex>" or ""; it also approves the model's Python files

  friend bool operator==(const Reference&, const Reference&) = default;
};

// "qwen3, draft@sha256:<hex>". Error kInvalid, whose message follows the annotation's name.
[[nodiscard]] Result<std::vector<Reference>> parse_references(std::string_view text);

// Whether engines can look a model up under this name in a hub cache: NAME or ORGANISATION/NAME.
[[nodiscard]] bool is_repository_name(std::string_view name);

// A cache on the node's disk keeps this share free, which is above the kubelet's eviction
// thresholds.
inline constexpr unsigned kNodeFreePercent = 20;

// The bytes of weights that fit into a volume of that size. The rest is for the cache's records
// and for partly used blocks.
[[nodiscard]] std::uint64_t room_in_volume(std::uint64_t volume_bytes);
// The smallest value of kSizeAnnotation, in whole Mi or Gi, that has room for that many bytes.
[[nodiscard]] std::string size_to_set(std::uint64_t weights_bytes);

}  // namespace dynamod::weights
