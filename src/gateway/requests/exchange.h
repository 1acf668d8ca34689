// Everything that the gateway knows about one request, from its head to the end of its answer.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "gateway/requests/keep_alive.h"
#include "gateway/requests/request_record.h"
#include "http/body/memory_budget.h"
#include "http/buffered_body.h"
#include "protocol/inference/request_body.h"
#include "protocol/inference/routes.h"
#include "protocol/placement/prompt.h"

namespace dynamod::gateway {

// Owns the request's memory, its record and its queue ticket, and releases them when it is
// destroyed. The members are in the order of the phases that set them; see request_handler.h.
struct Exchange {
  // All arguments except `arrived` must outlive the exchange.
  Exchange(const Context& context, SharedState& shared, RequestMetrics& metrics,
           http::Request arrived)
      : request(std::move(arrived)),
        route(inference::find_route(request.path(), request.method)),
        record(context, shared, metrics, request, route) {}

  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  ~Exchange() {
    if (ticket) ticket->end(record.ending());
  }

  // Returns the API whose error format the client expects.
  [[nodiscard]] inference::Api api() const {
    if (route != nullptr) return route->api;
    return request.headers.find("anthropic-version") ? inference::Api::kAnthropic
                                                     : inference::Api::kOpenAi;
  }

  [[nodiscard]] bool is_isolated() const { return tenant && tenant->is_named; }

  // Returns true if only an engine that honours `cache_salt` on this route may answer.
  [[nodiscard]] bool needs_salt() const { return is_isolated() && !tenant->allows_shared_cache; }

  // Frees the body if memory pressure has reached `pressure`. Call it once the upstream has the
  // whole body. A request whose body was freed cannot be retried.
  void drop_body_above(double pressure) {
    if (body_memory.pressure() < pressure) return;
    is_body_dropped = true;
    body = {};
    body_memory = {};
  }

  [[nodiscard]] bool can_send() const { return !is_body_dropped; }

  [[nodiscard]] bool has_sent_head() const { return keep_alive && keep_alive->has_sent_head(); }

  http::Request request;          // Its body is removed once it has been read.
  const inference::Route* route;  // null unless the path is an engine's
  RequestRecord record;
  TenantPtr tenant;          // null if the gateway has no keys
  http::Reservation memory;  // It pays for the open request, without its body.

  // The body is kept for retries, and is released with its memory when the answer begins.
  http::Reservation body_memory;
  http::BufferedBody body;
  bool is_body_dropped = false;
  std::optional<inference::BodyField> model_field;  // It is set only in front of Dynamo.
  bool asks_for_workers = false;                    // See inference::BodyEdit.

  std::string required_digest;  // "" if the client requires none
  Target target;                // an attempt may change its version
  // Identifies the worker that stores the response to which the request refers, or is "".
  std::string response_tag;
  placement::Prompt prompt;  // released with the body
  bool is_stream = false;
  bool is_beam_search = false;
  bool streams_first_token = false;
  inference::UsageEvent usage_event = inference::UsageEvent::kKept;

  std::unique_ptr<GatewayQueue::Ticket> ticket;  // null unless it passes a fair queue here
  std::unique_ptr<KeepAlive> keep_alive;         // null unless it is a stream
};

}  // namespace dynamod::gateway
