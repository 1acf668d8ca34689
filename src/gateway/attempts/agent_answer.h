// Pure functions that classify an agent's answer as an AttemptResult. The answer is either the
// agent's own refusal or what its engine returned.
#pragma once

#include <optional>
#include <string_view>

#include "gateway/routing/attempt_result.h"
#include "http/message.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

struct AgentAnswer {
  int status = 200;
  const http::Headers& headers;
  std::string_view body = {};  // Holds the part that has arrived so far.
  bool is_for_adapter = false;
  bool reports_faults = true;  // false for an agent that never sets placement::kFaultHeader
  // The error came well after the hold had ended. An agent refuses a held request by then, so this
  // one must have reached the engine. It matters only without `reports_faults`.
  bool is_after_hold = false;
};

struct Reading {
  AttemptResult result = AttemptResult::kAnswered;
  bool is_for_client = true;  // false: the answer must not be passed on

  friend bool operator==(const Reading&, const Reading&) = default;
};

[[nodiscard]] Reading read_agent_answer(const AgentAnswer& answer);

// Returns true if the refusal reports a load failure that may be temporary. Older agents tell
// clients not to retry even those, which the gateway corrects.
[[nodiscard]] bool is_passing_load_failure(const std::optional<placement::Refusal>& refusal);

// Returns how long a refused request had waited in the agent's queue, or zero.
[[nodiscard]] Duration queued_time(const http::Headers& headers);

// Classifies an error that UpstreamClient has returned instead of an answer.
[[nodiscard]] AttemptResult result_of_error(const Error& error);

}  // namespace dynamod::gateway
