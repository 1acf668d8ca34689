#include "agent/carrier/carrier.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "agent/carrier/faults.h"
#include "agent/carrier/rules.h"
#include "agent/carrier/stage_reporter.h"
#include "agent/carrier/wait_record.h"
#include "agent/progress/probe_gate.h"
#include "agent/queue/waiting_requests.h"
#include "base/text/number.h"
#include "base/with_timeout.h"
#include "http/buffered_body.h"
#include "http/client/content_length.h"
#include "protocol/engines/watch_rules.h"
#include "protocol/inference/client_id.h"
#include "protocol/inference/prompt_reader.h"
#include "protocol/inference/request_body.h"
#include "protocol/inference/response_id.h"
#include "protocol/inference/session.h"
#include "protocol/inference/usage_reader.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::agent {

namespace {

using inference::ApiError;

// Long enough to end a stalled upload and take its memory. After that the request is better off in
// its gateway, which has the body anyway and can try another worker.
constexpr Duration kBodyMemoryWaitLimit = std::chrono::seconds(2);
// A body that waits still takes what its connection has buffered, which the budget does not count.
constexpr std::size_t kGatewayBodyWaitersMax = 128;
// A stalled engine ends no request and so wakes no queued one. Each checks for a stall this often.
constexpr Duration kQueuedRecheckInterval = std::chrono::seconds(1);

bool is_from_gateway(const http::Headers& headers) {
  return headers.find(placement::kModelHeader) || headers.find(placement::kUidHeader);
}

// The headers decide which weights are leased, and the body which ones answer, so they must agree.
std::expected<CarriedRequest, ApiError> read_wanted(
    const http::Headers& headers, const std::optional<inference::BodyField>& field) {
  if (!is_from_gateway(headers)) return CarriedRequest{.model = field ? field->name : ""};
  Result<CarriedRequest> wanted = read_carried_request(headers);
  if (!wanted) {
    return std::unexpected(ApiError{.code = "invalid_header", .message = wanted.error().message});
  }
  const std::optional<std::string_view> tag = headers.find(placement::kResponseTagHeader);
  if (tag && !inference::is_response_tag(*tag)) {
    return std::unexpected(ApiError{
        .code = "invalid_header",
        .message = fmt::format("The header {} must be {} hexadecimal digits.",
                               placement::kResponseTagHeader, inference::kResponseTagDigits)});
  }
  if (field ? field->name != wanted->model : !wanted->version.uid.empty()) {
    return std::unexpected(ApiError{
        .code = "invalid_model",
        .message = fmt::format("`model` differs from the header {}.", placement::kModelHeader),
        .param = "model"});
  }
  if (!field) wanted->model.clear();
  return *std::move(wanted);
}

// Direct calls name no client.
placement::ClientId read_client(const http::Request& request, std::string_view model,
                                bool is_stream) {
  const auto named = parse_number<placement::ClientId>(
      request.headers.find(placement::kClientHeader).value_or(""));
  return named ? *named : inference::identify_client(request, model, is_stream);
}

http::Response adapter_not_applied(const inference::Route& route) {
  return inference::error_response(
      route.api,
      {.code = "unsupported_path",
       .message = fmt::format("This engine ignores adapters on {} and would answer with the base "
                              "model. Use /v1/chat/completions.",
                              route.path),
       .param = "model"});
}

std::string key_for_gateways(const CarrierOptions& options) {
  return options.direct_calls == DirectCalls::kServed && options.api_key ? options.api_key() : "";
}

http::Response key_required(const inference::Route& route) {
  http::Response response = inference::error_response(
      route.api,
      {401, "invalid_api_key",
       "The engine's API key is missing or wrong. Send it as `Authorization: Bearer KEY` "
       "or `x-api-key`."});
  response.headers.add("WWW-Authenticate", "Bearer");
  return response;
}

http::Response method_not_allowed(const inference::Route& route) {
  http::Response response =
      inference::error_response(route.api, {.status = 405,
                                            .code = "method_not_allowed",
                                            .message = fmt::format("Use {}.", route.method)});
  response.headers.add("Allow", std::string(route.method));
  return response;
}

http::Response body_refused(inference::Api api, const Error& error) {
  if (error.kind == Error::Kind::kRateLimited) {
    return refusal_response(
        api, {placement::Refusal::Kind::kBusy, error.message, placement::Refusal::Cause::kMemory});
  }
  ApiError refusal = inference::unreadable_body(error);
  if (error.kind != Error::Kind::kTooLarge) refusal.code = "incomplete_body";
  return inference::error_response(api, refusal);
}

Async<bool> poll_through(LeaseSource& leases) {
  Lease none({}, nullptr);
  co_return co_await leases.recheck(std::move(none));
}

Async<http::Response> note_move(Admission* admission, WorkTracker* work, http::Headers headers) {
  admission->note_move(headers.get(placement::kMoveHeader));
  if (work != nullptr) work->waiting().recall(headers.get(placement::kRecallHeader));
  co_return http::text_response(200, "");
}

// Only a download comes before a turn, and what follows one is counted as the load.
void report_lease_wait(StageReporter* stages, WaitRecord* waits, bool is_turn) {
  using enum telemetry::Wait;
  stages->enter(is_turn ? placement::Stage::kQueued : placement::Stage::kHeld);
  waits->change(is_turn ? kDownload : kQueue, is_turn ? kQueue : kLoad);
}

// Lets a waiting request ask whether it would end before the requests that hold a slot.
void ask_for_end_order(WaitingRequest& waiting, const Admission* admission, std::uint32_t tokens) {
  if (admission == nullptr) return;
  waiting.would_end_first = [admission, tokens](const std::string& adapter, SteadyTime since) {
    return admission->would_end_first({.adapter = adapter, .output_tokens_max = tokens}, since);
  };
}

// Returns whether a request that has just been admitted has the engine to itself. One that was
// `queued` has waited for others. Without a queue, requests are not counted, so it counts as
// shared.
placement::EngineUse engine_use(const Admission* admission, Duration queued) {
  using enum placement::EngineUse;
  const bool is_alone = admission != nullptr && admission->running() <= 1;
  return is_alone && queued == Duration::zero() ? kIdle : kShared;
}

}  // namespace

