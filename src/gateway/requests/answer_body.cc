#include "gateway/requests/answer_body.h"

#include <optional>
#include <utility>

#include "gateway/attempts/dispatcher.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/stored_responses.h"
#include "http/server/reader_wait.h"
#include "protocol/inference/aborted_answer.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/finish_reader.h"
#include "protocol/inference/stream_events.h"

namespace dynamod::gateway {

namespace {

// Passes each piece from the read to the write through callbacks, and reuses one buffer for them.
class AnswerBody final : public http::PouringBody {
 public:
  AnswerBody(UpstreamClient& upstream, Answer answer, bool is_stream,
             std::optional<inference::ModelRewriter> rewriter, std::unique_ptr<Exchange> exchange)
      : upstream_(upstream),
        reader_wait_(upstream.clock()),
        exchange_(std::move(exchange)),
        answer_(std::move(answer)),
        rewriter_(std::move(rewriter)) {
    if (is_stream) framer_.emplace();
    if (!is_stream) exchange_->keep_alive = nullptr;
    const inference::Operation operation = exchange_->route->operation;
    if (!is_stream && answer_.rest && inference::has_finish_reason(operation))
      finish_.emplace(operation);
    unsent_ = std::exchange(answer_.start, {});
    pass();
    if (!answer_.rest) unsent_ += end();
  }

  Async<bool> pour(http::Taker take) override {
    reader_wait_.end();
    if (exchange_) exchange_->record.note_output();
    CO_TRY(http::Flow flow, hand_over(take));
    if (flow == http::Flow::kGoOn && phase_ == Phase::kOpen) {
      http::Taker relay = [this, &take, &flow](std::string_view bytes) -> Result<http::Flow> {
        unsent_ = bytes;
        pass();
        TRY(flow, hand_over(take));
        return phase_ == Phase::kAborted ? http::Flow::kPause : flow;
      };
      const Result<bool> has_ended =
          co_await upstream_.pour(answer_.worker.get(), answer_.rest.get(), std::move(relay));
      if (phase_ == Phase::kOpen) {
        if (has_ended == false) co_return pause();
        unsent_ = has_ended ? end() : break_off(has_ended.error());
        CO_TRY(flow, hand_over(take));
      }
    }
    if (phase_ == Phase::kAborted) close(Phase::kBroken);
    if (flow == http::Flow::kPause) co_return pause();
    if (phase_ == Phase::kEnded) co_return true;
    co_return fail(Error::Kind::kMayHaveArrived, stream_broken().message);
  }

  [[nodiscard]] bool has_begun() const override { return !unsent_.empty(); }

  [[nodiscard]] std::optional<std::uint64_t> size() const override {
    if (phase_ != Phase::kEnded) return std::nullopt;
    return unsent_.size();
  }

 private:
  // kAborted lasts from the engine's abort until the read that brought it has returned.
  enum class Phase : std::uint8_t { kOpen, kAborted, kEnded, kBroken };

  // Rewrites, frames and counts the bytes in unsent_. Every byte from upstream goes through here.
  void pass() {
    if (rewriter_) unsent_ = rewriter_->put(std::move(unsent_));
    if (framer_) unsent_ = framer_->put(std::move(unsent_));
    if (framer_ && replace_abort_event()) return;
    if (finish_) finish_->put(unsent_);
    if (!unsent_.empty()) exchange_->record.read_usage(unsent_);
    if (!framer_) return;
    if (exchange_->keep_alive) exchange_->keep_alive->note_output(framer_->is_between_events());
    const int status = inference::status_of_events(unsent_);
    if (status >= 400) exchange_->record.note_error_event(status);
    if (inference::is_engine_error(status)) revise_result(AttemptResult::kInterrupted);
  }

  // To a client, an aborted stream would look complete. So it ends with an error instead.
  bool replace_abort_event() {
    const inference::Route& route = *exchange_->route;
    const std::optional<std::size_t> at = inference::find_abort_event(route.operation, unsent_);
    if (!at) return false;
    unsent_.resize(*at);
    unsent_ += framer_->fail(inference::error_event(route, stream_broken()));
    note_abort();
    phase_ = Phase::kAborted;
    return true;
  }

