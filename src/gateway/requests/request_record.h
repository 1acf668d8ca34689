// The metrics and the access log line of one request.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/context.h"
#include "gateway/shared_state.h"
#include "http/message.h"
#include "protocol/placement/stage.h"

namespace dynamod::gateway {

// The `result` label; docs/reference/metrics.md explains each.
enum class Outcome : std::uint8_t {
  kOk,
  kInvalid,
  kUnauthorized,
  kNotFound,
  kBusy,
  kUnavailable,
  kLoadFailed,
  kWorkerError,
  kInterrupted,
  kCancelled,
  kLimited,
};

[[nodiscard]] std::string_view to_string(Outcome outcome);
// `refusal` is the value of placement::kRefusalHeader, or "".
[[nodiscard]] Outcome outcome_of(int status, std::string_view refusal);

// The handles are looked up once, not for each request.
struct RequestMetrics {
  explicit RequestMetrics(Metrics& metrics);

  // `result` is not final.
  void count_failed_attempt(AttemptResult result);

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
};

// Reports the request when it is destroyed: as cancelled, unless it was ended.
class RequestRecord {
 public:
  // All but `request` outlive it.
  RequestRecord(const Context& context, SharedState& shared, RequestMetrics& metrics,
                const http::Request& request);
  RequestRecord(const RequestRecord&) = delete;
  RequestRecord& operator=(const RequestRecord&) = delete;
  ~RequestRecord();

  void name_tenant(const Tenant& tenant);
  // Counts the request for a key's tenant. Returns an error if that is over a limit.
  [[nodiscard]] std::optional<inference::ApiError> admit_tenant(const Tenant& tenant);
  // `target` is null for an unknown name. Without keys, the model is the tenant.
  void name_model(std::string_view name, const Target* target);
  // For a request that runs the model. Returns an error if its tenant has no tokens left.
  [[nodiscard]] std::optional<inference::ApiError> reserve_tokens(std::uint64_t prompt_bytes);

  // Also for such a request. Returns an error if its client would probably give up first.
  [[nodiscard]] std::optional<inference::ApiError> join_queue();

  // Of its tenant, in flight when it arrived.
  [[nodiscard]] std::uint64_t earlier_requests() const {
    return charge_ ? charge_->earlier_requests() : 0;
  }

  // A request that is abandoned at kAtEngine is taken to have cost its prompt.
  void set_stage(placement::Stage stage);

  [[nodiscard]] placement::Stage stage() const { return stage_; }

  // The version that the request is for from now on. Ignored for a base model.
  void set_version(const Target& target);
  // Counts a failed request of the canary. The stable version takes over.
  void fail_canary();
  // The value of placement::kVersionHeader, or "" if no version was chosen.
  [[nodiscard]] std::string_view version() const;
  // A head with status 200 goes out before the answer. Adds the headers of the tenant's limits.
  void send_early_head(http::Headers& headers);
  // The response is about to be sent. Adds the headers of the tenant's limits.
  void begin_answer(http::Response& response);

  // For a successful answer of the model. Each of its pieces then goes through read_usage(), which
  // may remove an event.
  void count_usage(inference::UsageReader reader, const http::Headers& headers) {
    usage_.emplace(std::move(reader)).read_headers(headers);
  }

  void read_usage(std::string& piece) {
    if (usage_) usage_->put(piece);
  }

  [[nodiscard]] std::uint64_t output_tokens() const { return usage_ ? usage_->usage(0).output : 0; }

  void note_error_event(int status) { answered_ = outcome_of(status, ""); }

  void end_answer() { outcome_ = answered_; }

  void break_answer() { outcome_ = Outcome::kInterrupted; }

 private:
  struct LogLine {
    std::string client;
    std::string method;
    std::string path;
    std::string model = {};
    std::string worker = {};
    std::string load = {};
    std::string tenant = {};
    std::string digest = {};
    int status = 0;
  };

  enum class Serving : std::uint8_t { kNone, kStable, kCanary };

  // Null if no version was chosen, or if the adapter is not tracked.
  [[nodiscard]] VersionUsage* version_usage() const;
  [[nodiscard]] inference::Usage take_usage();
  void log(Duration duration, const inference::Usage& usage) const;

  const Context& context_;
  SharedState& shared_;
  RequestMetrics& metrics_;
  SteadyTime started_;
  Duration first_byte_ = {};
  Duration lost_on_canary_ = {};
  Serving serving_ = Serving::kNone;
  Outcome answered_ = Outcome::kCancelled;
  Outcome outcome_ = Outcome::kCancelled;
  bool is_adapter_ = false;
  placement::Stage stage_ = placement::Stage::kHeld;
  SteadyTime queued_since_ = {};
  Duration queued_ = {};
  bool has_begun_well_ = false;
  std::optional<std::uint64_t> prompt_bytes_;  // set if the request runs the model
  std::optional<inference::UsageReader> usage_;
  std::optional<TenantRequest> charge_;
  BasePtr base_;
  std::shared_ptr<AdapterUsage::Counters> adapter_;  // null if it is not tracked
  std::unique_ptr<LogLine> line_;                    // null without --access-log
};

}  // namespace dynamod::gateway
