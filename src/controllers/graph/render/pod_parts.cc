// Making the places.
#include "controllers/graph/render/pod_parts.h"

#include "base/document/json_fields.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {

namespace {

json::object& as_object(json::value& value) {
  return value.is_object() ? value.get_object() : value.emplace_object();
}

}  // namespace

json::object& make_template_spec(json::value& pod_template) {
  return make_object(as_object(pod_template), "spec");
}

json::object& make_main_container(json::value& pod_template) {
  json::array& containers = make_array(make_template_spec(pod_template), "containers");
  for (json::value& container : containers) {
    if (container.is_object() && text_in(container.get_object(), "name") == kinds::kMainContainer)
      return container.get_object();
  }
  const auto first =
      containers.insert(containers.begin(), json::object{{"name", kinds::kMainContainer}});
  return first->get_object();
}

void add_below(json::value& pod_template, std::string_view labels_or_annotations,
               const kube::Labels& entries) {
  if (entries.empty()) return;
  json::object& metadata = make_object(as_object(pod_template), "metadata");
  json::object& present = make_object(metadata, labels_or_annotations);
  for (const auto& [name, value] : entries) present.emplace(name, value);  // keeps what is there
}

void set_annotation(json::value& pod_template, std::string_view key, std::string_view value) {
  json::object& metadata = make_object(as_object(pod_template), "metadata");
  make_object(metadata, "annotations")[key] = value;
}

void erase_metadata(json::object& pod_template, std::string_view labels_or_annotations,
                    std::string_view key) {
  if (!object_in(object_in(pod_template, "metadata"), labels_or_annotations).contains(key)) return;
  json::object& metadata = make_object(pod_template, "metadata");
  json::object& entries = make_object(metadata, labels_or_annotations);
  entries.stable_erase(key);
  if (entries.empty()) metadata.stable_erase(labels_or_annotations);
}

const json::object& fields_of(const json::value& value) {
  static const json::object kNone;
  const json::object* object = value.if_object();
  return object == nullptr ? kNone : *object;
}

const json::object* named(const json::array& list, std::string_view name) {
  for (const json::value& element : list) {
    if (text_in(fields_of(element), "name") == name) return element.if_object();
  }
  return nullptr;
}

void for_each_container(json::object& pod_spec, const std::function<void(json::object&)>& visit) {
  for (const std::string_view list : {"initContainers", "containers"}) {
    if (array_in(pod_spec, list).empty()) continue;
    for (json::value& container : make_array(pod_spec, list))
      if (container.is_object()) visit(container.get_object());
  }
}

}  // namespace dynamod::controllers::graph
