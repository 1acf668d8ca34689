#include "gateway/requests/keep_alive.h"

#include <utility>

#include "gateway/requests/cors.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/exchange.h"
#include "protocol/inference/event_framer.h"

namespace dynamod::gateway {

namespace {

constexpr std::string_view kComment = ": keep-alive\n\n";
constexpr Duration kHeldRecheckInterval = std::chrono::seconds(1);

}  // namespace

std::unique_ptr<KeepAlive> KeepAlive::start(Clock& clock, const GatewayOptions& options,
                                            Exchange& exchange, bool is_stream) {
  using enum inference::Operation;
  const inference::Operation operation = exchange.route->operation;
  const bool has_events = operation == kChat || operation == kCompletions ||
                          operation == kResponses || operation == kMessages;
  const http::Responder* responder = exchange.request.responder;
  if (!is_stream || !has_events || responder == nullptr || !responder->can_begin()) return nullptr;
  return std::make_unique<KeepAlive>(clock, options, exchange);
}

KeepAlive::KeepAlive(Clock& clock, const GatewayOptions& options, Exchange& exchange)
    : clock_(clock),
      options_(options),
      exchange_(exchange),
      interval_(options.stream_keep_alive.value_or(kStreamKeepAlive)),
      timer_(clock) {
  arm(interval_);
}

void KeepAlive::send() {
  if (!has_sent_head_ && !has_answer_) send_head();
  exchange_.request.responder->insert(kComment);
  arm(interval_);
}

void KeepAlive::note_output(bool ends_event) {
  has_answer_ = true;
  if (ends_event) {
    arm(interval_);
  } else {
    timer_.pause();
  }
}

void KeepAlive::doubt_stage(WorkerPtr worker, SteadyTime hold_end) {
  doubted_ = std::move(worker);
  hold_end_ = hold_end;
}

std::optional<inference::ApiError> KeepAlive::mismatch(const Answer& answer,
                                                       std::string_view body) const {
  const http::Response& response = answer.response;
  if (response.status >= 400) return inference::read_error(response.status, body);
  if (!inference::is_event_stream(response.headers)) return stream_broken();
  const std::string_view digest = response.headers.find(placement::kDigestHeader).value_or(digest_);
  if (!digest_.empty() && digest != digest_) return version_replaced(exchange_.target.name());
  return std::nullopt;
}

void KeepAlive::arm(Duration delay) {
  if (interval_ > Duration::zero()) timer_.arm(delay, [this] { on_silence(); });
}

bool KeepAlive::is_held() const {
  if (has_sent_head_ || has_answer_ || exchange_.record.stage() != placement::Stage::kHeld)
    return false;
  if (exchange_.record.has_awaited_waking()) return false;
  if (!doubted_) return true;
  const Model* model = exchange_.target.model.get();
  bool has_model = false;
  exchange_.target.base->for_each_worker(
      model, [&](const WorkerPtr& worker, BaseWorkers::WorkerState state) {
        if (worker == doubted_) has_model = model != nullptr ? state.is_holder : state.is_usable;
      });
  return !has_model && clock_.now() < hold_end_;
}

// By default a held request gets no early head, so that a failed hold can still return its status.
void KeepAlive::on_silence() {
  if (!options_.stream_keep_alive && is_held()) return arm(kHeldRecheckInterval);
  send();
}

void KeepAlive::send_head() {
  has_sent_head_ = true;
  Target& target = exchange_.target;
  if (target.is_canary()) target.choice = VersionChoice::kForcedCanary;
  http::Response head{.headers = {{"Content-Type", "text/event-stream; charset=utf-8"},
                                  {"Cache-Control", "no-cache"}}};
  if (target.model) {
    head.headers.set(placement::kVersionHeader, std::string(exchange_.record.version()));
    is_committed_to_version_ = target.is_accepted() && !exchange_.record.has_awaited_waking();
    if (is_committed_to_version_) digest_ = target.base->known_digest(*target.model);
    if (!digest_.empty()) head.headers.set(placement::kDigestHeader, digest_);
  }
  exchange_.record.send_early_head(head.headers);
  add_cors_headers(options_.cors_origins, exchange_.request.headers, head.headers);
  exchange_.request.responder->begin(head);
}

}  // namespace dynamod::gateway
