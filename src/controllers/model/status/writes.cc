// Merge patches of DynamoModel.
#include "controllers/model/status/writes.h"

#include <string>
#include <utility>

#include "kube/encode.h"

namespace dynamod::controllers::model {

namespace {

template <class Type>
void remove_absent_fields(json::value& patch) {
  if (json::object* object = patch.if_object())
    kube::for_each_field<Type>([&](const auto& field) { object->emplace(field.name, nullptr); });
}

}  // namespace

json::value intent_patch(const kinds::DynamoModel& model, const std::optional<Applied>& applied,
                         FinalizerChange finalizer, const std::optional<HistoryRecord>& history,
                         const std::optional<std::vector<kinds::SeenFiles>>& seen) {
  json::object annotations;
  if (applied) annotations[kinds::kAppliedAnnotation] = encode_applied(*applied);
  if (history) annotations[kinds::kHistoryAnnotation] = encode_history(*history);
  if (seen) {
    annotations[kinds::kSeenAnnotation] = nullptr;
    if (!seen->empty()) annotations[kinds::kSeenAnnotation] = kinds::encode_seen(*seen);
  }
  json::object metadata;
  if (!annotations.empty()) metadata["annotations"] = std::move(annotations);
  if (finalizer != FinalizerChange::kKeep) {
    json::array finalizers;
    for (const std::string& other : model.metadata.finalizers) {
      if (other != kinds::kFinalizer) finalizers.emplace_back(other);
    }
    if (finalizer == FinalizerChange::kAdd) finalizers.emplace_back(kinds::kFinalizer);
    metadata["finalizers"] = std::move(finalizers);
  }
  return {{"metadata", std::move(metadata)}};
}

json::value status_patch(const kinds::DynamoModelStatus& status) {
  json::object document;
  kube::for_each_field<kinds::DynamoModelStatus>(
      [&](const auto& field) { document[field.name] = nullptr; });
  for (auto& [name, value] : kube::to_json(status).as_object()) document[name] = std::move(value);
  // A merge patch merges nested objects, so the last revision would stay beside a new source.
  remove_absent_fields<kinds::AcceptedVersion>(document["accepted"]);
  remove_absent_fields<kinds::CanaryStatus>(document["canary"]);
  remove_absent_fields<kinds::AdapterStatus>(document["adapter"]);
  if (json::object* canary = document["canary"].if_object()) {
    remove_absent_fields<kinds::AcceptedVersion>((*canary)["accepted"]);
    remove_absent_fields<kinds::AdapterStatus>((*canary)["adapter"]);
  }
  document.erase("weights");  // its own reconciler writes it
  return {{"status", std::move(document)}};
}

}  // namespace dynamod::controllers::model
