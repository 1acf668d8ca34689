// Any container of a pod may be the one that runs Dynamo.
#include "kinds/worker/dynamo_pod.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kinds/graph/graph_component.h"
#include "kinds/names.h"
#include "kinds/worker/pod_reading.h"
#include "protocol/engines/command_line.h"
#include "protocol/engines/dynamo_namespace.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::kinds {

namespace {

const kube::EnvVar* last_variable(const kube::Container& container, std::string_view name) {
  for (const kube::EnvVar& variable : std::views::reverse(container.env)) {
    if (variable.name == name) return &variable;
  }
  return nullptr;
}

bool may_be_switched(const kube::Container& container, std::string_view name, bool on) {
  const auto sets_it = [&](const std::string& word) { return word.contains(name); };
  if (std::ranges::any_of(container.command, sets_it) ||
      std::ranges::any_of(container.args, sets_it))
    return true;
  const kube::EnvVar* variable = last_variable(container, name);
  if (variable == nullptr) return false;
  const std::string value = lower(variable->value);
  if (value.empty() || value.contains("$(")) return true;
  return on == (value == "true" || value == "1" || value == "on" || value == "yes");
}

}  // namespace

bool has_prefill_role(const kube::Pod& pod) {
  return pod.metadata.label(kComponentTypeLabel) == kPrefill ||
         pod.metadata.label(kSubComponentTypeLabel) == kPrefill;
}

std::string dynamo_namespace_of(const kube::PodSpec& worker) {
  for (const kube::Container& container : worker.containers) {
    // The plain engines of a graph have a namespace too, but no component.
    const kube::EnvVar* name_space = last_variable(container, "DYN_NAMESPACE");
    if (name_space != nullptr && last_variable(container, "DYN_COMPONENT") != nullptr)
      return name_space->value.str();
  }
  return "";
}

std::string worker_suffix_of(const kube::PodSpec& worker) {
  for (const kube::Container& container : worker.containers) {
    if (const kube::EnvVar* suffix = last_variable(container, engines::kWorkerSuffixVariable))
      return suffix->value.str();
  }
  return "";
}

bool prefills_anywhere(const kube::PodSpec& frontend, const kube::PodSpec& prefill) {
  for (const kube::Container& container : prefill.containers) {
    if (const auto mode = engines::read_flag(container_fields(container), {"--router-mode"}))
      return !mode->is("kv");
  }
  return std::ranges::none_of(frontend.containers, [](const kube::Container& container) {
    return engines::read_router_settings(container_fields(container)).mode.is("kv");
  });
}

std::uint16_t frontend_port_of(const kube::PodSpec& frontend) {
  constexpr std::uint16_t kUsualPort = 8000;
  for (const kube::Container& container : frontend.containers) {
    const auto port = std::ranges::find(container.ports, "http", &kube::ContainerPort::name);
    if (port != container.ports.end()) return static_cast<std::uint16_t>(port->container_port);
  }
  return kUsualPort;
}

bool predates_holder_routing(const kube::PodSpec& spec) {
  const auto agent = read_pod(spec).agent;
  if (agent && agent->engine && engines::traits_of(*agent->engine).is_standalone) return false;
  return std::ranges::any_of(spec.containers, [](const kube::Container& container) {
    // Dynamo's images can also run a plain engine.
    const json::object fields = container_fields(container);
    const engines::Launcher launcher =
        engines::read_command_line(fields, engines::EngineKind::kVllm).launcher;
    return launcher != engines::Launcher::kServe && launcher != engines::Launcher::kModule &&
           !engines::dynamo_has(fields, engines::Behavior::kRoutesToHolders);
  });
}

bool falls_back_to_base(const kube::Pod& worker) {
  if (worker.metadata.annotation(kGatewayAnnotation) == "true") return false;
  const PodReading::Dynamo dynamo = read_pod(worker.spec).dynamo;
  return dynamo.backend == "vllm" &&
         engines::dynamo_lacks(dynamo.version, engines::Behavior::kRefusesUnknownNames);
}

FrontendFault frontend_fault(const kube::PodSpec& frontend) {
  if (predates_holder_routing(frontend)) return FrontendFault::kNone;
  FrontendFault fault = FrontendFault::kVariables;
  for (const kube::Container& container : frontend.containers) {
    if (engines::read_router_settings(container_fields(container)).refuses_lora())
      return FrontendFault::kRouterMode;
    if (may_be_switched(container, engines::kDynamoLoraVariable, true) &&
        may_be_switched(container, engines::kDynamoAllocationVariable, false))
      fault = FrontendFault::kNone;
  }
  return fault;
}

std::string frontend_fault_text(FrontendFault fault) {
  constexpr std::string_view kEffect = "sends requests to workers that do not hold the adapter";
  if (fault == FrontendFault::kRouterMode) {
    return fmt::format(
        "{}, because of its router mode: use the policy All, or the mode kv, or round-robin or "
        "random without session affinity",
        kEffect);
  }
  return fmt::format("{}: set {}=true and {}=false in its env", kEffect,
                     engines::kDynamoLoraVariable, engines::kDynamoAllocationVariable);
}

}  // namespace dynamod::kinds
