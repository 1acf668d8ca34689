// Reading a pod's spec. The API server has checked it and filled in the defaults; what is absent
// all the same reads as the default.
#include "local/node/pod_spec.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/number.h"
#include "kinds/stop_periods.h"

namespace dynamod::node {

namespace {

Duration seconds_in(const json::object& object, std::string_view name, std::int64_t otherwise) {
  return std::chrono::seconds(integer_in(object, name, otherwise));
}

// A number, or the name of one of the container's ports.
std::uint16_t port_in(const json::object& handler, const json::object& container) {
  const json::value* port = value_in(handler, "port");
  if (port == nullptr) return 0;
  if (!port->is_string()) return static_cast<std::uint16_t>(integer_in(handler, "port"));
  const std::string_view name = port->get_string();
  for (const json::value& declared : array_in(container, "ports")) {
    if (declared.is_object() && text_in(declared.get_object(), "name") == name) {
      return static_cast<std::uint16_t>(integer_in(declared.get_object(), "containerPort"));
    }
  }
  std::uint16_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number);
  return number;
}

void read_http(Handler& handler, const json::object& get) {
  handler.kind = Handler::Kind::kHttp;
  handler.scheme = text_in(get, "scheme") == "HTTPS" ? "https" : "http";
  handler.host = text_in(get, "host");
  handler.path = text_in(get, "path");
  if (!handler.path.starts_with('/')) handler.path.insert(0, "/");
  for (const json::value& header : array_in(get, "httpHeaders")) {
    if (!header.is_object()) continue;
    handler.headers.emplace_back(text_in(header.get_object(), "name"),
                                 text_in(header.get_object(), "value"));
  }
}

std::optional<Handler> read_handler(const json::object& json, const json::object& container) {
  Handler handler;
  if (const auto& get = object_in(json, "httpGet"); !get.empty()) {
    read_http(handler, get);
    handler.port = port_in(get, container);
    return handler;
  }
  if (const auto& tcp = object_in(json, "tcpSocket"); !tcp.empty()) {
    handler.kind = Handler::Kind::kTcp;
    handler.host = text_in(tcp, "host");
    handler.port = port_in(tcp, container);
    return handler;
  }
  if (const auto& grpc = object_in(json, "grpc"); !grpc.empty()) {
    handler.kind = Handler::Kind::kGrpc;
    handler.port = port_in(grpc, container);
    handler.service = text_in(grpc, "service");
    return handler;
  }
  if (const auto& exec = object_in(json, "exec"); !exec.empty()) {
    handler.command = texts_in(exec, "command");
    return handler;
  }
  if (const auto* sleep = value_in(json, "sleep"); sleep != nullptr && sleep->is_object()) {
    handler.kind = Handler::Kind::kSleep;
    handler.sleep = seconds_in(sleep->get_object(), "seconds", 0);
    return handler;
  }
  return std::nullopt;
}

std::optional<Probe> read_probe(const json::object& container, std::string_view name) {
  const json::object& json = object_in(container, name);
  auto handler = read_handler(json, container);
  if (!handler) return std::nullopt;
  Probe probe{.handler = *std::move(handler)};
  probe.initial_delay = seconds_in(json, "initialDelaySeconds", 0);
  probe.period = std::max<Duration>(seconds_in(json, "periodSeconds", 10), std::chrono::seconds(1));
  probe.timeout =
      std::max<Duration>(seconds_in(json, "timeoutSeconds", 1), std::chrono::seconds(1));
  probe.successes = static_cast<int>(integer_in(json, "successThreshold", 1));
  probe.failures = static_cast<int>(integer_in(json, "failureThreshold", 3));
  if (value_in(json, "terminationGracePeriodSeconds") != nullptr) {
    probe.grace = seconds_in(json, "terminationGracePeriodSeconds", 30);
  }
  return probe;
}

RestartPolicy read_policy(std::string_view text) {
  if (text == "Never") return RestartPolicy::kNever;
  return text == "OnFailure" ? RestartPolicy::kOnFailure : RestartPolicy::kAlways;
}

ContainerSpec read_container(const json::object& json, ContainerSpec::Role role,
                             RestartPolicy of_pod) {
  const json::object& lifecycle = object_in(json, "lifecycle");
  ContainerSpec container{.role = role,
                          .name = std::string(text_in(json, "name")),
                          .image = std::string(text_in(json, "image")),
                          .json = json,
                          .restart = of_pod,
                          .startup = read_probe(json, "startupProbe"),
                          .liveness = read_probe(json, "livenessProbe"),
                          .readiness = read_probe(json, "readinessProbe"),
                          .post_start = read_handler(object_in(lifecycle, "postStart"), json),
                          .pre_stop = read_handler(object_in(lifecycle, "preStop"), json)};
  // Of `kubectl debug`: a sidecar that runs once.
  if (role == ContainerSpec::Role::kSidecar) container.restart = RestartPolicy::kNever;
  const auto own_policy = text_in(json, "restartPolicy");
  if (!own_policy.empty()) container.restart = read_policy(own_policy);
  if (role == ContainerSpec::Role::kInit) {
    if (own_policy == "Always") {
      container.role = ContainerSpec::Role::kSidecar;
    } else if (container.restart == RestartPolicy::kAlways) {
      container.restart = RestartPolicy::kOnFailure;  // one that succeeded is done
    }
  }
  return container;
}

}  // namespace

std::string_view to_string(ProbeKind kind) {
  switch (kind) {
    case ProbeKind::kStartup:
      return "Startup";
    case ProbeKind::kLiveness:
      return "Liveness";
    case ProbeKind::kReadiness:
      return "Readiness";
  }
  return "";
}

const std::optional<Probe>& ContainerSpec::probe(ProbeKind kind) const {
  if (kind == ProbeKind::kStartup) return startup;
  return kind == ProbeKind::kLiveness ? liveness : readiness;
}

PodSpec read_pod_spec(const PodObject& pod) {
  PodSpec spec;
  if (!pod.spec.is_object()) return spec;
  const json::object& json = pod.spec.get_object();
  spec.restart = read_policy(text_in(json, "restartPolicy"));
  const auto read_all = [&](std::string_view name, ContainerSpec::Role role) {
    for (const json::value& container : array_in(json, name)) {
      if (!container.is_object()) continue;
      spec.containers.push_back(read_container(container.get_object(), role, spec.restart));
    }
  };
  read_all("initContainers", ContainerSpec::Role::kInit);
  read_all("containers", ContainerSpec::Role::kMain);
  read_all("ephemeralContainers", ContainerSpec::Role::kSidecar);
  spec.grace = seconds_in(json, "terminationGracePeriodSeconds", 30);
  const std::string_view shutdown = pod.metadata.annotation(kinds::kShutdownSecondsAnnotation);
  if (const auto seconds = parse_number<std::uint16_t>(shutdown))
    spec.shutdown_grace = std::min<Duration>(std::chrono::seconds(*seconds), spec.grace);
  spec.host_network = true_in(json, "hostNetwork");
  if (value_in(json, "activeDeadlineSeconds") != nullptr) {
    spec.active_deadline = seconds_in(json, "activeDeadlineSeconds", 0);
  }
  for (const json::value& gate : array_in(json, "readinessGates")) {
    if (gate.is_object())
      spec.readiness_gates.emplace_back(text_in(gate.get_object(), "conditionType"));
  }
  return spec;
}

std::string pod_text(const PodObject& pod) {
  return fmt::format("{}_{}({})", pod.metadata.name, pod.metadata.ns, pod.metadata.uid);
}

}  // namespace dynamod::node
