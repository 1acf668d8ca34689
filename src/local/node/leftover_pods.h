// Pods that run on after their node was killed: how to find and stop them without an API server.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "base/system/files.h"
#include "base/system/folders.h"
#include "kube/metadata.h"
#include "local/node/pod_runtime.h"

namespace dynamod::node {

// Stores what the functions below and `dynamod logs` need to know of a pod, in its directory.
inline constexpr const char* kPodRecord = "/pod.json";
[[nodiscard]] Result<> write_pod_record(Folders& folders, const std::string& pod_folder,
                                        const kube::ObjectMeta& pod, Duration grace);

struct LeftoverPod {
  std::string name = {};  // "namespace/name"; the UID if an older release started the pod
  Duration grace = {};
  std::vector<shim::RunStatus> runs = {};
  std::shared_ptr<PodSupervisor> supervisor = nullptr;
};

// All outlive the calls.
struct LeftoverServices {
  Executor executor;
  Clock& clock;
  const Files& files;
  const Folders& folders;
  PodRuntime& runtime;
};

// The pods in a node's directory that have a supervisor. One that does not answer has no runs.
[[nodiscard]] Async<std::vector<LeftoverPod>> find_leftover_pods(LeftoverServices services,
                                                                 std::string node_folder);

// Stops all pods at once: SIGTERM, then SIGKILL after each one's grace period. Returns when their
// supervisors have exited, or with an error that names those that did not.
[[nodiscard]] Async<> stop_leftover_pods(LeftoverServices services, std::vector<LeftoverPod> pods);

}  // namespace dynamod::node
