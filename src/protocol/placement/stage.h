// A stage says where a request is until its answer begins. An agent reports it, so that its gateway
// knows whether an engine has seen a request that is abandoned.
//
// Proxies drop interim responses (102), so a request that waits gets a staged answer: a head with
// status 202, and a body with one line for each stage, then the real head, then the real body.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/message.h"

namespace dynamod::placement {

// A gateway sends this header to ask for the reports.
inline constexpr std::string_view kReportStagesHeader = "x-dynamod-report-stages";
// Its value. Agents of 0.5.0 give no staged answer for another one.
inline constexpr std::string_view kStagesInBody = "body";

// Limits one line of a staged answer, and its real head. It is twice the limit of an HTTP head.
inline constexpr std::size_t kStagedHeadBytesMax = std::size_t{128} << 10;

// A request without a report is taken to be at the engine.
enum class Stage : std::uint8_t {
  kHeld,    // It waits for a worker, or for its own upload, download or load.
  kQueued,  // It waits behind other requests: in a fair queue, or for a host slot.
  kAtEngine,
};

// Returns the headers of an interim response that reports `stage`.
[[nodiscard]] http::Headers stage_report(Stage stage);
// Returns nothing for another interim response.
[[nodiscard]] std::optional<Stage> read_stage_report(const http::Headers& headers);

// Returns the head with which a staged answer begins.
[[nodiscard]] http::Response staged_answer();
[[nodiscard]] bool is_staged_answer(const http::Response& response);

// These encode what precedes the real body. A stage is one word on a line. The real head is a line
// with "status" and the number, a line for each header, and an empty line.
[[nodiscard]] std::string encode_stage(Stage stage);
[[nodiscard]] std::string encode_real_head(const http::Response& response);

struct StagedParts {
  std::optional<Stage> stage = std::nullopt;               // the latest
  std::optional<http::Response> real_head = std::nullopt;  // It has no body.
};

// Removes the complete parts from the start of `received`, and skips unknown stages. Once it has
// returned the real head, `received` is the start of the real body. Errors: kBadRequest and
// kTooLarge.
[[nodiscard]] Result<StagedParts> take_staged_parts(std::string& received);

}  // namespace dynamod::placement
