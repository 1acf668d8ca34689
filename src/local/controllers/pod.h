// core/v1 Pod and Node, as the controllers and the scheduler read them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "kube/metadata.h"
#include "kube/pod.h"

namespace dynamod::controllers::builtin {

using Quantities = std::map<std::string, std::string>;  // "cpu": "500m"

struct ContainerPort {
  std::string name = {};
  std::int32_t container_port = 0;
  std::int32_t host_port = 0;
  std::string protocol = {};

  static constexpr void fields(auto&& field) {
    field("name", &ContainerPort::name);
    field("containerPort", &ContainerPort::container_port);
    field("hostPort", &ContainerPort::host_port);
    field("protocol", &ContainerPort::protocol);
  }
};

struct ContainerResources {
  Quantities requests = {};

  static constexpr void fields(auto&& field) { field("requests", &ContainerResources::requests); }
};

struct Container {
  std::vector<ContainerPort> ports = {};
  ContainerResources resources = {};
  std::string restart_policy = {};  // of an init container: "Always" makes it a sidecar

  static constexpr void fields(auto&& field) {
    field("ports", &Container::ports);
    field("resources", &Container::resources);
    field("restartPolicy", &Container::restart_policy);
  }
};

struct Toleration {
  std::string key = {};
  std::string op = {};  // "Equal" (or ""), "Exists"
  std::string value = {};
  std::string effect = {};
  std::optional<std::int64_t> seconds = {};

  static constexpr void fields(auto&& field) {
    field("key", &Toleration::key);
    field("operator", &Toleration::op);
    field("value", &Toleration::value);
    field("effect", &Toleration::effect);
    field("tolerationSeconds", &Toleration::seconds);
  }
};

struct PodSpec {
  std::string node_name = {};
  std::string scheduler_name = {};
  std::string hostname = {};
  std::string subdomain = {};
  std::vector<Container> containers = {};
  std::vector<Container> init_containers = {};
  Quantities overhead = {};
  kube::Labels node_selector = {};
  json::value affinity = {};
  std::vector<Toleration> tolerations = {};
  json::value scheduling_gates = {};

  static constexpr void fields(auto&& field) {
    field("nodeName", &PodSpec::node_name);
    field("schedulerName", &PodSpec::scheduler_name);
    field("hostname", &PodSpec::hostname);
    field("subdomain", &PodSpec::subdomain);
    field("containers", &PodSpec::containers);
    field("initContainers", &PodSpec::init_containers);
    field("overhead", &PodSpec::overhead);
    field("nodeSelector", &PodSpec::node_selector);
    field("affinity", &PodSpec::affinity);
    field("tolerations", &PodSpec::tolerations);
    field("schedulingGates", &PodSpec::scheduling_gates);
  }
};

struct Pod {
  static constexpr kube::ResourceType kType = kube::Pod::kType;

  kube::ObjectMeta metadata = {};
  PodSpec spec = {};
  kube::PodStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &Pod::metadata);
    field("spec", &Pod::spec);
    field("status", &Pod::status);
  }
};

using PodPtr = std::shared_ptr<const Pod>;
using Pods = std::vector<PodPtr>;

// Null when there is none of that type.
[[nodiscard]] const kube::PodCondition* find_condition(const Pod& pod, std::string_view type);
[[nodiscard]] bool is_ready(const Pod& pod);
// Phase Succeeded or Failed.
[[nodiscard]] bool ended(const Pod& pod);
// Neither ended nor being deleted.
[[nodiscard]] bool is_active(const Pod& pod);
// Ready since `min_ready_seconds` at least. When it will be so (while Ready stays): available_at().
[[nodiscard]] bool is_available(const Pod& pod, std::int32_t min_ready_seconds, WallTime now);
// Nothing for a pod that is not ready.
[[nodiscard]] std::optional<WallTime> available_at(const Pod& pod, std::int32_t min_ready_seconds);

struct Taint {
  std::string key = {};
  std::string value = {};
  std::string effect = {};
  std::optional<WallTime> time_added = {};

  static constexpr void fields(auto&& field) {
    field("key", &Taint::key, kube::kRequired);
    field("value", &Taint::value);
    field("effect", &Taint::effect, kube::kRequired);
    field("timeAdded", &Taint::time_added);
  }

  friend bool operator==(const Taint&, const Taint&) = default;
};

struct NodeSpec {
  bool unschedulable = false;
  std::vector<Taint> taints = {};

  static constexpr void fields(auto&& field) {
    field("unschedulable", &NodeSpec::unschedulable);
    field("taints", &NodeSpec::taints);
  }
};

struct NodeStatus {
  Quantities allocatable = {};
  std::vector<kube::PodCondition> conditions = {};  // of the same form

  static constexpr void fields(auto&& field) {
    field("allocatable", &NodeStatus::allocatable);
    field("conditions", &NodeStatus::conditions);
  }
};

struct Node {
  static constexpr kube::ResourceType kType{"", "v1", "nodes", "Node", false};

  kube::ObjectMeta metadata = {};
  NodeSpec spec = {};
  NodeStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &Node::metadata);
    field("spec", &Node::spec);
    field("status", &Node::status);
  }
};

}  // namespace dynamod::controllers::builtin
