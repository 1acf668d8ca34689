// The annotation's JSON.
#include "controllers/model/state/record.h"

#include <vector>

#include "kube/decode.h"
#include "kube/encode.h"

namespace dynamod::controllers::model {

std::string encode_history(const HistoryRecord& record) {
  return encode_json(kube::to_json(record));
}

std::optional<HistoryRecord> history_of(const kinds::DynamoModel& model) {
  const std::string_view annotation = model.metadata.annotation(kinds::kHistoryAnnotation);
  if (annotation.empty()) return std::nullopt;
  const auto document = decode_json(annotation);
  if (!document) return std::nullopt;
  std::vector<kube::Problem> problems;
  auto record = kube::from_json<HistoryRecord>(*document, problems);
  if (!problems.empty() || record.format != kHistoryFormat || record.uid != model.metadata.uid)
    return std::nullopt;
  return record;
}

}  // namespace dynamod::controllers::model