// The body of a request. Once the engine has it, it is kept only for a retry, and only while memory
// is plentiful.
class Carrier::Upload final : public http::SendObserver {
 public:
  // `stages` outlives it.
  Upload(http::ReadBody body, StageReporter& stages)
      : stages_(&stages),
        memory_(std::move(body.reservation)),
        bytes_(std::in_place, std::move(body.bytes)) {}

  [[nodiscard]] bool can_send() const { return bytes_.has_value(); }

  [[nodiscard]] std::unique_ptr<http::Body> open(http::Splice edit) const {
    DYN_ASSERT(bytes_);
    return bytes_->open(std::move(edit));
  }

  void on_sent() override {
    stages_->enter(placement::Stage::kAtEngine);
    if (memory_.pressure() < http::kSpareBodyPressureMax) return;
    bytes_.reset();
    memory_ = {};
  }

 private:
  StageReporter* stages_;
  http::Reservation memory_;
  std::optional<http::BufferedBody> bytes_;
};

struct Carrier::Call {
  inference::Route route;
  bool is_direct = false;
  CarriedRequest wanted;
  inference::RequestFacts facts;
  placement::Prompt prompt;
  std::string target;
  http::Headers headers;
  std::string added_key;  // the agent's key, if it is in `headers`
  std::string response_tag;
  std::string move_id;
  bool has_moved = false;
  placement::ClientId client = 0;
  Upload body;
  http::Reservation memory;  // It accounts for the open request.
  StageReporter* stages = nullptr;
  WaitRecord* waits = nullptr;
  WaitingRequest* waiting = nullptr;
  SteadyTime answer_end = {};
  Duration queued = {};  // It includes the reload of a preempted copy, unlike `waiting`.
  bool is_unbatchable = false;

