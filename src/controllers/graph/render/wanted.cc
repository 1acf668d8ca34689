// The head that all objects have.
#include "controllers/graph/render/wanted.h"

#include "base/document/json_fields.h"
#include "kube/encode.h"

namespace dynamod::controllers::graph {

kube::ObjectKey Wanted::key() const {
  return {string_at(object, "metadata.namespace"), string_at(object, "metadata.name")};
}

void Wanted::add_labels(const kube::Labels& labels) {
  for (const auto& [name, value] : labels)
    make_object(make_object(object, "metadata"), "labels").emplace(name, value);
}

Wanted wanted_object(const kube::ResourceType& type, const kube::ObjectKey& key,
                     const kube::Labels& labels, const kube::Labels& annotations) {
  json::object metadata{{"name", key.name}, {"namespace", key.ns}};
  if (!labels.empty()) metadata["labels"] = kube::to_json(labels);
  if (!annotations.empty()) metadata["annotations"] = kube::to_json(annotations);
  return {.type = type,
          .object = {{"apiVersion", type.api_version()},
                     {"kind", type.kind},
                     {"metadata", std::move(metadata)}}};
}

}  // namespace dynamod::controllers::graph
