// Follows one request, for the metrics, its tenant, the activity report, the log and the trace.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "gateway/records/request_trace.h"
#include "gateway/records/timeline.h"
#include "gateway/shared_state.h"
#include "http/message.h"
#include "protocol/inference/finish_reader.h"
#include "protocol/placement/queue/fair_queue.h"
#include "protocol/placement/stage.h"

namespace dynamod::gateway {

using telemetry::Outcome;

// `refusal` is the value of placement::kRefusalHeader, or "".
[[nodiscard]] Outcome outcome_of(int status, std::string_view refusal);

// The handles are looked up once, not for each request.
struct RequestMetrics {
  explicit RequestMetrics(Metrics& metrics);

  // `result` is not final.
  void count_failed_attempt(AttemptResult result);
  // Without the access log, a thread logs up to ten slow requests a second.
  [[nodiscard]] bool may_log_slow_request(SteadyTime now);

  std::vector<CounterMetric> requests;         // by Outcome
  std::vector<CounterMetric> loads;            // hit, disk, fetch
  std::vector<CounterMetric> failed_attempts;  // by AttemptResult
  CounterMetric retries;
  CounterMetric shed_for_memory;
  CounterMetric shed_for_patience;
  CounterMetric input_tokens;
  CounterMetric cached_tokens;
  CounterMetric output_tokens;
  CounterMetric audio_seconds;
  GaugeMetric in_flight;
  HistogramMetric duration;
  HistogramMetric first_byte;
  SteadyTime slow_lines_paid_at = SteadyTime::min();
};

// Reports the request when it is destroyed: as cancelled, unless it was ended.
class RequestRecord {
 public:
  // All outlive it. `route` is null unless the path is an engine's.
  RequestRecord(const Context& context, SharedState& shared, RequestMetrics& metrics,
                const http::Request& request, const inference::Route* route);
  RequestRecord(const RequestRecord&) = delete;
  RequestRecord& operator=(const RequestRecord&) = delete;
  ~RequestRecord();

  void name_tenant(const Tenant& tenant);
  // Counts the request for a key's tenant. Returns an error if that is over a limit.
  [[nodiscard]] std::optional<inference::ApiError> admit_tenant(const Tenant& tenant);
  // `target` is null for an unknown name. Without keys, the model is the tenant.
  void name_model(std::string_view name, const Target* target);
  // The body has been read and checked.
  void end_upload(bool is_stream);
  // For a request that runs the model. Returns an error if its tenant has no tokens left.
  [[nodiscard]] std::optional<inference::ApiError> reserve_tokens(std::uint64_t prompt_bytes);

  // Of its tenant, in flight when it arrived.
  [[nodiscard]] std::uint64_t earlier_requests() const {
    return charge_ ? charge_->earlier_requests() : 0;
  }

  // A request that is abandoned at kAtEngine is taken to have cost its prompt.
  void set_stage(placement::Stage stage);

  // kHeld, while a worker gets the adapter.
  void wait_for_load();

  [[nodiscard]] placement::Stage stage() const { return stage_; }

  // The request is about to be sent to `worker`, or with "" to Dynamo's frontend.
  void begin_attempt(std::string_view worker, http::Headers& to_peer);
  // Takes the agent's measurements out of its answer.
  void read_waits(http::Headers& from_agent);
  // Also without begin_attempt(). `failure` is "" if no further attempt is needed.
  void end_attempt(std::string_view failure);

  // The version that the request is for from now on. Ignored for a base model.
  void set_version(const Target& target);
  // Counts a failed request of the canary. The stable version takes over.
  void fail_canary();
  // The value of placement::kVersionHeader, or "" if no version was chosen.
  [[nodiscard]] std::string_view version() const;
  // A head with status 200 goes out before the answer. Adds the ID and the tenant's limits.
  void send_early_head(http::Headers& headers);
  // The response is about to be sent. Adds those too, and the times so far.
  void begin_answer(http::Response& response);

  // For a successful answer of the model. Each of its pieces then goes through read_usage(), which
  // may remove an event.
  void count_usage(inference::UsageReader reader, const http::Headers& headers);
  void read_usage(std::string& piece);

  // What a fair queue should learn if the request ends now.
  [[nodiscard]] placement::Ending ending() const;

  // The client reads no further for now.
  void note_pause() { activity_.set_state(ActivityLog::State::kUnread); }

  // The answer waits for its engine from now on.
  void note_output();

  void note_error_event(int status) { answered_ = outcome_of(status, ""); }

  void end_answer() { outcome_ = answered_; }

  void break_answer() { outcome_ = Outcome::kInterrupted; }

 private:
  // Only for the log and the trace.
  struct Labels {
    std::string model = {};
    std::string worker = {};
    std::string load = {};
    std::string tenant = {};
    std::string digest = {};
  };

  enum class Serving : std::uint8_t { kNone, kStable, kCanary };

  // Null if no version was chosen, or if the adapter is not tracked.
  [[nodiscard]] VersionUsage* version_usage() const;
  [[nodiscard]] inference::Usage take_usage();
  void enter(placement::Stage stage, RequestPhase phase);
  [[nodiscard]] RequestPhase engine_phase() const;
  // Returns whether it has been long enough for a line in the log.
  [[nodiscard]] bool end_wait(const PhaseTimes& phases, bool needed_load, SteadyTime now);
  void count_version(Outcome outcome, const inference::Usage& usage, SteadyTime now);
  void describe(const inference::Usage& usage, SteadyTime now);

  const Context& context_;
  SharedState& shared_;
  RequestMetrics& metrics_;
  const http::Request& request_;
  const inference::Route* route_;
  SteadyTime started_;
  Timeline timeline_;
  RequestTrace trace_;
  ActivityLog::Request activity_;
  int status_ = 0;  // that the client has got
  bool is_stream_ = false;
  bool has_begun_ = false;
  bool is_slow_ = false;
  Duration first_byte_ = {};
  Duration lost_on_canary_ = {};
  Serving serving_ = Serving::kNone;
  Outcome answered_ = Outcome::kCancelled;
  Outcome outcome_ = Outcome::kCancelled;
  bool is_adapter_ = false;
  bool is_unaccepted_ = false;
  bool is_hidden_ = false;  // The key may not use the model, so the 404 is not the model's fault.
  placement::Stage stage_ = placement::Stage::kHeld;
  bool has_begun_well_ = false;
  std::optional<std::uint64_t> prompt_bytes_;  // set if the request runs the model
  std::optional<inference::UsageReader> usage_;
  std::optional<TenantRequest> charge_;
  BasePtr base_;
  std::shared_ptr<AdapterUsage::Counters> adapter_;  // null if it is not tracked
  std::unique_ptr<inference::FinishReader> finish_;  // null unless versions are compared
  Labels labels_;
};

}  // namespace dynamod::gateway
