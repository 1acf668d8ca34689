// One header with one word.
#include "protocol/placement/stage.h"

#include <algorithm>
#include <array>
#include <string>

namespace dynamod::placement {

namespace {

constexpr std::string_view kStageHeader = "x-dynamod-stage";
constexpr std::array<std::string_view, 3> kStageWords = {"held", "queued", "engine"};

}  // namespace

http::Headers stage_report(Stage stage) {
  return {
      {std::string(kStageHeader), std::string(kStageWords.at(static_cast<std::size_t>(stage)))}};
}

std::optional<Stage> read_stage_report(const http::Headers& headers) {
  const auto* const word = std::ranges::find(kStageWords, headers.find(kStageHeader).value_or(""));
  if (word == kStageWords.end()) return std::nullopt;
  return static_cast<Stage>(word - kStageWords.begin());
}

}  // namespace dynamod::placement
