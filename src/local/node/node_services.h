// What all parts of a node work with, and what its user can set.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/context.h"
#include "base/system/files.h"
#include "base/system/folders.h"
#include "base/system/offload.h"
#include "http/client/dialer.h"
#include "http/transport.h"
#include "kube/client/kube_client.h"
#include "local/node/image_map.h"
#include "local/node/pod_runtime.h"

namespace dynamod::runtime {
class EventRecorder;
}

namespace dynamod::node {

class EngineHook;

// All outlive the node.
struct NodeServices : Context {
  client::KubeClient& client;
  runtime::EventRecorder& events;
  PodRuntime& runtime;
  Files& files;
  Folders& folders;
  Offload& offload;
  http::Transport& probes;  // checks no certificates, uses no proxy
  http::Dialer& dialer;
};

// Whether containers can have their own view of the file system, and if not, why.
struct MountSupport {
  bool available = true;
  std::string problem = {};
};

struct NodeOptions {
  std::string name = "dynamod";
  std::string folder = {};  // for pods, their logs and their volumes
  std::vector<ImageMapping> images = {};
  std::map<std::string, std::string> machine_variables = {};  // of the node's own process

  std::int64_t cpus = 1;
  std::int64_t memory_bytes = std::int64_t{1} << 30;
  std::int64_t pods_max = 250;
  std::int64_t gpus = 0;
  bool virtual_gpus = false;  // more than the machine has: for mock engines
  MountSupport mounts = {};
  std::string memory_folder = {};  // "/dev/shm", or nothing
  EngineHook* engines = nullptr;   // It may be null, and otherwise outlives the node.
  // Unless it is "", agents share this adapter cache, which outlasts their pods.
  std::string cache_dir = {};

  // How pods reach the API server.
  std::string api_host = "127.0.0.1";
  std::uint16_t api_port = 443;
  std::string api_authorities_pem = {};

  // The first two numbers of all pods' addresses: two nodes on one machine should differ.
  std::string pod_network = "127.64";
  std::string host_ip = "127.0.0.1";
};

}  // namespace dynamod::node
