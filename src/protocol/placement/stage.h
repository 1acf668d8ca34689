// Where a request is until its answer begins. An agent reports this in interim responses (102), so
// that its gateway knows whether an engine has seen a request that is abandoned.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "http/message.h"

namespace dynamod::placement {

// From a gateway that wants the reports. Agents of 0.2.0 ignore it.
inline constexpr std::string_view kReportStagesHeader = "x-dynamod-report-stages";

// A request without a report is taken to be at the engine.
enum class Stage : std::uint8_t {
  kHeld,    // for a worker, a load or memory
  kQueued,  // for its turn in a fair queue
  kAtEngine,
};

[[nodiscard]] http::Headers stage_report(Stage stage);
// Returns nothing for another interim response.
[[nodiscard]] std::optional<Stage> read_stage_report(const http::Headers& headers);

}  // namespace dynamod::placement
