// Places in a pod template where something is written, made when they are absent. (What is read has
// its names in kinds/graph/pod_template.h.)
#pragma once

#include <functional>
#include <string_view>

#include "base/document/json.h"
#include "kube/metadata.h"

namespace dynamod::controllers::graph {

// `pod_template` is a PodTemplateSpec, or null.
[[nodiscard]] json::object& make_template_spec(json::value& pod_template);
// The container `main`, which becomes the first one when it is new.
[[nodiscard]] json::object& make_main_container(json::value& pod_template);

// Into metadata.labels or metadata.annotations: what is there already wins.
void add_below(json::value& pod_template, std::string_view labels_or_annotations,
               const kube::Labels& entries);

void set_annotation(json::value& pod_template, std::string_view key, std::string_view value);
// Adds no empty `metadata` to a template that lacks the key.
void erase_metadata(json::object& pod_template, std::string_view labels_or_annotations,
                    std::string_view key);

// Empty when it is no object: what others wrote is never trusted to have its shape.
[[nodiscard]] const json::object& fields_of(const json::value& value);
// An element of a list by its `name`; null when there is none.
[[nodiscard]] const json::object* named(const json::array& list, std::string_view name);

// Calls `visit` with each init container, and then with each container.
void for_each_container(json::object& pod_spec, const std::function<void(json::object&)>& visit);

}  // namespace dynamod::controllers::graph
