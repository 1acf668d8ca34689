// Reads an agent's answer as the result of an attempt. Pure.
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
  std::string_view body = {};  // as far as it has arrived
  bool is_for_adapter = false;
  bool reports_faults = true;  // false for an agent that never sets placement::kFaultHeader
  bool is_after_hold = false;
};

struct Reading {
  AttemptResult result = AttemptResult::kAnswered;
  bool is_for_client = true;  // false: the answer must not be passed on

  friend bool operator==(const Reading&, const Reading&) = default;
};

[[nodiscard]] Reading read_agent_answer(const AgentAnswer& answer);

// Whether a refusal is for a failed load whose cause may pass. Released agents tell clients not to
// retry those too.
[[nodiscard]] bool is_passing_load_failure(const std::optional<placement::Refusal>& refusal);

// How long a refused request had waited in the agent's queue.
[[nodiscard]] Duration queued_time(const http::Headers& headers);

// `error` is one of UpstreamClient.
[[nodiscard]] AttemptResult result_of_error(const Error& error);

}  // namespace dynamod::gateway