  [[nodiscard]] Duration answer_limit() const {
    return is_direct ? kDirectAnswerLimit : kEngineAnswerLimit;
  }
};

// What a request needs to go to the engine.
struct Carrier::Turn {
  Lease lease;
  std::string engine_model;
  AnswerOptions options;
};

Carrier::Carrier(Services services, CarrierOptions options)
    : services_(std::move(services)),
      options_(std::move(options)),
      budget_(options_.limits),
      gateway_bodies_(services_, budget_, kBodyMemoryWaitLimit, inference::kRequestBytesLimitMax,
                      kGatewayBodyWaitersMax),
      direct_bodies_(services_, budget_, kBodyMemoryWaitLimit, inference::kRequestBytesLimitMax),
      pages_(services_.engine, options_.engine, services_.next),
      background_(services_, pages_),
      preempted_metric_(
          services_.metrics.counter("dynamod_agent_preempted_requests_total",
                                    "Queued requests whose copy gave its slot to another load.")) {}

Async<http::Response> Carrier::handle(http::Request request) {
  const std::string_view path = request.path();
  const bool serves_direct = options_.direct_calls == DirectCalls::kServed;
  const inference::Route* route = inference::find_route(path, request.method);
  if (route != nullptr && (serves_direct || is_from_gateway(request.headers))) {
    return carry(*route, std::move(request));
  }
  if (request.method == "POST" && path == placement::kMovesPath && services_.admission != nullptr)
    return note_move(services_.admission, services_.leases.work(), std::move(request.headers));
  if (request.method == "GET") {
    if (path == kEngineHealthPath) return pages_.pass_on("/health", std::move(request.headers));
    if (path == placement::kEngineMetricsPath) {
      if (services_.engine_metrics == nullptr)
        return pages_.pass_on("/metrics", std::move(request.headers));
      const Admission* admission = services_.admission;
      return EnginePages::metrics(services_.engine_metrics,
                                  admission != nullptr ? admission->queued() : 0);
    }
    if (path == inference::kModelsPath && serves_direct) {
      return pages_.list_models(std::move(request.headers));
    }
  }
  return services_.next.handle(std::move(request));
}

// These are checked before the lease, so that such a request loads nothing.
std::optional<http::Response> Carrier::refuse_before_lease(
    const inference::Route& route, const CarriedRequest& wanted,
    const inference::RequestFacts& facts) const {
  if (!wanted.version.uid.empty() && !applies_adapters(options_.kind, route))
    return adapter_not_applied(route);
  if (!facts.is_background || !background_.is_full()) return std::nullopt;
  return refusal_response(route.api,
                          {placement::Refusal::Kind::kBusy,
                           fmt::format("The worker has {} background responses. Retry shortly.",
                                       kBackgroundResponsesMax)});
}

