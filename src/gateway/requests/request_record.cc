// Everything is reported at the end of the request, apart from the end of its wait.
#include "gateway/requests/request_record.h"

#include <algorithm>
#include <array>

#include "base/seconds.h"
#include "gateway/attempts/retry_policy.h"
#include "gateway/records/request_summary.h"
#include "gateway/requests/errors.h"
#include "protocol/placement/refusal.h"

namespace dynamod::gateway {

namespace {

constexpr std::array<std::string_view, 3> kLoadWords = {"hit", "disk", "fetch"};
// Such a wait, or such a time to the first token of a stream, is logged without --access-log.
constexpr Duration kSlowRequestWait = std::chrono::seconds(5);

std::vector<double> latency_buckets() {
  return {kLatencyBuckets.begin(), kLatencyBuckets.end()};
}

telemetry::Total finish_total(inference::FinishReason reason) {
  using enum telemetry::Total;
  constexpr std::array kByReason = {kStop, kLength, kToolCalls, kOtherFinish, kOtherFinish};
  return kByReason.at(std::to_underlying(reason));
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
  for (const std::string_view word : telemetry::kOutcomeNames) {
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

bool RequestMetrics::may_log_slow_request(SteadyTime now) {
  constexpr Duration kCost = std::chrono::milliseconds(100);
  if (slow_lines_paid_at >= now + std::chrono::seconds(1)) return false;
  slow_lines_paid_at = std::max(slow_lines_paid_at, now) + kCost;
  return true;
}

RequestRecord::RequestRecord(const Context& context, SharedState& shared, RequestMetrics& metrics,
                             const http::Request& request, const inference::Route* route)
    : context_(context),
      shared_(shared),
      metrics_(metrics),
      request_(request),
      route_(route),
      started_(context.clock.now()),
      timeline_(started_),
      trace_({shared.tracer, context.clock, context.rng}, request.headers) {
  metrics_.in_flight.add(1);
}

RequestRecord::~RequestRecord() {
  if (outcome_ == Outcome::kCancelled && shared_.is_cutting) outcome_ = Outcome::kInterrupted;
  const SteadyTime now = context_.clock.now();
  const Duration duration = now - started_;
  if (!has_begun_) is_slow_ = end_wait(timeline_.times(now), false, now);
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
  // A client may close as soon as it has the last event, which the final counts come before.
  const bool has_given_up = outcome_ == Outcome::kCancelled && (!usage_ || usage.is_estimate);
  if (charge_) {
    const auto first_byte = has_begun_well_ ? std::optional(first_byte_) : std::nullopt;
    charge_->finish({has_failed, usage, first_byte}, now);
  }
  if (outcome_ != Outcome::kLimited) count_version(outcome_, usage, now);
  if (route_ != nullptr) {
    Outcome seen = outcome_ == Outcome::kCancelled && !has_given_up ? Outcome::kOk : outcome_;
    static const std::string kNoName;
    // The client has made no mistake: the model exists.
    if (seen == Outcome::kNotFound && is_unaccepted_) seen = Outcome::kUnavailable;
    shared_.activity.end(activity_, {is_hidden_ ? kNoName : labels_.model, labels_.tenant}, seen,
                         now, context_.clock.wall());
  }
  describe(usage, now);
}

bool RequestRecord::end_wait(const PhaseTimes& phases, bool needed_load, SteadyTime now) {
  const Duration waited = phases.waited();
  const Duration until_first_token = waited + phases[RequestPhase::kFirstToken];
  // Without the agent's measurement, a download is a part of the load.
  const Duration download = phases[RequestPhase::kDownload];
  const bool hides_download = download == Duration::zero() && labels_.load != "disk";
  const Duration without_download =
      waited - (hides_download ? phases[RequestPhase::kLoad] : download);
  shared_.activity.end_wait(
      activity_, {waited, until_first_token, without_download, has_begun_well_, needed_load}, now);
  return until_first_token >= kSlowRequestWait;
}

void RequestRecord::count_version(Outcome outcome, const inference::Usage& usage, SteadyTime now) {
  using enum telemetry::Total;
  if (!activity_.is_compared() || serving_ == Serving::kNone) return;
  const bool has_failed = outcome != Outcome::kOk && outcome != Outcome::kCancelled;
  telemetry::VersionTotals totals;
  totals[kRequests] = 1;
  totals[kErrors] = has_failed ? 1 : 0;
  const auto finish = finish_ ? finish_->reason() : std::nullopt;
  if (!has_failed && usage_ && (outcome == Outcome::kOk || finish)) {
    totals[kAnswers] = 1;
    totals[kFirstTokenMicroseconds] =
        static_cast<std::uint64_t>((first_byte_ - lost_on_canary_) / std::chrono::microseconds(1));
    totals[kOutputTokens] = usage.output;
    if (finish) totals[finish_total(*finish)] = 1;
  }
  shared_.activity.count_version(activity_, serving_ == Serving::kCanary, totals, outcome, now);
}

void RequestRecord::describe(const inference::Usage& usage, SteadyTime now) {
  const bool logs_all = shared_.options.access_log;
  const bool is_logged = logs_all || (is_slow_ && metrics_.may_log_slow_request(now));
  telemetry::OpenSpan* span = trace_.span();
  if (!is_logged && span == nullptr) return;
  const RequestSummary summary{.request = request_,
                               .route = route_,
                               .id = trace_.id(),
                               .model = labels_.model,
                               .tenant = labels_.tenant,
                               .worker = labels_.worker,
                               .load = labels_.load,
                               .version = version(),
                               .digest = labels_.digest,
                               .status = status_,
                               .outcome = outcome_,
                               .first_byte = first_byte_,
                               .phases = timeline_.times(now),
                               .usage = usage};
  if (is_logged) log_request(context_.log, logs_all ? "Request" : "Slow request", summary, span);
  if (span != nullptr) describe_span(*span, summary);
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
  labels_.tenant = tenant.name;
}

std::optional<inference::ApiError> RequestRecord::admit_tenant(const Tenant& tenant) {
  return charge_.emplace(tenant.account, tenant.limits, started_).refusal();
}

std::optional<inference::ApiError> RequestRecord::reserve_tokens(std::uint64_t prompt_bytes) {
  prompt_bytes_ = prompt_bytes;
  if (!charge_) return std::nullopt;
  return charge_->reserve(inference::estimated_tokens(prompt_bytes), context_.clock.now());
}

// A client may close as soon as it has the last event, which the final counts come before.
placement::Ending RequestRecord::ending() const {
  using enum placement::Ending::Kind;
  const inference::Usage usage = usage_ ? usage_->usage(0) : inference::Usage{.is_estimate = true};
  if (outcome_ != Outcome::kCancelled)
    return {outcome_ == Outcome::kOk ? kAnswered : kOther, usage.output};
  if (shared_.is_cutting || (has_begun_ && answered_ != Outcome::kOk))
    return {kOther, usage.output};
  const bool is_complete = has_begun_ && (!is_stream_ || !usage.is_estimate);
  return {is_complete ? kAnswered : kClientLeft, usage.output};
}

void RequestRecord::end_upload(bool is_stream) {
  // Ollama's lines of JSON are read like an answer that is not streamed.
  is_stream_ = is_stream && route_->operation != inference::Operation::kOllama;
  timeline_.enter(RequestPhase::kWorker, context_.clock.now());
}

RequestPhase RequestRecord::engine_phase() const {
  return is_stream_ ? RequestPhase::kFirstToken : RequestPhase::kGeneration;
}

void RequestRecord::set_stage(placement::Stage stage) {
  using enum RequestPhase;
  const std::array by_stage = {kWorker, kQueue, engine_phase()};
  enter(stage, by_stage.at(std::to_underlying(stage)));
}

void RequestRecord::wait_for_load() {
  enter(placement::Stage::kHeld, RequestPhase::kLoad);
}

void RequestRecord::enter(placement::Stage stage, RequestPhase phase) {
  using enum ActivityLog::State;
  const SteadyTime now = context_.clock.now();
  stage_ = stage;
  timeline_.enter(phase, now);
  const std::array by_stage = {phase == RequestPhase::kLoad ? kLoading : kHeld, kQueued,
                               is_stream_ ? kAwaitingTokens : kGenerating};
  activity_.set_state(by_stage.at(std::to_underlying(stage)));
}

void RequestRecord::begin_attempt(std::string_view worker, http::Headers& to_peer) {
  if (stage_ != placement::Stage::kHeld) set_stage(placement::Stage::kHeld);
  timeline_.begin_attempt(context_.clock.now());
  labels_.worker = worker;
  trace_.begin_attempt(worker, to_peer);
}

void RequestRecord::read_waits(http::Headers& from_agent) {
  const auto header = from_agent.find(telemetry::kWaitsHeader);
  if (!header) return;
  timeline_.correct_attempt(telemetry::parse_waits(*header), engine_phase(), context_.clock.now());
  from_agent.remove(telemetry::kWaitsHeader);
}

void RequestRecord::end_attempt(std::string_view failure) {
  set_stage(placement::Stage::kHeld);
  timeline_.end_attempt(context_.clock.now());
  if (failure.empty()) return;
  labels_.worker.clear();
  trace_.fail_attempt(failure);
}

void RequestRecord::name_model(std::string_view name, const Target* target) {
  labels_.model = name;
  is_hidden_ = target == nullptr && shared_.router.find(name);
  if (target == nullptr) return;
  base_ = target->base;
  ++base_->demand().requests;
  ++base_->demand().in_flight;
  count_for_model(*target);
}

// A client can make up any number of placeholders, so nothing is kept under their names.
void RequestRecord::count_for_model(const Target& target) {
  has_placeholder_ = target.is_placeholder();
  if (has_placeholder_) return;
  is_adapter_ = target.model != nullptr;
  if (is_adapter_) {
    using Versions = AdapterUsage::Versions;
    const Model& model = *target.model;
    adapter_ = shared_.usage.begin(model.name, model.canary ? Versions::kTwo : Versions::kOne);
  }
  shared_.activity.begin(activity_, target, context_.clock.now(), context_.clock.wall());
  is_unaccepted_ = !target.is_accepted();
  if (charge_) return;
  const std::string& tenant = is_adapter_ ? target.model->name : target.base->name();
  charge_.emplace(shared_.keys.accounts().of_model(tenant), TenantLimits(), started_);
  labels_.tenant = tenant;
}

void RequestRecord::set_version(const Target& target) {
  if (has_placeholder_) count_for_model(target);
  if (target.model) serving_ = target.is_canary() ? Serving::kCanary : Serving::kStable;
}

void RequestRecord::fail_canary() {
  DYN_ASSERT(serving_ == Serving::kCanary);
  if (VersionUsage* usage = version_usage()) {
    ++usage->requests;
    ++usage->errors;
  }
  const SteadyTime now = context_.clock.now();
  count_version(Outcome::kWorkerError, {}, now);
  lost_on_canary_ = now - started_;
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
  headers.set(kRequestIdHeader, trace_.id());
  status_ = 200;
}

void RequestRecord::begin_answer(http::Response& response) {
  http::Headers& headers = response.headers;
  const SteadyTime now = context_.clock.now();
  first_byte_ = now - started_;
  if (charge_) charge_->add_headers(now, headers);
  answered_ = outcome_of(response.status, headers.find(placement::kRefusalHeader).value_or(""));
  if (charge_ && charge_->refusal()) answered_ = Outcome::kLimited;
  if (answered_ == Outcome::kBusy && placement::is_overload_refusal(headers))
    metrics_.shed_for_patience.add();
  has_begun_well_ = answered_ == Outcome::kOk;
  if (has_begun_well_) {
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
  if (status_ == 0) status_ = response.status;
  labels_.worker = headers.find(placement::kWorkerHeader).value_or("");
  labels_.load = load;
  labels_.digest = headers.find(placement::kDigestHeader).value_or("");

  const PhaseTimes phases = timeline_.times(now);
  has_begun_ = true;
  is_slow_ = end_wait(phases, index > 0 && index < kLoadWords.size(), now);
  timeline_.enter(RequestPhase::kGeneration, now);
  note_pause();
  headers.set(kRequestIdHeader, trace_.id());
  headers.add("Server-Timing", phases.server_timing());
}

void RequestRecord::note_output() {
  activity_.note_output(context_.clock.now());
  activity_.set_state(ActivityLog::State::kAwaitingTokens);
}

void RequestRecord::count_usage(inference::UsageReader reader, const http::Headers& headers) {
  usage_.emplace(std::move(reader)).read_headers(headers);
  if (activity_.is_compared())
    finish_ = std::make_unique<inference::FinishReader>(route_->operation);
}

void RequestRecord::abort_answer() {
  usage_.reset();
  break_answer();
}

void RequestRecord::read_usage(std::string& piece) {
  note_output();
  if (finish_) finish_->put(piece);
  if (usage_) usage_->put(piece);
}

}  // namespace dynamod::gateway
