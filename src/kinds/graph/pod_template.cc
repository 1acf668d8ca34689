// Lenient reading: the API server has checked the shape, or will refuse it.
#include "kinds/graph/pod_template.h"

#include "base/document/json_fields.h"

namespace dynamod::kinds {

namespace {

const json::object kNoObject;

const json::object& as_object(const json::value& value) {
  const json::object* object = value.if_object();
  return object ? *object : kNoObject;
}

kube::Labels texts_of(const json::object& object) {
  kube::Labels texts;
  for (const auto& [name, value] : object)
    if (const auto* text = value.if_string()) texts.emplace(name, *text);
  return texts;
}

}  // namespace

const json::object& template_spec(const json::value& pod_template) {
  return object_in(as_object(pod_template), "spec");
}

kube::Labels template_labels(const json::value& pod_template) {
  return texts_of(object_at(as_object(pod_template), "metadata.labels"));
}

kube::Labels template_annotations(const json::value& pod_template) {
  return texts_of(object_at(as_object(pod_template), "metadata.annotations"));
}

const json::object* find_container(const json::value& pod_template, std::string_view name) {
  for (const auto& value : array_in(template_spec(pod_template), "containers")) {
    const json::object* container = value.if_object();
    if (container && text_in(*container, "name") == name) return container;
  }
  return nullptr;
}

const json::object& main_container(const json::value& pod_template) {
  const json::object* container = find_container(pod_template, kMainContainer);
  return container ? *container : kNoObject;
}

}  // namespace dynamod::kinds
