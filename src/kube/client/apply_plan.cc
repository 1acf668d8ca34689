#include "kube/client/apply_plan.h"

#include <cstddef>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/document/json_order.h"
#include "base/result.h"
#include "kube/builtin/builtin.h"
#include "kube/patch/three_way_merge.h"
#include "kube/schema/schema.h"
#include "kube/wire/merge_difference.h"

namespace dynamod::client {

namespace {

constexpr std::string_view kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";
// Objects that release 0.4.0 has applied to the demo have this field manager.
constexpr std::string_view kReleasedApplyManager = "dynamod-apply";

const kube::Schema* schema_of_manifest(const json::object& manifest) {
  return kube::builtin_schema(text_in(manifest, "apiVersion"), text_in(manifest, "kind"));
}

Result<> check_strings_below(const json::value& value, const kube::Schema* schema,
                             const std::string& path) {
  if (schema == nullptr || value.is_null() || value.is_string()) return {};
  // A quantity may be written as a number, and bytes as a list of numbers.
  if (schema->type == kube::SchemaType::kString && schema->format != "quantity" &&
      !(schema->format == "byte" && value.is_array())) {
    return fail(Error::Kind::kInvalid, path + " must be a string: put its value in quotes");
  }
  if (const json::array* list = value.if_array()) {
    for (std::size_t i = 0; i < list->size(); ++i)
      CHECK_OK(check_strings_below((*list)[i], schema->items, fmt::format("{}[{}]", path, i)));
  } else if (const json::object* object = value.if_object()) {
    for (const auto& member : *object) {
      const std::string_view name = member.key();
      const std::string below = schema->property(name) == nullptr
                                    ? fmt::format("{}[{}]", path, name)
                                    : fmt::format("{}{}{}", path, path.empty() ? "" : ".", name);
      CHECK_OK(check_strings_below(member.value(), schema->field(name), below));
    }
  }
  return {};
}

}  // namespace

Result<> check_manifest_strings(const json::object& manifest) {
  if (const kube::Schema* schema = schema_of_manifest(manifest))
    return check_strings_below(manifest, schema, "");
  return check_strings_below(object_in(manifest, "metadata"), &kube::object_meta_schema(),
                             "metadata");
}

json::object with_last_applied(json::object manifest) {
  json::object& annotations = make_object(make_object(manifest, "metadata"), "annotations");
  annotations.erase(kLastApplied);
  // This is byte for byte what kubectl writes, so that it finds nothing to change.
  const std::string copy = encode_json(in_key_order(manifest)) + "\n";
  annotations[kLastApplied] = copy;
  return manifest;
}

void adopt_applied_annotations(json::object& manifest, const json::object& live) {
  json::object& own = make_object(make_object(manifest, "metadata"), "annotations");
  for (const json::value& value : array_at(live, "metadata.managedFields")) {
    const std::string manager = string_at(value, "manager");
    if (manager != kUserApplyManager && manager != kReleasedApplyManager) continue;
    const json::object& owned = object_at(value.get_object(), "fieldsV1.f:metadata.f:annotations");
    for (const auto& annotation : object_at(live, "metadata.annotations")) {
      if (owned.contains("f:" + std::string(annotation.key())))
        own.emplace(annotation.key(), annotation.value());
    }
  }
}

json::object apply_patch_for(const json::object& manifest, const json::object& live) {
  const auto recorded = decode_json(text_in(object_at(live, "metadata.annotations"), kLastApplied));
  const json::object previous =
      recorded && recorded->is_object() ? recorded->get_object() : json::object();
  const kube::Schema* schema = schema_of_manifest(manifest);
  json::object merged = kube::three_way_merge({previous, manifest, live}, schema);
  // A manifest that was exported and applied may have these, but they are the server's.
  for (const char* name : {"uid", "resourceVersion", "creationTimestamp", "generation"}) {
    if (const json::value* value = object_in(live, "metadata").if_contains(name))
      make_object(merged, "metadata")[name] = *value;
  }
  json::object patch = kube::merge_difference(live, merged);
  if (!patch.empty() && schema != nullptr)
    make_object(patch, "metadata")["resourceVersion"] = text_at(live, "metadata.resourceVersion");
  return patch;
}

std::string without_patched_object(const std::string& message) {
  constexpr std::string_view kQuotation = R"(patch: Invalid value: ")";
  const std::size_t start = message.find(kQuotation);
  if (start == std::string::npos) return message;
  std::size_t end = start + kQuotation.size();
  while (end < message.size() && message[end] != '"') end += message[end] == '\\' ? 2U : 1U;
  end = message.find_first_not_of("\": ", end);
  return end == std::string::npos ? "the object is invalid" : message.substr(end);
}

}  // namespace dynamod::client
