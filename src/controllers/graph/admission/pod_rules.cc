// One function for each rule.
#include "controllers/graph/admission/pod_rules.h"

#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "kube/validation.h"

namespace dynamod::controllers::graph {

namespace {

Result<> check_images(const json::object& spec) {
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (const json::value& container : array_in(spec, list)) {
      const std::string_view image = text_in(fields_of(container), "image");
      if (image == trimmed(image)) continue;
      return fail(Error::Kind::kInvalid,
                  fmt::format("the image {} must not have leading or trailing whitespace",
                              kube::quote(image)));
    }
  }
  return {};
}

// On the host's network every container port of a pod is a host port.
Result<> check_host_ports(const json::object& spec) {
  if (!true_in(spec, "hostNetwork")) return {};
  std::set<std::pair<std::int64_t, std::string_view>> taken;
  for (const json::value& container : array_in(spec, "containers")) {
    for (const json::value& port : array_in(fields_of(container), "ports")) {
      const std::int64_t number = integer_in(fields_of(port), "containerPort");
      const std::string_view protocol = text_in(fields_of(port), "protocol");
      const std::int64_t host_port = integer_in(fields_of(port), "hostPort");
      const bool is_first = taken.emplace(number, protocol.empty() ? "TCP" : protocol).second;
      if (is_first && (host_port == 0 || host_port == number)) continue;
      return fail(Error::Kind::kInvalid,
                  fmt::format("with hostNetwork, only one container may have the port {}, and its "
                              "hostPort must be the same number",
                              number));
    }
  }
  return {};
}

Result<> check_scheduling_gates(const json::object& spec) {
  if (text_in(spec, "nodeName").empty() || array_in(spec, "schedulingGates").empty()) return {};
  return fail(Error::Kind::kInvalid, "a pod cannot have both nodeName and schedulingGates");
}

// Kubernetes copies these fields from a class, and refuses a pod that has other values.
Result<> check_class_fields(const json::object& spec) {
  const bool has_priority =
      integer_in(spec, "priority") != 0 || text_in(spec, "preemptionPolicy") == "Never";
  if (has_priority && text_in(spec, "priorityClassName").empty())
    return fail(Error::Kind::kInvalid,
                "a pod gets priority and preemptionPolicy from its PriorityClass: set "
                "priorityClassName instead");
  if (!object_in(spec, "overhead").empty() && text_in(spec, "runtimeClassName").empty())
    return fail(Error::Kind::kInvalid,
                "a pod gets overhead from its RuntimeClass: set runtimeClassName instead");
  return {};
}

Result<> check_image_volumes(const json::object& spec) {
  for (const json::value& element : array_in(spec, "volumes")) {
    const json::object& volume = fields_of(element);
    if (!value_in(volume, "image") || !text_at(volume, "image.reference").empty()) continue;
    return fail(Error::Kind::kInvalid, fmt::format("the volume {} needs an image.reference",
                                                   kube::quote(text_in(volume, "name"))));
  }
  return {};
}

Result<> check_mount_paths(const json::object& main) {
  std::set<std::string_view> paths;
  for (const json::value& mount : array_in(main, "volumeMounts")) {
    const std::string_view path = text_in(fields_of(mount), "mountPath");
    if (paths.insert(path).second) continue;
    return fail(Error::Kind::kInvalid,
                fmt::format("two volumes are mounted at {}: remove one", kube::quote(path)));
  }
  return {};
}

Result<> check_executor(const kube::Labels& annotations) {
  const auto found = annotations.find(kVllmExecutor);
  if (found == annotations.end()) return {};
  const std::string executor = lower(found->second);
  if (executor == "mp" || executor == "ray") return {};
  return fail(Error::Kind::kInvalid,
              fmt::format(R"(the annotation {} must be "mp" or "ray")", kVllmExecutor));
}

}  // namespace

Result<> check_pod_rules(const json::value& pod_template) {
  const json::object& spec = kinds::template_spec(pod_template);
  CHECK_OK(check_images(spec));
  CHECK_OK(check_host_ports(spec));
  CHECK_OK(check_class_fields(spec));
  CHECK_OK(check_image_volumes(spec));
  return check_scheduling_gates(spec);
}

Result<> check_component_template(const json::value& pod_template) {
  CHECK_OK(check_mount_paths(kinds::main_container(pod_template)));
  return check_executor(kinds::template_annotations(pod_template));
}

}  // namespace dynamod::controllers::graph
