// Rules in the words of v1alpha1.
#include "kinds/graph/graph_leftovers.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/conversion/conversion_pod.h"
#include "kinds/graph/component_validation.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::kinds {

namespace {

struct Place {
  std::string_view beta;
  std::string_view alpha;
};

// Of a component; the first that fits.
constexpr Place kPlaces[] = {{".name", ""},
                             {".type", ".componentType"},
                             {".sharedMemorySize", ".sharedMemory.size"},
                             {".compilationCache.mountPath", ".volumeMounts[].mountPoint"},
                             {".experimental.", "."},
                             {".podTemplate.spec", ".extraPodSpec"},
                             {".podTemplate.metadata", ".extraPodMetadata"},
                             {".podTemplate", ".extraPodSpec"}};

// Of its main container.
constexpr Place kMainPlaces[] = {{".resources", ".resources"},
                                 {".volumeMounts", ".volumeMounts"},
                                 {"", ".extraPodSpec.mainContainer"}};

template <std::size_t kSize>
std::string replaced(const Place (&places)[kSize], std::string_view path) {
  for (const auto& [beta, alpha] : places)
    if (path.starts_with(beta)) return std::string(alpha).append(path.substr(beta.size()));
  return std::string(path);
}

// Takes "[3]" off `path`; nothing when there is none.
std::optional<std::size_t> take_index(std::string_view& path) {
  std::size_t index = 0;
  if (!path.starts_with('[')) return std::nullopt;
  const auto [end, error] = std::from_chars(path.data() + 1, path.data() + path.size(), index);
  if (error != std::errc() || end == path.data() + path.size() || *end != ']') return std::nullopt;
  path.remove_prefix(static_cast<std::size_t>(end - path.data()) + 1);
  return index;
}

const json::object& object_in_list(const json::array& list, std::size_t index) {
  static const json::object kNone;
  return index < list.size() && list[index].is_object() ? list[index].get_object() : kNone;
}

std::string component_place(const json::object& component, std::string_view path) {
  constexpr std::string_view kContainers = ".podTemplate.spec.containers";
  if (path == kContainers) return ".extraPodSpec.mainContainer";
  if (path.starts_with(kContainers)) {
    std::string_view rest = path.substr(kContainers.size());
    const auto index = take_index(rest);
    const json::array& containers = array_at(component, "podTemplate.spec.containers");
    if (index && text_in(object_in_list(containers, *index), "name") == kMainContainer) {
      std::string place = replaced(kMainPlaces, rest);
      constexpr std::string_view kMountPath = ".mountPath";
      if (place.starts_with(".volumeMounts") && place.ends_with(kMountPath))
        place.replace(place.size() - kMountPath.size(), kMountPath.size(), ".mountPoint");
      return place;
    }
  }
  return replaced(kPlaces, path);
}

// Warnings only: graphs with these fields have always been admitted, and their pods run.
void warn_of_idle_fields(const json::object& service, const std::string& path,
                         kube::Verdict& verdict) {
  const auto warn = [&](std::string_view field, std::string_view detail) {
    verdict.warnings.push_back(fmt::format("{}.{}: {}", path, field, detail));
  };
  for (const std::string_view preview : {"gpuMemoryService", "failover"})
    if (value_in(service, preview) && !value_in(object_in(service, preview), "enabled"))
      warn(preview, "has no effect without `enabled`, and dynamod does not support it: remove it");
  const json::object& ingress = object_in(service, "ingress");
  if (!true_in(ingress, "enabled")) return;
  if (true_in(ingress, "useVirtualService"))
    warn("ingress.useVirtualService",
         "dynamod creates no VirtualService: route to the component's Service yourself");
  else if (text_in(ingress, "ingressControllerClassName").empty())
    warn("ingress.ingressControllerClassName", "is not set, so no Ingress is created");
}

}  // namespace

void check_leftovers(const json::object& service, const std::string& path, kube::Verdict& verdict) {
  if (true_in(object_in(service, "autoscaling"), "enabled"))
    verdict.warnings.push_back(
        fmt::format("{}.autoscaling is deprecated and ignored. Use scalingAdapter with HPA, KEDA, "
                    "or Planner for autoscaling instead",
                    path));
  const json::object& ingress = object_in(service, "ingress");
  if (true_in(ingress, "enabled") && text_in(ingress, "host").empty())
    verdict.problems.push_back(
        kube::required(path + ".ingress.host", "is required when ingress is enabled"));
  warn_of_idle_fields(service, path, verdict);
  const json::array& containers = array_in(object_in(service, "extraPodSpec"), "containers");
  const bool taken = std::ranges::any_of(containers, [](const json::value& container) {
    return container.is_object() && text_in(container.get_object(), "name") == kGeneratedSidecar;
  });
  if (taken && value_in(service, "frontendSidecar") != nullptr)
    verdict.problems.push_back(forbidden(
        path + ".frontendSidecar",
        fmt::format("cannot inject frontend sidecar: a container named \"{}\" already exists in "
                    "extraPodSpec.containers",
                    kGeneratedSidecar)));
}

std::string alpha_path(const json::object& spec, const std::string& beta_path) {
  constexpr std::string_view kComponents = "spec.components";
  if (!beta_path.starts_with(kComponents)) {
    constexpr std::string_view kSpec = "spec";
    const bool of_spec = beta_path.starts_with("spec.") && !spec.contains("components");
    return of_spec ? std::string(kSpec) +
                         component_place(spec, std::string_view(beta_path).substr(kSpec.size()))
                   : beta_path;
  }
  std::string_view rest = std::string_view(beta_path).substr(kComponents.size());
  const auto index = take_index(rest);
  if (!index) return "spec.services";
  const json::object& component = object_in_list(array_in(spec, "components"), *index);
  return fmt::format("spec.services[{}]{}", text_in(component, "name"),
                     component_place(component, rest));
}

}  // namespace dynamod::kinds
