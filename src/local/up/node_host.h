// A node on this very machine: its doors, what the machine has, and the node on top of them. Used
// by `dynamod up`, and by the hidden `dynamod node`, which joins any API server.
#pragma once

#include <memory>
#include <string>

#include "base/system/env.h"
#include "base/system/process_doors.h"
#include "base/system/process_socket.h"
#include "base/system/processes.h"
#include "http/client/curl_transport.h"
#include "http/client/dialer.h"
#include "kube/runtime/event_recorder.h"
#include "local/node/node.h"
#include "local/node/shim_runtime.h"
#include "local/up/gpus.h"
#include "local/up/pod_network.h"

namespace dynamod::cli {

struct NodeFlags {
  std::string name = {};                        // empty: the host name
  std::string folder = {};                      // for pods, logs, volumes
  std::string image_map = {};                   // a file; empty: no image has an environment
  std::vector<node::ImageMapping> images = {};  // after those of the file
  int gpus = -1;                                // those found
  Gpus found_gpus = {};
  node::EngineHook* engines = nullptr;  // See NodeOptions.
  std::string pod_network = {};         // "10.1": of pods' addresses; empty: a part of 127.0.0.0/8
  std::string cache_dir = {};           // See NodeOptions.
};

// How pods reach the API server.
struct ApiPlace {
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;
  std::string authorities_pem = {};
};

// The mapping of dynamod's own image to this program.
[[nodiscard]] node::ImageMapping own_image();
// Tries to give a process a mount namespace of its own, in the scratch directory `folder`.
[[nodiscard]] Async<node::MountSupport> check_mounts(Processes& processes, Folders& folders,
                                                     const Env& env, std::string folder);

class NodeHost {
 public:
  // All outlive the host.
  NodeHost(ProcessDoors& doors, Offload& offload, client::KubeClient& client, const Env& env);
  ~NodeHost();

  // Looks at the machine and begins. Errors: a bad image map, a folder that cannot be made.
  [[nodiscard]] Async<> start(NodeFlags flags, ApiPlace api);
  // The error names the pods that should have ended and still run.
  [[nodiscard]] Async<> stop(node::PodsAfter pods);

  // After start(). Waits until the status of every pod says what is left of it.
  [[nodiscard]] Async<> wait_settled() { return node_->wait_settled(); }

  [[nodiscard]] kube::PodStreams& streams() { return node_->streams(); }

 private:
  Async<> stop_leftovers();
  Async<node::NodeOptions> look_at_machine(NodeFlags flags, ApiPlace api);

  ProcessDoors& doors_;
  Offload& offload_;
  client::KubeClient& client_;
  const Env& env_;
  std::unique_ptr<Processes> processes_;
  std::unique_ptr<LocalSockets> sockets_;
  std::unique_ptr<Folders> folders_;
  std::unique_ptr<http::CurlTransport> probes_;
  std::unique_ptr<http::Dialer> dialer_;
  node::ShimRuntime runtime_;
  std::string folder_;
  PodNetwork network_;
  std::unique_ptr<runtime::EventRecorder> events_;
  std::unique_ptr<node::Node> node_;
};

}  // namespace dynamod::cli
