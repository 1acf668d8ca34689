// Lets the node's host fit a container to the machine at each of its starts. The pod's
// specification stays as it was written.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/async.h"
#include "local/shim/protocol.h"

namespace dynamod::node {

struct ContainerLaunch {
  std::string pod = {};
  std::string virtualenv = {};  // of the image's mapping
  std::vector<std::string> words = {};
  std::map<std::string, std::string> variables = {};
  std::vector<shim::Mount> mounts = {};
  std::string directory = {};           // its working directory
  bool has_assigned_gpus = false;       // Its CUDA_VISIBLE_DEVICES is the node's.
  std::vector<std::string> notes = {};  // Each becomes an event of the pod.
};

class EngineHook {
 public:
  virtual ~EngineHook() = default;

  // Returns the node's GPUs in the order in which pods should get them. It may leave some out.
  [[nodiscard]] virtual Task<std::vector<std::int64_t>> preferred_gpus() = 0;

  // Returns the launch with further flags, variables and notes. After an error the container waits,
  // and the node asks again.
  [[nodiscard]] virtual Async<ContainerLaunch> fit(ContainerLaunch launch) = 0;
};

}  // namespace dynamod::node
