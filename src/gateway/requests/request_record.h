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

// Classifies a response. `refusal` is the value of placement::kRefusalHeader, or "".
[[nodiscard]] Outcome outcome_of(int status, std::string_view refusal);

// The handles are looked up once, not for each request.
struct RequestMetrics {
  explicit RequestMetrics(Metrics& metrics);

  // Counts an attempt that failed or was refused. `result` must not be a final one.
  void count_failed_attempt(AttemptResult result);
  // Without the access log, a thread logs up to ten slow requests a second.
  [[nodiscard]] bool may_log_slow_request(SteadyTime now);

  std::vector<CounterMetric> requests;         // The index is an Outcome.
  std::vector<CounterMetric> loads;            // hit, disk, fetch
  std::vector<CounterMetric> failed_attempts;  // The index is an AttemptResult.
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

// The phases of a request tell this record what happens. Its destructor reports the request, so
// each is counted exactly once. Without end_answer() or break_answer() it counts as cancelled, or
// as interrupted if the gateway's shutdown has cut it off.
class RequestRecord {
 public:
  // The arguments must outlive the record. `route` is null unless the path is an engine's.
  RequestRecord(const Context& context, SharedState& shared, RequestMetrics& metrics,
                const http::Request& request, const inference::Route* route);
  RequestRecord(const RequestRecord&) = delete;
  RequestRecord& operator=(const RequestRecord&) = delete;
  ~RequestRecord();

  void name_tenant(const Tenant& tenant);
  // Counts the request for a key's tenant. Returns an error if that is over a limit.
  [[nodiscard]] std::optional<inference::ApiError> admit_tenant(const Tenant& tenant);
  // `target` is null for an unknown name. Without keys, the model is the tenant. A placeholder
  // counts only for its base model, until set_version() gets the real target.
  void name_model(std::string_view name, const Target* target);
  // The body has been read and checked.
  void end_upload(bool is_stream);
  // Reserves the prompt's estimated tokens, or returns an error if the tenant has none left. Call
  // it only for a request that runs the model.
  [[nodiscard]] std::optional<inference::ApiError> reserve_tokens(std::uint64_t prompt_bytes);

  // Returns how many requests its tenant had in flight when this one arrived.
  [[nodiscard]] std::uint64_t earlier_requests() const {
    return charge_ ? charge_->earlier_requests() : 0;
  }

  // A request that is abandoned at kAtEngine is taken to have cost its prompt.
  void set_stage(placement::Stage stage);

  void note_waking(SteadyTime now) { activity_.note_waking(started_, now); }

  [[nodiscard]] bool has_awaited_waking() const { return activity_.excused() > Duration::zero(); }

  // Works like set_stage(kHeld), but counts the time as the adapter's load.
  void wait_for_load();

  [[nodiscard]] placement::Stage stage() const { return stage_; }

  // The request is about to be sent to `worker`, or with "" to Dynamo's frontend.
  void begin_attempt(std::string_view worker, http::Headers& to_peer);
  // Takes the agent's measurements out of its answer.
  void read_waits(http::Headers& from_agent);
  // Ends an attempt, even one that never reached begin_attempt(). `failure` is "" if no further
  // attempt is needed.
  void end_attempt(std::string_view failure);

  // Records whether the stable version or the canary serves the request. Ignored for a base model.
  void set_version(const Target& target);
  // Counts a failed request of the canary. The stable version takes over.
  void fail_canary();
  // Returns the value for placement::kVersionHeader, or "" if no version was chosen.
  [[nodiscard]] std::string_view version() const;
  // Notes that a head with status 200 goes out before the answer, and adds the request ID and the
  // rate-limit headers to it. It sends nothing itself.
  void send_early_head(http::Headers& headers);
  // Call just before the response is sent. Adds the request ID, the rate-limit headers and
  // Server-Timing.
  void begin_answer(http::Response& response);

  // Starts counting the tokens of a successful answer. Each of its pieces must then go through
  // read_usage(), which may remove an event.
  void count_usage(inference::UsageReader reader, const http::Headers& headers);
  void read_usage(std::string& piece);

  // Returns what a fair queue should learn if the request ends now.
  [[nodiscard]] placement::Ending ending() const;

  // The client reads no further for now.
  void note_pause() { activity_.set_state(ActivityLog::State::kUnread); }

  // The answer waits for its engine from now on.
  void note_output();

  void note_error_event(int status) { answered_ = outcome_of(status, ""); }

  void end_answer() { outcome_ = answered_; }

  void break_answer() { outcome_ = Outcome::kInterrupted; }

  // Works like break_answer() for an answer that its engine has aborted, which costs no tokens.
  void abort_answer();

 private:
  // Only the log and the trace use these.
  struct Labels {
    std::string model = {};
    std::string worker = {};
    std::string load = {};
    std::string tenant = {};
    std::string digest = {};
  };

  enum class Serving : std::uint8_t { kNone, kStable, kCanary };

  void count_for_model(const Target& target);
  // Null if no version was chosen, or if the adapter is not tracked.
  [[nodiscard]] VersionUsage* version_usage() const;
  [[nodiscard]] inference::Usage take_usage();
  void enter(placement::Stage stage, RequestPhase phase);
  [[nodiscard]] RequestPhase engine_phase() const;
  // Reports the wait to the activity log. Returns whether the request should be logged as slow.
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
  int status_ = 0;  // The status sent to the client, or 0 before any.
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
  bool has_placeholder_ = false;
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
