// Carries inference requests to the engine: gets a lease for the model, waits for its turn, sends
// the request under the engine's name for it, and returns the answer under the client's.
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
#include "protocol/inference/routes.h"

namespace dynamod::agent {

inline constexpr std::string_view kEngineHealthPath = "/engine/health";

// The longest wait for an answer's head, which comes last if it is not streamed, and the right
// silence_limit for the transport. A gateway applies its own limit first.
inline constexpr Duration kEngineAnswerLimit = inference::kAnswerLimitMax;
// For a direct caller. It is well above the SDKs' own ten minutes.
inline constexpr Duration kDirectAnswerLimit = std::chrono::minutes(30);

// A body that is larger than its share is admitted alone.
[[nodiscard]] inline http::MemoryLimits carrier_limits(const http::ProcessLimits& process) {
  return http::memory_limits(process, process.memory_bytes / 4);
}

// Whether inference requests without a gateway's headers are served, and GET /v1/models.
enum class DirectCalls : std::uint8_t { kLeftToNext, kServed };

struct CarrierOptions {
  Url engine = {};
  engines::EngineKind kind = engines::EngineKind::kVllm;
  DirectCalls direct_calls = DirectCalls::kLeftToNext;
  // The engine's API key, or "". It is added to a gateway's requests only: direct callers bring
  // their own, as they would without an agent. With kLeftToNext it is never added, because anyone
  // can send a gateway's headers, and such an agent was not set up for a gateway.
  std::function<std::string()> api_key = {};
  std::function<std::optional<engines::EngineVersion>()> version = {};  // of the engine
  http::MemoryLimits limits = carrier_limits({http::kAgentMemoryBytes});
};

// The lease is held until the answer's body has ended or is destroyed. Cancelling handle(), or
// destroying the body, closes the request to the engine.
class Carrier final : public http::Handler {
 public:
  // All of them, and the carrier, outlive its calls and their bodies.
  struct Services : Context {
    LeaseSource& leases;
    http::Transport& engine;         // must not add keys or buffer bodies, as KeyedTransport does
    http::Handler& next;             // for all other paths; must serve GET /v1/loras
    Admission* admission = nullptr;  // without it, no request waits for its turn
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

  Async<http::Response> carry(const inference::Route& route, http::Request request);
  Task<http::Response> forward(Call* call);
  Task<std::expected<Turn, http::Response>> take_turn(Call* call);
  void end_load_wait(const Call& call, const LeaseResult& lease) const;
  [[nodiscard]] std::shared_ptr<Admission::Ticket> enter_queue(const Call& call, const Lease& lease,
                                                               const AnswerOptions& options) const;
  // Returns nothing if the ticket is admitted or the lease preempted. All three outlive the call.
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
