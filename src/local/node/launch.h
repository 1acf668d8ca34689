// From a container's spec to a request that its supervisor understands: image, command, variables,
// mounts. Each thing that can be wrong is told in kubelet's words.
#pragma once

#include <string>
#include <vector>

#include "local/node/node_services.h"
#include "local/node/pod_volumes.h"

namespace dynamod::node {

// Why a container does not start, as its waiting state says it.
struct LaunchProblem {
  std::string reason = {};  // "" for a volume: the container is still being created
  std::string message = {};
};

// What is known before the start.
struct LaunchInput {
  PodPtr pod = {};
  std::size_t container = 0;  // of spec.containers
  std::int64_t attempt = 0;
  std::string run_id = {};
  std::string gpus = {};  // CUDA_VISIBLE_DEVICES, when it asked for any
};

struct Launch {
  shim::StartRequest request = {};
  LaunchProblem problem = {};           // a message: there is no request
  std::vector<std::string> notes = {};  // what the EngineHook has chosen
};

class Launcher {
 public:
  // All outlive it.
  Launcher(NodeServices& services, const NodeOptions& options, const PodSpec& spec,
           PodVolumes& volumes, PodPlace place, std::string pod_folder)
      : services_(services),
        options_(options),
        spec_(spec),
        volumes_(volumes),
        place_(std::move(place)),
        folder_(std::move(pod_folder)) {}

  [[nodiscard]] Task<Launch> prepare(LaunchInput input);

 private:
  Async<ConfigSources> fetch_sources(std::string ns, ConfigNames names);
  [[nodiscard]] Variables given_variables(const PodObject& pod, const ContainerSpec& container,
                                          const std::string& gpus) const;

  NodeServices& services_;
  const NodeOptions& options_;
  const PodSpec& spec_;
  PodVolumes& volumes_;
  PodPlace place_;
  std::string folder_;
};

// Where a container's termination message ends up on this machine, or "": its path is in /dev,
// which containers share with the machine.
[[nodiscard]] std::string termination_file(const std::string& pod_folder,
                                           const ContainerSpec& container, std::int64_t attempt);

// The program and its arguments: the container's command and args, or what the image says.
// kInvalid: `no command specified`.
[[nodiscard]] Result<std::vector<std::string>> command_line(const ContainerSpec& container,
                                                            const ImageMapping* mapping,
                                                            const Variables& variables);

}  // namespace dynamod::node
