// What an agent's check of an adapter finds that users see while it is served: its rank, and why it
// may not answer as it was trained. Lists, resolves and the agent's journal carry it. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"

namespace dynamod::lora {

// The reasons are an API. A newer agent may send others.
inline constexpr std::string_view kIgnoredSetting = "IgnoredSetting";
inline constexpr std::string_view kIgnoredWeights = "IgnoredWeights";
inline constexpr std::string_view kOtherBaseModel = "OtherBaseModel";
inline constexpr std::string_view kOwnChatTemplate = "OwnChatTemplate";

// They are repeated in every list and status.
inline constexpr std::size_t kAnswerWarningsMax = 5;

struct AnswerWarning {
  std::string reason = {};
  std::string message = {};  // It gives the cause, and what to do.

  friend bool operator==(const AnswerWarning&, const AnswerWarning&) = default;
};

struct AdapterSummary {
  unsigned rank = 0;  // 0 if it is not known
  std::vector<AnswerWarning> warnings = {};

  // Cleans and shortens the texts. Drops a repeated message, and warnings beyond the limit.
  void warn(std::string_view reason, std::string_view message);
  [[nodiscard]] bool has_warning(std::string_view message) const;

  friend bool operator==(const AdapterSummary&, const AdapterSummary&) = default;
};

// Adds the members "rank" and "answerWarnings" to `object`, unless they are empty.
void put_summary(const AdapterSummary& summary, json::object& object);

// Both members are optional. A warning without a message gets a general one.
[[nodiscard]] AdapterSummary read_summary(const json::object& object);

}  // namespace dynamod::lora
