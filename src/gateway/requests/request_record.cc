// The log line has no query, headers or body, which may hold keys and prompts.
#include "gateway/requests/request_record.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/seconds.h"
#include "base/text/utf8.h"
#include "gateway/attempts/retry_policy.h"
#include "gateway/requests/errors.h"

namespace dynamod::gateway {

namespace {

constexpr std::array<std::string_view, 11> kOutcomeWords = {
    "ok",          "invalid",      "unauthorized", "not_found", "busy",   "unavailable",
    "load_failed", "worker_error", "interrupted",  "cancelled", "limited"};
constexpr std::array<std::string_view, 3> kLoadWords = {"hit", "disk", "fetch"};
constexpr std::size_t kLoggedBytesMax = 256;

std::vector<double> latency_buckets() {
  return {kLatencyBuckets.begin(), kLatencyBuckets.end()};
}

std::string loggable(std::string_view text) {
  return std::string(cut_utf8(text, kLoggedBytesMax));
}

CounterMetric shed_metric(Metrics& metrics, const char* cause) {
  return metrics.counter("dynamod_gateway_shed_requests_total",
                         "Requests that were refused at once under overload.", {{"cause", cause}});
}

CounterMetric token_metric(Metrics& metrics, const char* kind) {
  return metrics.counter("dynamod_gateway_tokens_total",
                         "Tokens of finished requests. The cached ones are a part of the input.",
                         {{"kind", kind}});
}

}  // namespace

std::string_view to_string(Outcome outcome) {
  return kOutcomeWords.at(static_cast<std::size_t>(outcome));
}

Outcome outcome_of(int status, std::string_view refusal) {
  if (status < 400) return Outcome::kOk;
  if (refusal == placement::kRefusalFailed) return Outcome::kLoadFailed;
  switch (status) {
    case 401:
      return Outcome::kUnauthorized;
    case 404:
      return Outcome::kNotFound;
    case 429:
    case 529:  // Dynamo's and Anthropic's word for overload
      return Outcome::kBusy;
    case 503:
      return Outcome::kUnavailable;
    default:
      return inference::is_engine_error(status) ? Outcome::kWorkerError : Outcome::kInvalid;
  }
}

RequestMetrics::RequestMetrics(Metrics& metrics)
    : retries(metrics.counter("dynamod_gateway_retries_total",
                              "Attempts that failed or were refused before the first byte.")),
      shed_for_memory(shed_metric(metrics, "memory")),
      shed_for_patience(shed_metric(metrics, "patience")),
      input_tokens(token_metric(metrics, "input")),
      cached_tokens(token_metric(metrics, "cached")),
      output_tokens(token_metric(metrics, "output")),
      audio_seconds(
          metrics.counter("dynamod_gateway_audio_seconds_total",
                          "Seconds of sound in finished requests, as the engines report them.")),
      in_flight(metrics.gauge("dynamod_gateway_in_flight", "Requests that are held or running.")),
      duration(metrics.histogram("dynamod_gateway_request_duration_seconds",
                                 "Time until the end of a successful answer.", latency_buckets())),
      first_byte(metrics.histogram("dynamod_gateway_first_byte_seconds",
                                   "Time until the first byte of a successful answer's body.",
                                   latency_buckets())) {
  for (const std::string_view word : kOutcomeWords) {
    requests.push_back(metrics.counter("dynamod_gateway_requests_total", "Finished requests.",
                                       {{"result", std::string(word)}}));
  }
  for (const std::string_view word : kLoadWords) {
    loads.push_back(metrics.counter("dynamod_gateway_lookups_total",
                                    "Answered requests, by where their adapter was found.",
                                    {{"load", std::string(word)}}));
  }
  for (std::size_t index = 0; index < kFailedResults; ++index) {
    const std::string word(rule_of(static_cast<AttemptResult>(index)).word);
    failed_attempts.push_back(metrics.counter(
        "dynamod_gateway_failed_attempts_total",
        "Attempts that ended before the first byte, by their result.", {{"result", word}}));
  }
}

void RequestMetrics::count_failed_attempt(AttemptResult result) {
  retries.add();
  failed_attempts.at(static_cast<std::size_t>(result)).add();
}

RequestRecord::RequestRecord(const Context& context, SharedState& shared, RequestMetrics& metrics,
                             const http::Request& request)
    : context_(context), shared_(shared), metrics_(metrics), started_(context.clock.now()) {
  metrics_.in_flight.add(1);
  if (!shared_.options.access_log) return;
  line_ = std::make_unique<LogLine>(
      LogLine{request.peer, loggable(request.method), loggable(request.path())});
}

RequestRecord::~RequestRecord() {
  const Duration duration = context_.clock.now() - started_;
  if (outcome_ == Outcome::kCancelled && shared_.is_cutting) outcome_ = Outcome::kInterrupted;
  if (stage_ == placement::Stage::kQueued) set_stage(placement::Stage::kHeld);
  metrics_.in_flight.add(-1);
  metrics_.requests[static_cast<std::size_t>(outcome_)].add();
  if (outcome_ == Outcome::kOk) metrics_.duration.observe(to_seconds(duration));
  const bool has_failed =
      outcome_ != Outcome::kOk && outcome_ != Outcome::kCancelled && outcome_ != Outcome::kLimited;
  if (adapter_) {
    --adapter_->in_flight;
    if (has_failed) ++adapter_->errors;
  }
  if (VersionUsage* usage = version_usage(); usage != nullptr && outcome_ != Outcome::kLimited) {
    ++usage->requests;
    if (has_failed) ++usage->errors;
  }
  if (base_) --base_->demand().in_flight;
  const inference::Usage usage = take_usage();
  metrics_.input_tokens.add(static_cast<double>(usage.input));
  metrics_.cached_tokens.add(static_cast<double>(usage.cached));
  metrics_.output_tokens.add(static_cast<double>(usage.output));
  if (usage.audio_seconds > 0) metrics_.audio_seconds.add(static_cast<double>(usage.audio_seconds));
  if (charge_) {
    const auto first_byte = has_begun_well_ ? std::optional(first_byte_) : std::nullopt;
    // A client may close as soon as it has the last event, which the final counts come before.
    const bool has_given_up = outcome_ == Outcome::kCancelled && (!usage_ || usage.is_estimate);
    charge_->finish({has_failed, usage, first_byte, has_given_up, queued_}, started_ + duration);
  }
  if (line_) log(duration, usage);
}

inference::Usage RequestRecord::take_usage() {
  if (!prompt_bytes_) return {};
  if (stage_ == placement::Stage::kAtEngine)
    return {.input = inference::estimated_tokens(*prompt_bytes_), .is_estimate = true};
  if (!usage_) return {};
  if (outcome_ == Outcome::kOk) usage_->finish();
  const inference::Usage usage = usage_->usage(*prompt_bytes_);
  // The stream's only event was the engine's refusal.
  const bool was_refused = answered_ != Outcome::kOk && usage.is_estimate && usage.output <= 1;
  return was_refused ? inference::Usage() : usage;
}

void RequestRecord::name_tenant(const Tenant& tenant) {
  if (line_) line_->tenant = tenant.name;
}

std::optional<inference::ApiError> RequestRecord::admit_tenant(const Tenant& tenant) {
  return charge_.emplace(tenant.account, tenant.limits, started_).refusal();
}

std::optional<inference::ApiError> RequestRecord::reserve_tokens(std::uint64_t prompt_bytes) {
  prompt_bytes_ = prompt_bytes;
  if (!charge_) return std::nullopt;
  return charge_->reserve(inference::estimated_tokens(prompt_bytes), context_.clock.now());
}

std::optional<inference::ApiError> RequestRecord::join_queue() {
  DYN_ASSERT(charge_ && base_);
  const std::optional<Duration> patience = charge_->join_queue(base_->name(), context_.clock.now());
  if (!patience) return std::nullopt;
  metrics_.shed_for_patience.add();
  return wait_too_long(*patience);
}

void RequestRecord::set_stage(placement::Stage stage) {
  if (stage == placement::Stage::kQueued || stage_ == placement::Stage::kQueued) {
    const SteadyTime now = context_.clock.now();
    if (stage_ == placement::Stage::kQueued) queued_ += now - queued_since_;
    queued_since_ = now;
  }
  stage_ = stage;
}

void RequestRecord::name_model(std::string_view name, const Target* target) {
  is_adapter_ = target != nullptr && target->model;
  if (is_adapter_) {
    using Versions = AdapterUsage::Versions;
    const Model& model = *target->model;
    adapter_ = shared_.usage.begin(model.name, model.canary ? Versions::kTwo : Versions::kOne);
  }
  if (line_) line_->model = loggable(name);
  if (target == nullptr) return;
  base_ = target->base;
  ++base_->demand().requests;
  ++base_->demand().in_flight;
  if (charge_) return;
  const std::string& tenant = is_adapter_ ? target->model->name : base_->name();
  charge_.emplace(shared_.keys.accounts().of_model(tenant), TenantLimits(), started_);
  if (line_) line_->tenant = loggable(tenant);
}

void RequestRecord::set_version(const Target& target) {
  if (target.model) serving_ = target.is_canary() ? Serving::kCanary : Serving::kStable;
}

void RequestRecord::fail_canary() {
  DYN_ASSERT(serving_ == Serving::kCanary);
  if (VersionUsage* usage = version_usage()) {
    ++usage->requests;
    ++usage->errors;
  }
  lost_on_canary_ = context_.clock.now() - started_;
  serving_ = Serving::kStable;
}

std::string_view RequestRecord::version() const {
  if (serving_ == Serving::kNone) return {};
  return serving_ == Serving::kCanary ? placement::kCanaryVersion : placement::kStableVersion;
}

VersionUsage* RequestRecord::version_usage() const {
  if (!adapter_ || serving_ == Serving::kNone) return nullptr;
  return serving_ == Serving::kCanary ? &adapter_->canary : &adapter_->stable;
}

void RequestRecord::send_early_head(http::Headers& headers) {
  if (charge_) charge_->add_headers(context_.clock.now(), headers);
  if (line_) line_->status = 200;
}

void RequestRecord::begin_answer(http::Response& response) {
  http::Headers& headers = response.headers;
  first_byte_ = context_.clock.now() - started_;
  if (charge_) charge_->add_headers(started_ + first_byte_, headers);
  answered_ = outcome_of(response.status, headers.find(placement::kRefusalHeader).value_or(""));
  if (charge_ && charge_->refusal()) answered_ = Outcome::kLimited;
  has_begun_well_ = answered_ == Outcome::kOk;
  if (has_begun_well_) {
    if (charge_) charge_->note_first_byte(queued_, started_ + first_byte_);
    metrics_.first_byte.observe(to_seconds(first_byte_));
    VersionUsage* usage = version_usage();
    if (usage != nullptr) usage->observe_first_token(first_byte_ - lost_on_canary_);
  }
  const std::string_view load = headers.find(placement::kLoadHeader).value_or("");
  const auto index =
      static_cast<std::size_t>(std::ranges::find(kLoadWords, load) - kLoadWords.begin());
  if (is_adapter_ && index < kLoadWords.size()) {
    metrics_.loads[index].add();
    if (adapter_ && index > 0) ++adapter_->misses;
  }
  if (!line_) return;
  if (line_->status == 0) line_->status = response.status;
  line_->worker = headers.get(placement::kWorkerHeader);
  line_->load = loggable(load);
  line_->digest = loggable(headers.get(placement::kDigestHeader));
}

void RequestRecord::log(Duration duration, const inference::Usage& usage) const {
  const auto milliseconds = [](Duration time) {
    return fmt::format("{:.1f}", 1000 * to_seconds(time));
  };
  context_.log.info("Request", {{"client", line_->client},
                                {"method", line_->method},
                                {"path", line_->path},
                                {"model", line_->model},
                                {"status", std::to_string(line_->status)},
                                {"result", std::string(to_string(outcome_))},
                                {"worker", line_->worker},
                                {"load", line_->load},
                                {"version", std::string(version())},
                                {"first_byte_ms", milliseconds(first_byte_)},
                                {"duration_ms", milliseconds(duration)},
                                {"tenant", line_->tenant},
                                {"digest", line_->digest},
                                {"input_tokens", std::to_string(usage.input)},
                                {"cached_tokens", std::to_string(usage.cached)},
                                {"output_tokens", std::to_string(usage.output)},
                                {"estimated", usage.is_estimate ? "true" : "false"},
                                {"audio_seconds", std::to_string(usage.audio_seconds)}});
}

}  // namespace dynamod::gateway
