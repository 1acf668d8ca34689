// [{"uid":"...","source":"...","revision":"","digest":"","load":true,"reason":"...","message":"..."}]
#include "protocol/worker/version_failure.h"

#include "base/document/json_fields.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::worker {

json::array encode_failures(const std::vector<VersionFailure>& failures) {
  json::array entries;
  for (const VersionFailure& failure : failures) {
    entries.emplace_back(json::object{{"uid", failure.version.uid},
                                      {"source", failure.version.source},
                                      {"revision", failure.version.revision},
                                      {"digest", failure.version.digest},
                                      {"load", failure.is_load},
                                      {"reason", failure.reason},
                                      {"message", failure.message}});
  }
  return entries;
}

std::vector<VersionFailure> read_failures(const json::object& answer) {
  std::vector<VersionFailure> failures;
  for (const json::value& entry : array_in(answer, "failures")) {
    if (failures.size() == kListedFailuresMax) break;
    if (!entry.is_object() || string_at(entry, "uid").empty()) continue;
    failures.push_back({.version = {string_at(entry, "uid"), string_at(entry, "source"),
                                    string_at(entry, "revision"), string_at(entry, "digest")},
                        .is_load = true_in(entry.get_object(), "load"),
                        .reason = string_at(entry, "reason"),
                        .message = lora::worker_text(string_at(entry, "message"))});
  }
  return failures;
}

}  // namespace dynamod::worker