Async<http::Response> Carrier::carry(const inference::Route& route, http::Request request) {
  if (request.method != route.method) co_return method_not_allowed(route);
  const bool is_direct = !is_from_gateway(request.headers);
  http::BodyReader& reader = is_direct ? direct_bodies_ : gateway_bodies_;
  const std::string_view owner =
      request.headers.find(placement::kTenantHeader)
          .value_or(request.headers.find(placement::kModelHeader).value_or(""));
  std::optional<http::Reservation> memory = budget_.try_admit_request(owner);
  if (!memory) co_return body_refused(route.api, http::out_of_memory());
  StageReporter stages(services_.clock, request);
  WaitRecord waits(services_, services_.tracer, request);
  auto body =
      co_await reader.read(std::move(request.body), http::content_length(request.headers), owner);
  if (!body) co_return body_refused(route.api, body.error());
  // An answer during the upload could look like a broken connection to the gateway.
  std::string key = is_direct ? "" : key_for_gateways(options_);
  if (!key.empty() && !may_use_engine_key(request.headers, key)) co_return key_required(route);
  auto facts = inference::scan_request(route, request.headers, body->bytes);
  if (!facts) co_return inference::error_response(route.api, facts.error());
  auto wanted = read_wanted(request.headers, facts->model);
  if (!wanted) co_return inference::error_response(route.api, wanted.error());
  if (owner.empty()) {
    if (!memory->assign_to(wanted->model)) co_return body_refused(route.api, http::out_of_memory());
    (void)body->reservation.assign_to(wanted->model);
  }
  if (auto refusal = refuse_before_lease(route, *wanted, *facts)) co_return *std::move(refusal);

  const engines::ServingEngine engine{options_.kind,
                                      options_.version ? options_.version() : std::nullopt};
  placement::Prompt prompt =
      inference::read_prompt(route, *facts, inference::find_session(request.headers, *facts).id,
                             engines::omissions_on(engine, route.path));
  untag_previous_response(*facts, body->bytes);
  const bool is_unbatchable = engines::is_unbatchable(options_.kind, body->bytes);
  WorkTracker* const work = services_.leases.work();
  WaitingRequest waiting(work != nullptr ? &work->waiting() : nullptr, services_.clock,
                         request.headers.get(placement::kRecallHeader));
  waiting.on_lease_wait = std::bind_front(report_lease_wait, &stages, &waits);
  ask_for_end_order(waiting, services_.admission, facts->output_tokens_max);
  Call call{.route = route,
            .is_direct = is_direct,
            .wanted = *std::move(wanted),
            .facts = *std::move(facts),
            .prompt = std::move(prompt),
            .target = target_for_engine(route, request),
            .headers = (is_direct ? headers_from_client : headers_for_engine)(request.headers),
            .added_key = std::move(key),
            .response_tag = is_direct ? "" : request.headers.get(placement::kResponseTagHeader),
            .move_id = request.headers.get(placement::kMoveHeader),
            .has_moved = !is_direct && request.headers.find(placement::kQueuedHeader),
            .body = Upload(*std::move(body), stages),
            .memory = *std::move(memory),
            .stages = &stages,
            .waits = &waits,
            .waiting = &waiting,
            .is_unbatchable = is_unbatchable};
  if (!is_direct) call.wanted.waiting = &waiting;
  call.client = read_client(request, call.wanted.model, call.facts.is_stream);
  if (!call.added_key.empty()) call.headers.set("Authorization", "Bearer " + call.added_key);
  waits.pass_on(call.headers);
  stages.end_upload();
  http::Response response = co_await forward(&call);
  waits.note_answer(response);
  if (call.queued > Duration::zero() && response.status >= 400 && !is_direct) {
    response.headers.set(placement::kQueuedHeader,
                         std::to_string(call.queued / std::chrono::milliseconds(1)));
  }
  stages.finish(response);
  co_return response;
}

// An engine that has restarted since the agent's last poll gets a second attempt, with the adapter
// loaded again, but only for a request that it has not run: that may be what ended it.
Task<http::Response> Carrier::forward(Call* call) {
  const SteadyTime hold_end = services_.clock.now() + call->wanted.hold;
  for (bool may_retry = true;; may_retry = false) {
    std::expected<Turn, http::Response> turn = co_await take_turn(call);
    if (!turn) co_return std::move(turn).error();
    const std::string& adapter = turn->lease.engine_name();
    if (turn->options.prefill)
      turn->options.prefill->enter_engine(engine_use(services_.admission, call->queued));
    // libcurl, which speaks TLS, does not say when it has sent a request.
    if (options_.engine.scheme == "https") call->stages->enter(placement::Stage::kAtEngine);
    Result<http::Response> answer = co_await send(*call, turn->engine_model, adapter);
    const bool has_failed =
        answer ? answer->status >= 300 : answer.error().kind != Error::Kind::kCancelled;
    if (turn->options.ticket && has_failed)
      turn->options.ticket->end_as(placement::Ending::Kind::kOther);
    if (answer && answer->status >= 400) {
      answer = co_await check_error(*std::move(answer), adapter, call->added_key);
    }
    const bool has_head = answer.has_value();
    if (has_head) {
      turn->options.memory = std::move(call->memory);
      answer = co_await relay_answer(&services_.clock, *std::move(answer), std::move(turn->lease),
                                     std::move(turn->options));
    }
    if (answer) {
      if (answer->status < 300) services_.leases.note_success(call->wanted);
      if (answer->status >= 500 && answer->status != 503) co_await note_error(*call, *answer);
      co_return *std::move(answer);
    }
    const EngineFailure failure =
        classify_failure(answer.error(), call->answer_end - services_.clock.now());
    co_await note_break(*call, failure);
    if (has_head || failure != EngineFailure::kNotRun)
      co_return failure_response(call->route.api, failure, answer.error());
    // NOLINTNEXTLINE(bugprone-use-after-move): without a head, no answer has taken the lease
    const bool has_changed = co_await services_.leases.recheck(std::move(turn->lease));
    if (!has_changed || !may_retry || !call->body.can_send())
      co_return failure_response(call->route.api, failure, answer.error());
    call->wanted.hold = std::max(hold_end + call->queued - services_.clock.now(), Duration::zero());
  }
}

