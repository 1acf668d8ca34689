#include "gateway/attempts/agent_answer.h"

#include <charconv>
#include <optional>

#include "protocol/inference/aborted_answer.h"
#include "protocol/inference/api_error.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/stream_events.h"
#include "protocol/lora/load_failure.h"
#include "protocol/placement/refusal.h"
#include "protocol/placement/version.h"

namespace dynamod::gateway {

namespace {

Reading reading_of(const placement::Refusal& refusal) {
  using Kind = placement::Refusal::Kind;
  if (refusal.kind == Kind::kRevoked) return {AttemptResult::kRevoked};
  if (refusal.kind == Kind::kLoading) return {AttemptResult::kStillLoading};
  if (may_load_elsewhere(refusal)) return {AttemptResult::kLoadFailed};
  if (refusal.kind != Kind::kElsewhere) return {AttemptResult::kDeclined};
  // Another group may load it. This one has already waited for its follower.
  if (refusal.cause == placement::Refusal::Cause::kFollower) return {AttemptResult::kLoadFailed};
  const bool had_reached_engine = refusal.fault != placement::Refusal::Fault::kNone;
  return {had_reached_engine ? AttemptResult::kDied : AttemptResult::kRefused, false};
}

}  // namespace

Reading read_agent_answer(const AgentAnswer& answer) {
  if (const auto refusal = placement::read_refusal(answer.status, answer.headers, answer.body))
    return reading_of(*refusal);
  // A peer that succeeds without this header is not an agent, and has not checked the version.
  const bool is_from_engine = answer.headers.find(placement::kLoadHeader).has_value();
  if (answer.status < 300 && answer.is_for_adapter && !is_from_engine)
    return {AttemptResult::kBroken, false};
  const bool is_stream = answer.status == 200 && inference::is_event_stream(answer.headers);
  const int status = is_stream ? inference::status_of_events(answer.body) : answer.status;
  if (status < 300) {
    using enum inference::AnswerFormat;
    if (inference::is_aborted(answer.operation, is_stream ? kEvents : kJson, answer.body))
      return {AttemptResult::kDied, false};
    return {AttemptResult::kAnswered};
  }
  // vLLM's server outlives its engine process for a moment, and says so.
  if (answer.headers.find(placement::kFaultHeader) ||
      (status >= 500 && answer.body.contains("EngineCore encountered an issue"))) {
    return {AttemptResult::kDied};
  }
  if (status == 429 || status == 503 || status == 529) return {AttemptResult::kBusy};
  // The slow upload was the gateway's, not the client's.
  if (status == 408 && !is_from_engine) return {AttemptResult::kRefused, false};
  // After the agent's own timeout, another worker would take as long.
  if (!inference::is_engine_error(status) || (status == 504 && !is_from_engine))
    return {AttemptResult::kInconclusive};
  return {AttemptResult::kBroken};
}

bool may_load_elsewhere(const placement::Refusal& refusal) {
  return refusal.kind == placement::Refusal::Kind::kFailed &&
         !lora::is_content_fault(refusal.reason);
}

bool is_passing_load_failure(const std::optional<placement::Refusal>& refusal) {
  return refusal && refusal->kind == placement::Refusal::Kind::kFailed &&
         lora::may_pass(refusal->reason);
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
