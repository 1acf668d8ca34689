#include "protocol/lora/adapter_summary.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "base/document/json_fields.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::lora {

namespace {

constexpr std::size_t kWarningReasonBytesMax = 64;

// How the notes of releases up to 0.4.0 start. Their texts can no longer change.
constexpr auto kReleasedNotes = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"vLLM ignores ", kIgnoredSetting},
    {"SGLang ignores ", kIgnoredSetting},
    {"vLLM skips ", kIgnoredWeights},
    {"SGLang skips ", kIgnoredWeights},
    {"the engine's --lora-target-modules leave out ", kIgnoredWeights},
    {"it was trained on ", kOtherBaseModel},
});

void add_released_note(std::string_view note, AdapterSummary& summary) {
  if (note.contains("_config: if it changes the computation") ||
      note.contains(" in the encoder or projector"))
    return;
  for (const auto& [start, reason] : kReleasedNotes) {
    if (note.starts_with(start)) summary.warn(reason, note);
  }
}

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
  if (summary == AdapterSummary()) {
    for (const std::string& note : texts_in(object, "notes")) add_released_note(note, summary);
  }
  return summary;
}

}  // namespace dynamod::lora