// Gets a lease, and then a turn in the queue. A queued request's copy may be preempted by another
// load, and then both steps repeat. The request waits for the reload as it would have waited in the
// queue: within the answer's limit, not the hold.
Task<std::expected<Carrier::Turn, http::Response>> Carrier::take_turn(Call* call) {
  using State = Admission::Ticket::State;
  const Clock& clock = services_.clock;
  for (std::optional<SteadyTime> preempted_at;; preempted_at = clock.now()) {
    call->stages->enter(placement::Stage::kHeld);
    // A gateway names every adapter by its UID, and may know further names of the base model.
    CarriedRequest wanted = call->wanted;
    if (!call->is_direct && wanted.version.uid.empty()) wanted.model.clear();
    wanted.has_waited = preempted_at.has_value();
    if (preempted_at) wanted.hold = call->answer_end - *preempted_at;

    const Duration waited_before = call->waiting->waited();
    auto acquiring = call->is_direct ? acquire_for_direct_call(std::move(wanted))
                                     : services_.leases.acquire(std::move(wanted));
    std::optional<WorkTracker::Hold> hold(std::in_place, services_.leases.work(),
                                          call->prompt.size_bytes);
    call->waits->begin(telemetry::Wait::kLoad);
    LeaseResult lease = co_await std::move(acquiring);
    hold.reset();
    end_load_wait(*call, lease);
    if (preempted_at) {
      call->queued += clock.now() - *preempted_at;
      // The version has served here, so another worker can probably answer.
      if (!lease && lease.error().kind == placement::Refusal::Kind::kFailed)
        lease.error().kind = placement::Refusal::Kind::kElsewhere;
    } else {
      call->queued += call->waiting->waited() - waited_before;
      call->answer_end = clock.now() + call->answer_limit();
    }
    // Clients do not retry a 404, although other workers have the adapter.
    if (!lease && lease.error().kind == placement::Refusal::Kind::kUnknown &&
        services_.leases.is_terminating())
      lease = std::unexpected(elsewhere(call->wanted, "it is terminating"));
    if (!lease) co_return std::unexpected(refusal_response(call->route.api, lease.error()));
    const std::string& adapter = lease->engine_name();
    if (!adapter.empty() && !applies_adapters(options_.kind, call->route)) {
      co_return std::unexpected(adapter_not_applied(call->route));
    }
    std::string model = adapter.empty() ? services_.leases.base_name_for(call->wanted.model)
                                        : model_for_engine(options_.kind, adapter);
    AnswerOptions options = answer_options(*call, model);
    options.ticket = enter_queue(*call, *lease, options);
    if (const auto patience = options.ticket ? options.ticket->overload() : std::nullopt) {
      const placement::Refusal refusal = placement::overload_refusal(*patience);
      co_return std::unexpected(refusal_response(call->route.api, refusal));
    }
    if (options.ticket && options.ticket->state() != State::kAdmitted) {
      call->stages->enter(placement::Stage::kQueued);
      auto refusal = co_await wait_for_turn(call, &*lease, options.ticket.get());
      if (refusal) co_return std::unexpected(*std::move(refusal));
    }
    if (!options.ticket || options.ticket->state() == State::kAdmitted)
      co_return Turn{*std::move(lease), std::move(model), std::move(options)};
    preempted_metric_.add();
  }
}

