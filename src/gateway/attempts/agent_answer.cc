// Older agents have no header for a fault or a reason, so their error bodies are read instead.
#include "gateway/attempts/agent_answer.h"

#include <charconv>
#include <optional>

#include "base/document/json_fields.h"
#include "protocol/inference/api_error.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/stream_events.h"
#include "protocol/lora/load_failure.h"
#include "protocol/placement/version.h"

namespace dynamod::gateway {

namespace {

std::optional<lora::EndpointReason> load_reason_in(const http::Headers& headers,
                                                   std::string_view body) {
  if (const auto word = headers.find(placement::kReasonHeader))
    return lora::parse_endpoint_reason(*word);
  return lora::parse_endpoint_reason(string_at(decode_json(body).value_or(nullptr), "error.code"));
}

// For placement::kRefusalElsewhere.
bool had_reached_engine(const AgentAnswer& answer) {
  if (answer.headers.find(placement::kFaultHeader)) return true;
  if (answer.reports_faults) return false;
  // An agent refuses at the end of the hold at the latest.
  if (answer.is_after_hold) return true;
  // After its engine has died, an older agent tries again, and reports only that the engine is
  // down. The causes that begin with "it" are a living engine's refusals.
  const std::string_view body = answer.body;
  return body.contains("its engine is not ready") ||
         (body.contains("engine cannot answer: ") && !body.contains("engine cannot answer: it "));
}

Reading read_refusal(const AgentAnswer& answer, std::string_view word) {
  if (word == placement::kRefusalRevoked) return {AttemptResult::kRevoked};
  if (word == placement::kRefusalLoading) return {AttemptResult::kStillLoading};
  if (word == placement::kRefusalFailed) {
    const auto reason = load_reason_in(answer.headers, answer.body);
    const bool is_content = reason && lora::is_content_fault(*reason);
    return {is_content ? AttemptResult::kDeclined : AttemptResult::kLoadFailed};
  }
  if (word != placement::kRefusalElsewhere || answer.status == 404)
    return {AttemptResult::kDeclined};
  // Another group may load it. This one has already waited for its follower.
  if (answer.body.contains("on this worker (FollowerFailed)")) return {AttemptResult::kLoadFailed};
  return {had_reached_engine(answer) ? AttemptResult::kDied : AttemptResult::kRefused, false};
}

}  // namespace

Reading read_agent_answer(const AgentAnswer& answer) {
  if (const auto word = answer.headers.find(placement::kRefusalHeader))
    return read_refusal(answer, *word);
  // Whatever succeeds without this header is no agent, and has not checked the version.
  const bool is_from_engine = answer.headers.find(placement::kLoadHeader).has_value();
  if (answer.status < 300 && answer.is_for_adapter && !is_from_engine)
    return {AttemptResult::kBroken, false};
  const bool is_stream = answer.status == 200 && inference::is_event_stream(answer.headers);
  const int status = is_stream ? inference::status_of_events(answer.body) : answer.status;
  if (status < 300) return {AttemptResult::kAnswered};
  // vLLM's server outlives its engine process for a moment, and says so.
  if (answer.headers.find(placement::kFaultHeader) ||
      (status >= 500 && answer.body.contains("EngineCore encountered an issue"))) {
    return {AttemptResult::kDied};
  }
  if (status == 429 || status == 503 || status == 529) return {AttemptResult::kBusy};
  // An older agent lacks some routes.
  if (status == 404 && !is_from_engine) return {AttemptResult::kDeclined};
  // The slow upload was the gateway's, not the client's.
  if (status == 408 && !is_from_engine) return {AttemptResult::kRefused, false};
  // After the agent's own timeout, another worker would take as long.
  if (!inference::is_engine_error(status) || (status == 504 && !is_from_engine))
    return {AttemptResult::kInconclusive};
  return {AttemptResult::kBroken};
}

bool is_passing_load_failure(const http::Headers& headers, std::string_view body) {
  if (headers.find(placement::kRefusalHeader) != placement::kRefusalFailed) return false;
  const auto reason = load_reason_in(headers, body);
  return !reason || lora::may_pass(*reason);
}

Duration queued_time(const http::Headers& headers) {
  const std::string_view text = headers.find(placement::kQueuedHeader).value_or("");
  std::uint32_t milliseconds = 0;
  std::from_chars(text.data(), text.data() + text.size(), milliseconds);
  return std::chrono::milliseconds(milliseconds);
}

AttemptResult result_of_error(const Error& error) {
  switch (error.kind) {
    case Error::Kind::kTimeout:
      return AttemptResult::kInconclusive;
    case Error::Kind::kUnauthorized:
      return AttemptResult::kDenied;
    case Error::Kind::kUnavailable:
      return AttemptResult::kUnsent;
    default:
      return AttemptResult::kDied;
  }
}

}  // namespace dynamod::gateway
