// One function for each part of a component, and a table of what dynamod does not do.
#include "kinds/graph/component_validation.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/graph/multinode_validation.h"
#include "kinds/graph/pod_template.h"
#include "kube/quantity.h"

namespace dynamod::kinds {

namespace {

using kube::Verdict;

constexpr std::string_view kPreview =
    "is a preview of Dynamo that dynamod does not have: remove it, or run this graph with Dynamo's "
    "own operator";

const ComponentExperimental& experimental_of(const Component& component) {
  static const ComponentExperimental kNone;
  return component.experimental ? *component.experimental : kNone;
}

struct Unsupported {
  std::string_view field;
  bool (*used)(const Component&);
  std::string_view detail;
};

constexpr Unsupported kUnsupported[] = {
    {"minAvailable", [](const Component& c) { return c.min_available.has_value(); }, kNeedsGrove},
    {"topologyConstraint", [](const Component& c) { return c.topology_constraint.has_value(); },
     kNeedsGrove},
    {"providerOverride", [](const Component& c) { return c.provider_override.has_value(); },
     kNeedsGrove},
    {"type", [](const Component& c) { return c.type == kLpx; }, kNeedsLpx},
    {"lpx", [](const Component& c) { return !c.lpx.is_null(); }, kNeedsLpx},
    {"extraPodSpecMergeStrategy",
     [](const Component& c) { return c.extra_pod_spec_merge_strategy == "strategic"; },
     "dynamod has only the strategy \"override\", in which each field replaces its default: remove "
     "it, or run this graph with Dynamo's own operator"},
    {"experimental.gpuMemoryService",
     [](const Component& c) { return experimental_of(c).gpu_memory_service.has_value(); },
     kPreview},
    {"experimental.failover",
     [](const Component& c) { return experimental_of(c).failover.has_value(); }, kPreview},
    {"experimental.checkpoint",
     [](const Component& c) {
       const auto& checkpoint = experimental_of(c).checkpoint;
       return checkpoint && checkpoint->enabled;
     },
     kPreview},
    {"experimental.grove", [](const Component& c) { return experimental_of(c).grove.has_value(); },
     kNeedsGrove},
};

void refuse_unsupported(const Component& component, const std::string& path, Verdict& verdict) {
  for (const auto& [field, used, detail] : kUnsupported)
    if (used(component))
      verdict.problems.push_back(forbidden(fmt::format("{}.{}", path, field), std::string(detail)));
}

void check_type(const Component& component, const std::string& path, Verdict& verdict) {
  const std::string& type = component.type;
  if (type.empty() || has_defaults(type) || type == kLpx) return;
  verdict.warnings.push_back(
      fmt::format("{}.type: {} is no type Dynamo knows, so the component gets no command, ports or "
                  "probes by default; known are frontend, worker, prefill, decode, planner and epp",
                  path, kube::quote(component.type)));
}

void check_picker(const Component& component, const std::string& path, Verdict& verdict) {
  // The schema of v1alpha1 lacks this rule.
  if (component.type != kEpp && component.epp_config)
    verdict.problems.push_back(forbidden(path + ".eppConfig", "may only be set when type is epp"));
  if (component.type == kEpp && component.replicas.value_or(1) > 1)
    verdict.problems.push_back(kube::invalid(path + ".replicas",
                                             std::to_string(*component.replicas),
                                             "must be 0 or 1: an endpoint picker is one pod"));
}

// Where the container stands: "spec.components[0].podTemplate.spec.containers[1]".
std::string container_path(const Component& component, const std::string& path,
                           std::string_view name) {
  const json::array& containers = array_in(template_spec(component.pod_template), "containers");
  const auto at = std::ranges::find_if(containers, [&](const json::value& value) {
    return value.is_object() && text_in(value.get_object(), "name") == name;
  });
  return fmt::format("{}.podTemplate.spec.containers[{}]", path, at - containers.begin());
}

void check_image(const Component& component, const std::string& path, Verdict& verdict) {
  const json::object& main = main_container(component.pod_template);
  const std::string_view image = text_in(main, "image");
  if (main.empty()) {
    verdict.problems.push_back(
        kube::required(path + ".podTemplate.spec.containers",
                       R"(must have a container named "main" with the image to run)"));
    return;
  }
  const std::string at = container_path(component, path, kMainContainer) + ".image";
  if (image.empty()) verdict.problems.push_back(kube::required(at, "is required"));
}

void check_amounts(const json::object& amounts, const std::string& path, Verdict& verdict) {
  for (const auto& [name, amount] : amounts) {
    const std::string text =
        amount.is_string() ? std::string(amount.get_string()) : encode_json(amount);
    const auto quantity = kube::Quantity::parse(text);
    if (quantity && quantity->sign() >= 0) continue;
    verdict.problems.push_back(kube::invalid(fmt::format("{}[{}]", path, std::string_view(name)),
                                             kube::quote(text),
                                             R"(must be an amount such as "2", "500m" or "32Gi")"));
  }
}

void check_main(const Component& component, const std::string& path, Verdict& verdict) {
  const json::object& main = main_container(component.pod_template);
  if (main.empty()) return;
  const std::string at = container_path(component, path, kMainContainer);
  for (const std::string_view name : {"requests", "limits"})
    check_amounts(object_in(object_in(main, "resources"), name),
                  fmt::format("{}.resources.{}", at, name), verdict);
  std::size_t index = 0;
  for (const json::value& mount : array_in(main, "volumeMounts")) {
    if (mount.is_object() && text_in(mount.get_object(), "mountPath").empty())
      verdict.problems.push_back(
          kube::required(fmt::format("{}.volumeMounts[{}].mountPath", at, index), "is required"));
    ++index;
  }
}

void check_shared_memory(const Component& component, const std::string& path, Verdict& verdict) {
  const json::value& size = component.shared_memory_size;
  if (size.is_null()) return;
  const std::string text = size.is_string() ? std::string(size.get_string()) : encode_json(size);
  const auto quantity = kube::Quantity::parse(text);
  const std::string at = path + ".sharedMemorySize";
  if (!quantity)
    verdict.problems.push_back(
        kube::invalid(at, kube::quote(text), R"(must be a size such as "8Gi", or "0" for none)"));
  else if (quantity->sign() < 0)
    verdict.problems.push_back(kube::invalid(at, kube::quote(text), "must be non-negative"));
}

void check_sidecar(const Component& component, const std::string& path, Verdict& verdict) {
  const std::string& name = component.frontend_sidecar;
  if (name.empty()) return;
  if (component.pod_template.is_null())
    verdict.problems.push_back(
        kube::required(path + ".podTemplate", "is required when frontendSidecar is set"));
  else if (!find_container(component.pod_template, name) || name == kMainContainer)
    verdict.problems.push_back(
        kube::invalid(path + ".frontendSidecar", kube::quote(name),
                      "must match a podTemplate.spec.containers name other than \"main\""));
}

// In Dynamo's sidecar layout, `main` is a stock engine and Dynamo runs in `runtime`. A user who
// gives that container its settings needs nothing from the operator.
void check_sidecar_layout(const Component& component, const std::string& path, Verdict& verdict) {
  const json::array& containers = array_in(template_spec(component.pod_template), "initContainers");
  for (std::size_t i = 0; i < containers.size() && is_worker_type(component.type); ++i) {
    const json::object* runtime = containers[i].if_object();
    if (runtime == nullptr || text_in(*runtime, "name") != "runtime" ||
        text_in(*runtime, "restartPolicy") != "Always")
      continue;
    const std::string text = encode_json(*runtime);
    if (text.contains("\"DYN_NAMESPACE\"")) continue;
    const std::string at = fmt::format("{}.podTemplate.spec.initContainers[{}]", path, i);
    const std::string detail =
        "a sidecar named \"runtime\" is Dynamo's sidecar layout, which dynamod does not render: "
        "run Dynamo's worker in \"main\", or run this graph with Dynamo's own operator";
    if (text.contains("dynamo")) {
      verdict.problems.push_back(forbidden(at, detail));
    } else {
      verdict.warnings.push_back(fmt::format("{}: if it runs Dynamo, {}", at, detail));
    }
  }
}

void check_cache(const Component& component, const std::string& path, std::string_view framework,
                 Verdict& verdict) {
  if (!component.compilation_cache || !component.compilation_cache->mount_path.empty()) return;
  if (framework.empty() || framework == "vllm") return;
  verdict.problems.push_back(kube::required(
      path + ".compilationCache.mountPath",
      fmt::format("is required for backend framework {} (no default available)", framework)));
}

}  // namespace

kube::Problem forbidden(std::string path, std::string detail) {
  return {.path = std::move(path),
          .kind = kube::Problem::Kind::kForbidden,
          .value = "",
          .detail = std::move(detail)};
}

void check_component(const Component& component, const std::string& path,
                     std::string_view framework, kube::Verdict& verdict) {
  refuse_unsupported(component, path, verdict);
  check_multinode(component, path, framework, verdict);
  check_type(component, path, verdict);
  check_picker(component, path, verdict);
  if (component.replicas.value_or(1) < 0)
    verdict.problems.push_back(kube::invalid(
        path + ".replicas", std::to_string(*component.replicas), "must be non-negative"));
  check_image(component, path, verdict);
  check_main(component, path, verdict);
  check_shared_memory(component, path, verdict);
  check_sidecar(component, path, verdict);
  check_sidecar_layout(component, path, verdict);
  check_cache(component, path, framework, verdict);
}

}  // namespace dynamod::kinds
