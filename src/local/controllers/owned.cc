// Selectors, references and their patches.
#include "local/controllers/owned.h"

#include <utility>

#include "base/document/json_fields.h"
#include "kube/encode.h"

namespace dynamod::controllers::builtin {

namespace {

// "key in (a,b)", as kube::parse_label_selector reads it.
std::string requirement_text(const json::object& expression) {
  const std::string key(text_in(expression, "key"));
  const std::string_view op = text_in(expression, "operator");
  if (op == "Exists") return key;
  if (op == "DoesNotExist") return "!" + key;
  std::string values;
  for (const std::string& value : texts_in(expression, "values"))
    values.append(values.empty() ? "" : ",").append(value);
  return key + (op == "NotIn" ? " notin (" : " in (") + values + ")";
}

json::value references_patch(const kube::ObjectMeta& object,
                             const std::vector<kube::OwnerReference>& references) {
  json::object metadata{{"uid", object.uid}, {"resourceVersion", object.resource_version}};
  metadata["ownerReferences"] = references.empty() ? json::value() : kube::to_json(references);
  return {{"metadata", std::move(metadata)}};
}

}  // namespace

Result<kube::LabelSelector> read_selector(const json::value& selector) {
  const json::object* const object = selector.if_object();
  if (object == nullptr) return fail(Error::Kind::kInvalid, "the selector is empty");
  std::string text;
  const auto add = [&](const std::string& requirement) {
    text.append(text.empty() ? "" : ",").append(requirement);
  };
  for (const auto& [key, value] : object_in(*object, "matchLabels"))
    if (value.is_string()) add(std::string(key) + "=" + std::string(value.get_string()));
  for (const json::value& each : array_in(*object, "matchExpressions"))
    if (each.is_object()) add(requirement_text(each.get_object()));
  return kube::parse_label_selector(text);
}

kube::OwnerReference controller_reference(const kube::ResourceType& type,
                                          const kube::ObjectMeta& metadata) {
  return {.api_version = type.api_version(),
          .kind = std::string(type.kind),
          .name = metadata.name,
          .uid = metadata.uid,
          .controller = true,
          .block_owner_deletion = true};
}

Belonging belonging(const Owner& owner, const kube::ObjectMeta& object) {
  const kube::OwnerReference* const holder = object.controller_owner();
  const bool matches = owner.selector.matches(object.labels);
  if (holder != nullptr) {
    if (holder->uid != owner.metadata.uid) return Belonging::kNone;
    if (matches) return Belonging::kMember;
    return owner.metadata.deleting() ? Belonging::kNone : Belonging::kRunaway;
  }
  const bool may_adopt = matches && !owner.metadata.deleting() && !object.deleting();
  return may_adopt ? Belonging::kOrphan : Belonging::kNone;
}

json::value adoption_patch(const Owner& owner, const kube::ObjectMeta& orphan) {
  std::vector<kube::OwnerReference> references = orphan.owner_references;
  references.push_back(controller_reference(owner.type, owner.metadata));
  return references_patch(orphan, references);
}

json::value release_patch(const std::string& owner_uid, const kube::ObjectMeta& object) {
  std::vector<kube::OwnerReference> references = object.owner_references;
  std::erase_if(references, [&](const auto& each) { return each.uid == owner_uid; });
  return references_patch(object, references);
}

}  // namespace dynamod::controllers::builtin
