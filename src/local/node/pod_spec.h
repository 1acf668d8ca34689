// What the node must know of a pod, read once from the object: containers in the order in which
// they start, probes with their defaults, ends.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "kube/metadata.h"
#include "kube/resource.h"

namespace dynamod::node {

// As the informer keeps it: the whole object.
struct PodObject {
  static constexpr kube::ResourceType kType{"", "v1", "pods", "Pod"};

  kube::ObjectMeta metadata = {};
  json::value spec = {};
  json::value status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &PodObject::metadata);
    field("spec", &PodObject::spec);
    field("status", &PodObject::status);
  }
};

using PodPtr = std::shared_ptr<const PodObject>;

enum class ProbeKind : std::uint8_t { kStartup, kLiveness, kReadiness };
[[nodiscard]] std::string_view to_string(ProbeKind kind);  // "Startup", as in events

// One way of asking a container something: a probe's, or a lifecycle hook's.
struct Handler {
  enum class Kind : std::uint8_t { kHttp, kTcp, kExec, kGrpc, kSleep };

  Kind kind = Kind::kExec;
  std::vector<std::string> command = {};
  std::string scheme = {};  // "http", "https"
  std::string host = {};    // empty: the pod's
  std::uint16_t port = 0;
  std::string path = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string service = {};  // of gRPC
  Duration sleep{};
};

struct Probe {
  Handler handler = {};
  Duration initial_delay{};
  Duration period = std::chrono::seconds(10);
  Duration timeout = std::chrono::seconds(1);
  int successes = 1;
  int failures = 3;
  std::optional<Duration> grace = {};  // of the end that a failure brings
};

enum class RestartPolicy : std::uint8_t { kAlways, kOnFailure, kNever };

struct ContainerSpec {
  enum class Role : std::uint8_t {
    kInit,     // runs to its end before the next starts
    kSidecar,  // an init container that stays: the next starts when it has started
    kMain,
  };

  Role role = Role::kMain;
  std::string name = {};
  std::string image = {};
  json::object json = {};  // all of it: env, mounts, resources
  RestartPolicy restart = RestartPolicy::kAlways;
  std::optional<Probe> startup = {};
  std::optional<Probe> liveness = {};
  std::optional<Probe> readiness = {};
  std::optional<Handler> post_start = {};
  std::optional<Handler> pre_stop = {};

  [[nodiscard]] const std::optional<Probe>& probe(ProbeKind kind) const;
};

struct PodSpec {
  std::vector<ContainerSpec> containers = {};  // init containers first
  RestartPolicy restart = RestartPolicy::kAlways;
  Duration grace = std::chrono::seconds(30);
  // A shorter one for when the node itself stops, if dynamod has lengthened the pod's stop.
  std::optional<Duration> shutdown_grace = {};
  bool host_network = false;
  std::optional<Duration> active_deadline = {};
  std::vector<std::string> readiness_gates = {};
};

[[nodiscard]] PodSpec read_pod_spec(const PodObject& pod);

// "web-0_default(uid)": how kubelet names a pod in messages.
[[nodiscard]] std::string pod_text(const PodObject& pod);

}  // namespace dynamod::node
