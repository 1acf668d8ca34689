// kube/patch does the work; here are the media types and the words of refusals.
#include "local/apiserver/patch.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/document/yaml.h"
#include "kube/builtin/go_convert.h"
#include "kube/builtin/go_place.h"
#include "kube/patch/json_patch.h"
#include "kube/patch/merge_patch.h"
#include "kube/patch/strategic_patch.h"
#include "kube/wire/go_text.h"
#include "local/apiserver/body.h"
#include "local/apiserver/media_type.h"
#include "local/apiserver/registry/object.h"

namespace dynamod::apiserver {

namespace {

constexpr std::string_view kJsonPatch = "application/json-patch+json";
constexpr std::string_view kMergePatch = "application/merge-patch+json";
constexpr std::string_view kStrategicPatch = "application/strategic-merge-patch+json";
constexpr std::string_view kApplyPatch = "application/apply-patch+yaml";

// A patch that does not apply to this object, rather than one that is malformed.
Refused does_not_apply(const Error& error) {
  if (error.kind != Error::Kind::kInvalid) return Refused(Refusal(error));
  return refuse({.code = 422,
                 .reason = "Invalid",
                 .message = "the server rejected our request due to an error in our request",
                 .details = json::object()});
}

Outcome<json::object> patched(const DecodedPatch& patch, const json::object& current,
                              const kube::Schema* schema) {
  if (patch.type == PatchType::kStrategic) {
    DYN_ASSERT(schema);
    auto made = kube::strategic_patch(current, patch.body.get_object(), *schema);
    if (!made) return does_not_apply(made.error());
    return *std::move(made);
  }
  if (patch.type == PatchType::kMerge)
    return std::move(kube::merge_patch(current, patch.body).as_object());
  TRY(const auto operations, kube::decode_json_patch(patch.body));
  auto made = kube::apply_json_patch(current, operations.operations);
  if (!made) return does_not_apply(made.error());
  if (!made->is_object()) return bad_request("the patch leaves no object");
  return std::move(made->get_object());
}

// Each kind of patch has its decoder, and that its words.
Refused undecodable(PatchType type, std::string_view why) {
  if (type == PatchType::kStrategic) return bad_request(std::string(why));
  return bad_request(
      fmt::format("error decoding {}: {}", type == PatchType::kApply ? "YAML" : "patch", why));
}

// As a map of Go is printed: the fields of the object itself in order.
std::string sorted_text(const json::object& object) {
  std::map<std::string_view, const json::value*> fields;
  for (const auto& [name, value] : object) fields.emplace(name, &value);
  json::object sorted;
  for (const auto& [name, value] : fields) sorted[name] = *value;
  return encode_json(sorted);
}

}  // namespace

Outcome<PatchType> patch_type(std::string_view content_type, Origin origin) {
  const MediaType media = parse_media_type(content_type);
  if (media.type == kJsonPatch) return PatchType::kJson;
  if (media.type == kMergePatch) return PatchType::kMerge;
  if (media.type == kApplyPatch) return PatchType::kApply;
  if (origin == Origin::kCustom)
    return unsupported_media_type(fmt::format("{}, {}, {}", kJsonPatch, kMergePatch, kApplyPatch));
  if (media.type == kStrategicPatch) return PatchType::kStrategic;
  return refuse({.code = 415,
                 .reason = "UnsupportedMediaType",
                 .message = "415: Unsupported Media Type",
                 .details = json::object()});
}

Outcome<DecodedPatch> decode_patch(PatchType type, std::string_view body) {
  DecodedPatch patch{.type = type};
  if (type == PatchType::kApply) {
    auto decoded = decode_yaml(body);
    if (!decoded) return undecodable(type, decoded.error().message);
    patch.body = *std::move(decoded);
  } else {
    auto decoded = decode_json_strict(body);
    if (!decoded) return undecodable(type, json_problem(body, decoded.error().message));
    patch.body = std::move(decoded->value);
    for (const auto& path : decoded->duplicates)
      patch.complaints.push_back(fmt::format("duplicate field \"{}\"", path));
  }
  if (type == PatchType::kJson) {
    TRY(const auto operations, kube::decode_json_patch(patch.body));
    for (const auto& path : operations.unknown_fields)
      patch.complaints.push_back(fmt::format("json patch unknown field \"{}\"", path));
  } else if (patch.body.is_null() && type == PatchType::kMerge) {
    return bad_request("Invalid JSON Patch");
  } else if (patch.body.is_null() && type == PatchType::kStrategic) {
    patch.body = json::object();
  } else if (!patch.body.is_object()) {
    return undecodable(type, fmt::format("json: cannot unmarshal {} into Go value of type "
                                         "map[string]interface {{}}",
                                         kube::value_word(patch.body)));
  }
  return patch;
}

Outcome<Edited> apply_patch(const DecodedPatch& patch, const json::object& current,
                            const kube::Schema* schema) {
  TRY(json::object object, patched(patch, current, schema));
  return Edited{.object = std::move(object), .complaints = patch.complaints};
}

Refused unreadable_patch(const DecodedPatch& patch, const json::object& current,
                         const kube::Schema* schema, const Error& why) {
  const auto outcome = patched(patch, current, schema);
  if (!outcome) return Refused(outcome.error());
  std::string message = why.message;
  std::string shown;
  if (patch.type == PatchType::kStrategic) {
    shown = kube::go_text(patch.body);
    const std::string said = kube::go_convert_error(*outcome, string_in(current, "apiVersion"),
                                                    string_in(current, "kind"));
    if (!said.empty()) message = said;
  } else {
    shown = sorted_text(*outcome);
  }
  return invalid({}, "", {kube::invalid("patch", kube::go_quote(shown), message)});
}

}  // namespace dynamod::apiserver
