#include "controllers/model/state/record.h"

#include <vector>

#include "kube/decode.h"
#include "kube/encode.h"

namespace dynamod::controllers::model {

std::string encode_history(const HistoryRecord& record) {
  return encode_json(kube::to_json(record));
}

std::optional<HistoryRecord> annotated_history(const kinds::DynamoModel& model) {
  const std::string_view annotation = model.metadata.annotation(kinds::kHistoryAnnotation);
  if (annotation.empty()) return std::nullopt;
  const auto document = decode_json(annotation);
  if (!document) return std::nullopt;
  std::vector<kube::Problem> problems;
  auto record = kube::from_json<HistoryRecord>(*document, problems);
  if (!record.digests && record.generation <= 1) record.digests.emplace();  // It has no revisions.
  return problems.empty() && record.format == kHistoryFormat ? std::optional(record) : std::nullopt;
}

std::optional<HistoryRecord> history_of(const kinds::DynamoModel& model) {
  std::optional<HistoryRecord> record = annotated_history(model);
  return record && record->uid == model.metadata.uid ? record : std::nullopt;
}

}  // namespace dynamod::controllers::model
