// The payload of the annotation.
#include "kinds/conversion/leftovers.h"

#include "base/document/json_fields.h"

namespace dynamod::kinds {

json::object leftovers_of(const kube::ObjectMeta& meta, std::string_view annotation) {
  const std::string_view text = meta.annotation(annotation);
  if (text.empty()) return {};
  const auto payload = decode_json(text);
  if (!payload || !payload->is_object()) return {};
  const json::object& object = payload->get_object();
  return object.contains("spec") ? object_in(object, "spec")
                                 : object;  // an old form is the spec itself
}

std::string leftovers_text(json::object spec) {
  return encode_json(json::object{{"version", 1}, {"spec", std::move(spec)}});
}

}  // namespace dynamod::kinds
