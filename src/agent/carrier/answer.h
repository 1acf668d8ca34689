// Turns the engine's answer into the caller's: the client's name goes back in, and the lease lasts
// as long as the body.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/copies/work_tracker.h"
#include "agent/lease.h"
#include "agent/queue/admission.h"
#include "http/message.h"
#include "protocol/inference/routes.h"

namespace dynamod::agent {

struct AnswerOptions {
  inference::Operation operation = inference::Operation::kChat;
  std::string response_tag = {};  // for the IDs of responses; may be ""
  std::string client_name = {};   // "" if the engine was sent the client's name
  // Set for a direct caller, whose stream ends with an error event if the engine's breaks. A
  // gateway gets the break itself, so that it knows of the failure.
  std::optional<inference::Route> error_event_route = std::nullopt;
  // If set, it gets the lease when the answer is over, with the engine's ID of the response in it.
  std::function<void(std::string response_id, Lease lease)> keep_lease = {};
  std::unique_ptr<WorkTracker::Prefill> prefill = nullptr;  // it ends with the first bytes
  std::shared_ptr<Admission::Ticket> ticket = nullptr;      // it lasts as long as the lease
};

// Adds the digest and load headers. A short answer that needs rewriting is read whole first, and
// the error is that of reading it.
[[nodiscard]] Async<http::Response> relay_answer(http::Response answer, Lease lease,
                                                 AnswerOptions options);

}  // namespace dynamod::agent
