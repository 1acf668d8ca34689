// The agent's proxy for inference requests. The path of a request continues here from the gateway
// (gateway/attempts/agent_dispatcher.h), and ends at the engine.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "agent/carrier/answer.h"
#include "agent/carrier/background_responses.h"
#include "agent/carrier/engine_pages.h"
#include "agent/carrier/faults.h"
#include "agent/lease.h"
#include "base/context.h"
#include "http/body/body_reader.h"
#include "http/handler.h"
#include "http/transport.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/inference/request_body.h"
#include "protocol/inference/routes.h"

namespace dynamod::agent {

inline constexpr std::string_view kEngineHealthPath = "/engine/health";

// The longest wait for an answer's head, which comes last if it is not streamed, and the right
// silence_limit for the transport. A gateway applies its own limit first.
inline constexpr Duration kEngineAnswerLimit = inference::kAnswerLimitMax;
// The same limit for a caller that is not a gateway. It is well above the SDKs' own ten minutes.
inline constexpr Duration kDirectAnswerLimit = std::chrono::minutes(30);

// Gives request bodies a quarter of the process's memory, and long prompts more. A larger body is
// admitted alone.
[[nodiscard]] inline http::MemoryLimits carrier_limits(const http::ProcessLimits& process) {
  http::MemoryLimits limits = http::memory_limits(process, process.memory_bytes / 4);
  limits.prompt_bytes = limits.total_bytes / 3;  // Further ones wait in their gateways.
  return limits;
}

// Whether inference requests without a gateway's headers are served, and GET /v1/models.
enum class DirectCalls : std::uint8_t { kLeftToNext, kServed };

struct CarrierOptions {
  Url engine = {};
  engines::EngineKind kind = engines::EngineKind::kVllm;
  DirectCalls direct_calls = DirectCalls::kLeftToNext;
  // The engine's API key, or "". It is added to a gateway's requests only, and those get 401 unless
  // may_use_engine_key() holds. Direct callers bring their own, as they would without an agent.
  // With kLeftToNext it is never added, because anyone can send a gateway's headers, and such an
  // agent was not set up for a gateway.
  std::function<std::string()> api_key = {};
  // Returns the engine's version, if it is known.
  std::function<std::optional<engines::EngineVersion>()> version = {};
  http::MemoryLimits limits = carrier_limits({http::kAgentMemoryBytes});
};

// Takes each request through these steps:
// 1. It reads the body within a memory budget, and checks that `model` agrees with the headers.
// 2. It leases a copy of the wanted version (demand/leases.h), which may wait for a load.
// 3. If the request runs the model, it waits for its turn in the fair queue (queue/admission.h).
//    If another load needs the copy's slot meanwhile, the request returns to step 2.
// 4. It sends the request under the engine's name for the copy (rules.h).
// 5. It relays the answer under the client's name (answer.h).
// Time behind other requests, in step 2 or 3, is part of the answer's limit and not of the hold.
// During that time the gateway may recall the request (queue/waiting_requests.h).
// If this worker cannot serve the request, the response is a placement::Refusal, from which a
// gateway decides whether to try another. The carrier itself retries once at most, and only a
// request that the engine has not run, if LeaseSource::recheck() finds that the engine is not ready
// or has lost the copy.
//
// The lease is held until the answer's body has ended or is destroyed. Cancelling handle(), or
// destroying the body, closes the request to the engine.
class Carrier final : public http::Handler {
 public:
  // The services and the carrier must outlive its calls and their response bodies.
  struct Services : Context {
    LeaseSource& leases;
    // It must not add keys or buffer bodies, so it cannot be a KeyedTransport.
    http::Transport& engine;
    http::Handler& next;             // It serves all other paths, and must serve GET /v1/loras.
    Admission* admission = nullptr;  // If it is null, no request waits for its turn.
    engine::MetricsReader* engine_metrics = nullptr;  // null for the mock engine
    telemetry::Tracer* tracer = nullptr;
  };

  Carrier(Services services, CarrierOptions options);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

  // Call before destroying it, if it may have carried a background response.
  Task<> stop() { return background_.stop(); }

 private:
  class Upload;
  struct Call;
  struct Turn;

  [[nodiscard]] std::optional<http::Response> refuse_before_lease(
      const inference::Route& route, const CarriedRequest& wanted,
      const inference::RequestFacts& facts) const;
  Async<http::Response> carry(const inference::Route& route, http::Request request);
  Task<http::Response> forward(Call* call);
  Task<std::expected<Turn, http::Response>> take_turn(Call* call);
  void end_load_wait(const Call& call, const LeaseResult& lease) const;
  [[nodiscard]] std::shared_ptr<Admission::Ticket> enter_queue(const Call& call, const Lease& lease,
                                                               const AnswerOptions& options) const;
  // Returns the error response that ends the wait, or nothing if the ticket is admitted or the
  // lease preempted. The arguments must outlive the call.
  Task<std::optional<http::Response>> wait_for_turn(Call* call, const Lease* lease,
                                                    Admission::Ticket* ticket);
  Task<LeaseResult> acquire_for_direct_call(CarriedRequest wanted);
  Async<http::Response> send(Call& call, const std::string& engine_model,
                             const std::string& adapter);
  AnswerOptions answer_options(const Call& call, const std::string& engine_model);
  Task<> note_error(const Call& call, http::Response& answer);
  Task<> note_break(const Call& call, EngineFailure failure);
  Task<> poll_after_death();

  Services services_;
  CarrierOptions options_;
  http::MemoryBudget budget_;
  http::BodyReader gateway_bodies_;
  http::BodyReader direct_bodies_;
  EnginePages pages_;
  BackgroundResponses background_;
  CounterMetric preempted_metric_;
};

}  // namespace dynamod::agent
