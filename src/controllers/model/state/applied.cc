// The annotation's JSON, and how sources are compared and shown.
#include "controllers/model/state/applied.h"

#include <algorithm>
#include <utility>

#include "base/document/json_fields.h"
#include "base/text/hash.h"

namespace dynamod::controllers::model {

namespace {

Error malformed() {
  return {Error::Kind::kInvalid,
          "annotation dynamod.dev/applied is not {\"names\":[...],\"source\":\"<sha256>\"}"};
}

// Nothing when it is no list of strings.
std::optional<std::vector<std::string>> names_of(const json::value* list) {
  if (list == nullptr || !list->is_array()) return std::nullopt;
  std::vector<std::string> names;
  for (const json::value& name : list->get_array()) {
    if (!name.is_string()) return std::nullopt;
    names.emplace_back(name.get_string());
  }
  return names;
}

}  // namespace

bool Applied::holds(std::string_view name) const {
  return std::ranges::find(names, name) != names.end();
}

std::string encode_applied(const Applied& applied) {
  json::object object;
  object["names"] = json::array(applied.names.begin(), applied.names.end());
  object["source"] = applied.source;
  if (applied.from) object["from"] = *applied.from;
  if (!applied.unsure.empty())
    object["unsure"] = json::array(applied.unsure.begin(), applied.unsure.end());
  if (applied.unsent) object["unsent"] = true;
  if (!applied.integrity.empty()) object["integrity"] = applied.integrity;
  if (!applied.revision.empty()) object["revision"] = applied.revision;
  if (!applied.request.empty()) object["request"] = applied.request;
  return encode_json(object);
}

Result<Applied> decode_applied(std::string_view annotation) {
  const auto decoded = decode_json(annotation);
  const json::object* object = decoded ? decoded->if_object() : nullptr;
  if (object == nullptr) return std::unexpected(malformed());
  auto names = names_of(object->if_contains("names"));
  const json::value* source = object->if_contains("source");
  if (!names || source == nullptr || !source->is_string()) return std::unexpected(malformed());
  Applied applied{.names = *std::move(names),
                  .source = std::string(source->get_string()),
                  .from = std::nullopt,
                  .unsure = {}};
  if (const json::value* from = object->if_contains("from")) {
    if (!from->is_string()) return std::unexpected(malformed());
    applied.from = std::string(from->get_string());
  }
  if (const json::value* unsure = object->if_contains("unsure")) {
    auto listed = names_of(unsure);
    if (!listed) return std::unexpected(malformed());
    applied.unsure = *std::move(listed);
  }
  applied.unsent = true_in(*object, "unsent");
  applied.integrity = text_in(*object, "integrity");
  applied.revision = text_in(*object, "revision");
  applied.request = text_in(*object, "request");
  return applied;
}

std::string source_hash(std::string_view uri) {
  return sha256_hex(uri);
}

}  // namespace dynamod::controllers::model
