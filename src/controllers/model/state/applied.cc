// The annotation's JSON, and how sources are compared and shown.
#include "controllers/model/state/applied.h"

#include <algorithm>
#include <utility>

#include "base/text/hash.h"
#include "kube/decode.h"
#include "kube/encode.h"

namespace dynamod::controllers::model {

bool Applied::holds(std::string_view name) const {
  return std::ranges::find(names, name) != names.end();
}

std::string encode_applied(const Applied& applied) {
  return encode_json(kube::to_json(applied));
}

std::optional<Applied> applied_of(const kinds::DynamoModel& model) {
  const std::string_view annotation = model.metadata.annotation(kinds::kAppliedAnnotation);
  if (annotation.empty()) return std::nullopt;
  auto applied = kube::from_json<Applied>(decode_json(annotation).value_or(nullptr));
  return applied ? std::optional(*std::move(applied)) : std::nullopt;
}

std::string source_hash(std::string_view uri) {
  return sha256_hex(uri);
}

}  // namespace dynamod::controllers::model