void Carrier::end_load_wait(const Call& call, const LeaseResult& lease) const {
  if (lease && lease->load() == LoadKind::kHit) return call.waits->cancel();
  if (lease) call.waits->note_download(lease->downloaded_at());
  using enum lora::EndpointReason;
  const auto is_of_source = [](lora::EndpointReason reason) {
    return reason == kSourceNotFound || reason == kSourceDenied || reason == kSourceUnavailable ||
           reason == kSourceChanged;
  };
  if (!lease &&
      (is_of_source(lease.error().reason) || services_.leases.is_downloading(call.wanted.version)))
    call.waits->relabel(telemetry::Wait::kDownload);
  call.waits->end();
}

std::shared_ptr<Admission::Ticket> Carrier::enter_queue(const Call& call, const Lease& lease,
                                                        const AnswerOptions& options) const {
  if (services_.admission == nullptr || !inference::runs_model(call.route.operation))
    return nullptr;
  const CarriedRequest& wanted = call.wanted;
  const std::string& adapter = lease.engine_name();
  const std::uint64_t bytes =
      options.prefill ? options.prefill->uncached_bytes() : call.prompt.size_bytes;
  // No key's tenant has a slash in its name.
  const std::string_view model = adapter.empty() ? "" : std::string_view(wanted.model);
  const FairQueue::Request request{
      .tenant = wanted.tenant.empty() ? std::string("/").append(model) : wanted.tenant,
      .weight = wanted.weight,
      .adapter = adapter,
      .tokens = static_cast<double>(inference::estimated_tokens(bytes)),
      .has_caused_load = lease.load() != LoadKind::kHit,
      .is_stream = call.facts.is_stream,
      .has_waited = call.has_moved || call.queued > Duration::zero(),
      .client = call.client,
      .output_tokens_max = call.facts.output_tokens_max};
  const Admission::Ticket::Details details{
      .prompt_tokens = inference::estimated_tokens(call.prompt.size_bytes),
      .move_id = call.move_id};
  return std::make_shared<Admission::Ticket>(*services_.admission, request, details);
}

Task<std::optional<http::Response>> Carrier::wait_for_turn(Call* call, const Lease* lease,
                                                           Admission::Ticket* ticket) {
  using State = Admission::Ticket::State;
  const inference::Api api = call->route.api;
  const Clock& clock = services_.clock;
  const SteadyTime begun = clock.now();
  call->waits->begin(telemetry::Wait::kQueue);
  std::optional<placement::Refusal> refusal;
  const WaitingRequest::Wait wait(*call->waiting, [ticket] { ticket->wake(); });
  const auto must_leave = [this, call, lease] {
    return call->waiting->is_recalled() || services_.leases.is_preempted(call->wanted, *lease);
  };
  while (!refusal && ticket->state() == State::kWaiting && clock.now() < call->answer_end) {
    co_await ticket->wait(std::min(call->answer_end - clock.now(), kQueuedRecheckInterval),
                          must_leave);
    refusal = services_.leases.confirm(*lease);
    if (must_leave()) break;
  }
  if (ticket->state() == State::kWaiting && call->waiting->is_recalled())
    refusal = recalled(call->wanted);
  call->queued += clock.now() - begun;
  call->waits->end();
  if (refusal || ticket->state() != State::kAdmitted)
    ticket->end_as(placement::Ending::Kind::kOther);
  if (ticket->state() == State::kRefused) {
    refusal = {placement::Refusal::Kind::kBusy,
               "The worker's queue is full, and this client has the most requests in it. Send "
               "fewer at a time."};
  }
  if (refusal) co_return refusal_response(api, *refusal);
  if (ticket->state() == State::kAdmitted || clock.now() < call->answer_end) co_return std::nullopt;
  co_return failure_response(api, EngineFailure::kTooSlow,
                             {Error::Kind::kTimeout, "the request is still in its queue"});
}

