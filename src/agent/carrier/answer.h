// Relays the engine's answer to the caller. It restores the model name that the client used,
// charges the output to the fair queue, and holds the lease for as long as the body lasts.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/copies/work_tracker.h"
#include "agent/lease.h"
#include "agent/queue/admission.h"
#include "http/body/memory_budget.h"
#include "http/message.h"
#include "protocol/inference/routes.h"
#include "protocol/telemetry/tracer.h"

namespace dynamod::agent {

struct AnswerOptions {
  inference::Route route = {};
  std::string response_tag = {};  // It is added to the IDs of responses, and may be "".
  std::string client_name = {};   // "" if the engine was sent the client's name
  // A direct caller's stream ends with an error event if the engine's breaks. A
  // gateway gets the break itself, so that it knows of the failure.
  bool is_direct = false;
  // If set, this takes over the lease when the answer ends, so that a background response keeps its
  // adapter. `response_id` is the engine's ID of that response.
  std::function<void(std::string response_id, Lease lease)> keep_lease = {};
  std::unique_ptr<WorkTracker::Prefill> prefill = nullptr;  // it ends with the first bytes
  // The ticket ends with the lease, or earlier if the caller stops reading.
  std::shared_ptr<Admission::Ticket> ticket = nullptr;
  http::Reservation memory = {};                        // It accounts for the open request.
  std::shared_ptr<telemetry::OpenSpan> span = nullptr;  // the agent's; it lasts as long as the body
};

// Returns the caller's response, with the digest and load headers added. A short answer that needs
// rewriting is read whole first, and only that read can fail. `clock` must outlive the body.
[[nodiscard]] Async<http::Response> relay_answer(Clock* clock, http::Response answer, Lease lease,
                                                 AnswerOptions options);

}  // namespace dynamod::agent
