// Pure functions that classify an agent's answer as an AttemptResult. The answer is either the
// agent's own refusal or what its engine returned.
#pragma once

#include <optional>
#include <string_view>

#include "gateway/routing/attempt_result.h"
#include "http/message.h"
#include "protocol/inference/routes.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

struct AgentAnswer {
  int status = 200;
  const http::Headers& headers;
  std::string_view body = {};  // Holds the part that has arrived so far.
  bool is_for_adapter = false;
  inference::Operation operation = inference::Operation::kChat;
};

struct Reading {
  AttemptResult result = AttemptResult::kAnswered;
  // If it is false, the answer is discarded. Should no later attempt succeed, the client gets
  // another attempt's error or the gateway's own.
  bool is_for_client = true;

  friend bool operator==(const Reading&, const Reading&) = default;
};

// A placement::Refusal is classified by its kind:
// - kRevoked stays kRevoked, and kLoading becomes kStillLoading.
// - kBusy and kUnknown become kDeclined.
// - kFailed becomes kLoadFailed, or kDeclined if the adapter's content is at fault.
// - kElsewhere becomes kRefused, or kDied if the engine had the request or its load. Neither is
//   for the client. If a follower could not get the files, it becomes kLoadFailed instead.
// Any other answer is classified by its status, which for a stream is that of an error event at its
// start. The first rule that applies decides:
// - A success is kAnswered. For an adapter it needs placement::kLoadHeader, which shows that an
//   agent has checked the version. Without that, it is kBroken and not for the client. An answer
//   that its engine has aborted is kDied, and not for the client either.
// - An error with placement::kFaultHeader, or with vLLM's message of a dead engine, is kDied.
// - 429, 503 and 529 are kBusy.
// - The agent's own 408 is kRefused and not for the client.
// - Any other status below 500, a 501, and the agent's own 504 are kInconclusive.
// - Any other 5xx is kBroken.
[[nodiscard]] Reading read_agent_answer(const AgentAnswer& answer);

// Returns true if the refusal reports a load failure whose cause may be this worker's alone.
[[nodiscard]] bool may_load_elsewhere(const placement::Refusal& refusal);

// Returns true if the refusal reports a load failure that may be temporary.
[[nodiscard]] bool is_passing_load_failure(const std::optional<placement::Refusal>& refusal);

// Returns how long a refused request had waited in the agent's queue, or zero.
[[nodiscard]] Duration queued_time(const http::Headers& headers);

// Classifies an error that UpstreamClient has returned instead of an answer. kUnavailable becomes
// kUnsent, kUnauthorized becomes kDenied, kTimeout becomes kInconclusive, and any other is kDied.
[[nodiscard]] AttemptResult result_of_error(const Error& error);

}  // namespace dynamod::gateway