// SGLang's own clients name an adapter as "base:adapter".
Task<LeaseResult> Carrier::acquire_for_direct_call(CarriedRequest wanted) {
  LeaseResult lease = co_await services_.leases.acquire(wanted);
  const std::size_t colon = wanted.model.find(':');
  if (lease || lease.error().kind != placement::Refusal::Kind::kUnknown ||
      engines::adapter_prefix(options_.kind).empty() || colon == std::string::npos) {
    co_return lease;
  }
  wanted.model.erase(0, colon + 1);
  LeaseResult adapter = co_await services_.leases.acquire(std::move(wanted));
  if (adapter && adapter->engine_name().empty()) co_return lease;
  co_return adapter;
}

Async<http::Response> Carrier::send(Call& call, const std::string& engine_model,
                                    const std::string& adapter) {
  http::Request request{
      .method = std::string(call.route.method), .target = call.target, .headers = call.headers};
  if (call.route.operation == inference::Operation::kInvocations && !adapter.empty()) {
    request.headers.set(inference::kSageMakerAdapterHeader, adapter);
  }
  if (call.is_unbatchable) request.headers.set(kUnbatchableHeader, "1");
  if (call.route.format != inference::BodyFormat::kNone) {
    request.body = call.body.open(select_weights(call.route, call.facts, engine_model, adapter));
  }
  return services_.engine.send(options_.engine, std::move(request),
                               {.head_limit = call.answer_end - services_.clock.now(),
                                .response_bytes_max = std::numeric_limits<std::size_t>::max(),
                                .observer = &call.body});
}

AnswerOptions Carrier::answer_options(const Call& call, const std::string& engine_model) {
  AnswerOptions options{.route = call.route, .response_tag = call.response_tag};
  if (engine_model != call.wanted.model) options.client_name = call.wanted.model;
  options.is_direct = call.is_direct;
  options.span = call.waits->span();
  if (call.facts.is_background) {
    options.keep_lease = [this, headers = call.headers](std::string response_id, Lease lease) {
      background_.follow(std::move(response_id), headers, std::move(lease));
    };
  }
  if (WorkTracker* const work = services_.leases.work()) {
    using enum placement::FirstToken;
    options.prefill = std::make_unique<WorkTracker::Prefill>(
        *work, call.prompt, call.wanted.version,
        inference::streams_first_token(call.route, call.facts) ? kVisible : kHidden);
  }
  return options;
}

// The engine's text stays out of the failure, because it may quote the request. When its EngineCore
// dies, vLLM answers the running requests with 500, and exits only later.
Task<> Carrier::note_error(const Call& call, http::Response& answer) {
  if (inference::is_engine_error(answer.status)) {
    services_.leases.note_failure(
        call.wanted, lora::EndpointReason::kLoadFailed,
        fmt::format("the engine answered a request with HTTP {}; see its log", answer.status));
  }
  const bool is_dead = co_await pages_.is_dead();
  if (!is_dead) co_return;
  answer.headers.set(placement::kFaultHeader, std::string(placement::kFaultDied));
  co_await poll_after_death();
}

Task<> Carrier::note_break(const Call& call, EngineFailure failure) {
  if (failure == EngineFailure::kStalled) {
    services_.leases.note_failure(call.wanted, lora::EndpointReason::kTimeout,
                                  "the engine stalled during a request; see its log");
  }
  if (failure != EngineFailure::kDropped) co_return;
  services_.leases.note_failure(call.wanted, lora::EndpointReason::kUnreachable,
                                "the engine dropped a request; see its log");
  co_await poll_after_death();
}

// Polls the engine at once, so that gateways learn of its death before the next regular poll.
Task<> Carrier::poll_after_death() {
  (void)co_await with_timeout(services_.clock, kRecheckAfterDeathLimit, "poll",
                              poll_through(services_.leases));
}

}  // namespace dynamod::agent