  void note_abort() {
    exchange_->record.abort_answer();
    revise_result(AttemptResult::kInterrupted);
  }

  // Notes that the client is not reading, and returns false for pour(). If that lasts, the request
  // gives up its queue ticket, so that slow readers cannot fill the window.
  bool pause() {
    if (exchange_) exchange_->record.note_pause();
    if (!exchange_ || !exchange_->ticket) return false;
    reader_wait_.begin([this] {
      exchange_->ticket->end({.output_tokens = exchange_->record.ending().output_tokens});
    });
    return false;
  }

  Result<http::Flow> hand_over(const http::Taker& take) {
    if (unsent_.empty()) return http::Flow::kGoOn;
    Result<http::Flow> flow = take(unsent_);
    http::recycle(unsent_);
    return flow;
  }

  // end() and break_off() close the exchange, and return the last bytes for the client.
  std::string end() {
    exchange_->record.end_answer();
    if (finish_ && finish_->reason() == inference::FinishReason::kAbort) note_abort();
    close(Phase::kEnded);
    return framer_ ? framer_->finish() : "";
  }

  std::string break_off(const Error& cause) {
    exchange_->record.break_answer();
    ApiError error = stream_broken();
    if (cause.kind == Error::Kind::kCancelled) error = stream_cut();
    if (cause.kind == Error::Kind::kTimeout)
      error = upstream_timed_out(peer_name(answer_.worker.get()), upstream_.answer_limit());
    // A cancellation or a timeout is the gateway's decision, and does not count against the worker.
    const bool is_ours =
        cause.kind == Error::Kind::kCancelled || cause.kind == Error::Kind::kTimeout;
    revise_result(is_ours ? AttemptResult::kInconclusive : AttemptResult::kInterrupted);
    const inference::Route& route = *exchange_->route;
    close(Phase::kBroken);
    return framer_ ? framer_->fail(inference::error_event(route, error)) : "";
  }

  void revise_result(AttemptResult result) {
    for (Assignment& assignment : answer_.assignments) {
      if (assignment.result() == AttemptResult::kAnswered) assignment.set_result(result);
    }
  }

  void close(Phase phase) {
    phase_ = phase;
    answer_.rest = nullptr;
    answer_.assignments.clear();
    exchange_ = nullptr;
  }

  UpstreamClient& upstream_;
  http::ReaderWait reader_wait_;
  std::unique_ptr<Exchange> exchange_;  // null in kEnded and kBroken
  Answer answer_;
  std::optional<inference::ModelRewriter> rewriter_;
  std::optional<inference::EventFramer> framer_;  // Only an event stream has one.
  // Only an answer that was too long for the buffer has one. It could not be checked beforehand.
  std::optional<inference::FinishReader> finish_;
  std::string unsent_;
  Phase phase_ = Phase::kOpen;
};

}  // namespace

http::Response relay(UpstreamClient& upstream, Answer answer, std::unique_ptr<Exchange> exchange) {
  http::Response response = std::exchange(answer.response, {});
  if (response.body) {  // the gateway's own, which cannot fail
    exchange->record.end_answer();
    return response;
  }
  using inference::AnswerFormat;
  const bool is_stream = answer.rest && inference::is_event_stream(response.headers);
  const AnswerFormat format = is_stream ? AnswerFormat::kEvents : AnswerFormat::kJson;
  std::optional<inference::ModelRewriter> rewriter;
  if (response.status < 300) {
    const inference::Route& route = *exchange->route;
    if (inference::runs_model(route.operation))
      exchange->record.count_usage({route, format, exchange->usage_event}, response.headers);
    rewriter = make_sealer(*exchange, answer.worker.get(), format);
    if (answer.has_other_name) rewriter.emplace(exchange->target.name(), format);
  }
  // An error event may follow a stream.
  if (is_stream || rewriter) response.headers.remove("content-length");
  response.body = std::make_unique<AnswerBody>(upstream, std::move(answer), is_stream,
                                               std::move(rewriter), std::move(exchange));
  return response;
}

}  // namespace dynamod::gateway
