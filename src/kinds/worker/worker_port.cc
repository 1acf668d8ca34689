// Finds the container that answers, and reads its environment.
#include "kinds/worker/worker_port.h"

#include <algorithm>
#include <ranges>
#include <string_view>
#include <vector>

#include "base/text/number.h"
#include "kinds/graph/pod_template.h"
#include "kinds/names.h"

namespace dynamod::kinds {

namespace {

using kube::Container;

constexpr std::string_view kPortVariable = "DYN_SYSTEM_PORT";

// The last one counts, as for the kubelet.
const kube::EnvVar* find_variable(const Container& container, std::string_view name) {
  for (const kube::EnvVar& variable : std::views::reverse(container.env))
    if (variable.name == name) return &variable;
  return nullptr;
}

std::optional<std::uint16_t> declared_system_port(const Container& container) {
  const auto port = std::ranges::find(container.ports, "system", &kube::ContainerPort::name);
  if (port == container.ports.end()) return std::nullopt;
  return static_cast<std::uint16_t>(port->container_port);
}

// A value from a ConfigMap is not in the pod; the port named "system" is the next best evidence.
std::uint16_t port_in_env(const Container& container) {
  const kube::EnvVar* variable = find_variable(container, kPortVariable);
  if (variable == nullptr) return kWorkerPort;
  std::string_view text = variable->value;
  if (text.starts_with("$(") && text.ends_with(')')) {
    const kube::EnvVar* other = find_variable(container, text.substr(2, text.size() - 3));
    if (other != nullptr) text = other->value;
  }
  if (const auto port = parse_number<std::uint16_t>(text); port > 0) return *port;
  return declared_system_port(container).value_or(kWorkerPort);
}

// Returns the containers, with `main` first, followed by the native sidecars.
std::vector<const Container*> running_containers(const kube::Pod& pod) {
  std::vector<const Container*> all;
  for (const Container& container : pod.spec.containers)
    all.insert(container.name == kMainContainer ? all.begin() : all.end(), &container);
  for (const Container& container : pod.spec.init_containers)
    if (container.restart_policy == "Always") all.push_back(&container);
  return all;
}

}  // namespace

std::uint16_t worker_port_of(const kube::Pod& pod, PortOverride fixed) {
  if (fixed) return *fixed;
  const std::vector<const Container*> containers = running_containers(pod);
  for (const Container* container : containers) {
    if (!is_agent(*container)) continue;
    // Its flag wins over the variable, which may then be meant for a worker in the same container.
    return mentions(*container, "--port") ? kWorkerPort : port_in_env(*container);
  }
  const auto worker = std::ranges::find_if(containers, [](const Container* container) {
    return find_variable(*container, kPortVariable) != nullptr &&
           !mentions(*container, "dynamo.frontend");
  });
  if (worker == containers.end()) return kWorkerPort;
  // An agent that a script starts is known only by its port.
  const bool is_fronted = std::ranges::any_of(containers, [&](const Container* other) {
    return other != *worker && declared_system_port(*other) == kWorkerPort;
  });
  return is_fronted ? kWorkerPort : port_in_env(**worker);
}

}  // namespace dynamod::kinds
