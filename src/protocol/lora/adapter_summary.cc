#include "protocol/lora/adapter_summary.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/document/json_fields.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::lora {

namespace {

constexpr std::size_t kWarningReasonBytesMax = 64;

}  // namespace

void AdapterSummary::warn(std::string_view reason, std::string_view message) {
  if (warnings.size() == kAnswerWarningsMax || has_warning(message)) return;
  warnings.push_back({worker_text(reason, {}, kWarningReasonBytesMax), worker_text(message)});
}

bool AdapterSummary::has_warning(std::string_view message) const {
  return !warnings.empty() &&
         std::ranges::count(warnings, worker_text(message), &AnswerWarning::message) > 0;
}

void put_summary(const AdapterSummary& summary, json::object& object) {
  if (summary.rank != 0) object["rank"] = summary.rank;
  if (summary.warnings.empty()) return;
  json::array warnings;
  for (const AnswerWarning& warning : summary.warnings)
    warnings.emplace_back(json::object{{"reason", warning.reason}, {"message", warning.message}});
  object["answerWarnings"] = std::move(warnings);
}

AdapterSummary read_summary(const json::object& object) {
  AdapterSummary summary{.rank = static_cast<unsigned>(
                             std::clamp<std::int64_t>(integer_in(object, "rank"), 0, INT32_MAX))};
  for (const json::value& warning : array_in(object, "answerWarnings")) {
    const std::string reason = string_at(warning, "reason");
    const std::string message = string_at(warning, "message");
    if (reason.empty()) continue;
    summary.warn(reason, message.empty() ? reason + ": `dynamod check` has the details" : message);
  }
  return summary;
}

}  // namespace dynamod::lora
