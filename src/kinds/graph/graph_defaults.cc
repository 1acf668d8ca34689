// The rules are those of Dynamo's operator, but for two: a user's workload provider is kept, so
// that validation can refuse it, and replicas under a scaling adapter are not set back to one.
#include "kinds/graph/graph_defaults.h"

#include <utility>

#include "base/document/json_fields.h"
#include "kinds/graph/scaled_replicas.h"

namespace dynamod::kinds {

namespace {

// Dynamo's operator reads it when it takes over: whose rules a graph was made by.
constexpr std::string_view kOriginVersion = "1.5.0";

bool is_alpha(const json::object& object) {
  return text_in(object, "apiVersion").ends_with("/v1alpha1");
}

void set_if_absent(json::object& annotations, std::string_view name, std::string_view value) {
  if (value_in(annotations, name) == nullptr) annotations[name] = value;
}

using SetDefaults = void (*)(json::object& object, const json::object* before);

// Both operations replace what is there.
json::array changes(const json::object& from, const json::object& to) {
  json::array patch;
  const auto compare = [&](const json::value* old_value, const json::value* value,
                           std::string_view path) {
    const bool same = value == nullptr || (old_value != nullptr && *old_value == *value);
    if (!same) patch.push_back({{"op", "add"}, {"path", path}, {"value", *value}});
  };
  compare(find_in(from, "metadata.annotations"), find_in(to, "metadata.annotations"),
          "/metadata/annotations");
  compare(value_in(from, "spec"), value_in(to, "spec"), "/spec");
  return patch;
}

kube::AdmissionResponse complete(const kube::AdmissionRequest& request, SetDefaults set_defaults) {
  if (!request.object.is_object() || !request.sub_resource.empty()) return {};
  const json::object& written = request.object.get_object();
  json::object completed = written;
  set_defaults(completed, request.old_object.if_object());
  return {.patch = changes(written, completed)};
}

}  // namespace

void set_graph_defaults(json::object& graph, const json::object* before) {
  if (find_in(graph, "metadata.deletionTimestamp") != nullptr) return;
  if (before == nullptr) {
    json::object& annotations = make_object(make_object(graph, "metadata"), "annotations");
    set_if_absent(annotations, "nvidia.com/workload-provider", "component");
    set_if_absent(annotations, "nvidia.com/dynamo-operator-origin-version", kOriginVersion);
  }
  complete_replicas(graph, before == nullptr ? json::object() : *before);
}

void set_component_defaults(json::object& component, const json::object* before) {
  json::value* spec = component.if_contains("spec");
  // v1alpha1 gets it by conversion, which remembers that it was empty.
  if (before != nullptr || is_alpha(component) || spec == nullptr || !spec->is_object()) return;
  json::object& fields = spec->get_object();
  const std::string_view name = text_at(component, "metadata.name");
  if (text_in(fields, "name").empty() && !name.empty()) fields["name"] = name;
}

kube::AdmissionResponse complete_graph_deployment(const kube::AdmissionRequest& request) {
  return complete(request, set_graph_defaults);
}

kube::AdmissionResponse complete_component_deployment(const kube::AdmissionRequest& request) {
  return complete(request, set_component_defaults);
}

}  // namespace dynamod::kinds
