// Pieces pass one at a time, so a slow client slows its worker and fills no buffer.
#include "gateway/requests/answer_body.h"

#include <optional>
#include <utility>

#include "gateway/attempts/dispatcher.h"
#include "gateway/requests/errors.h"
#include "gateway/requests/stored_responses.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/stream_events.h"

namespace dynamod::gateway {

namespace {

class AnswerBody final : public http::Body {
 public:
  AnswerBody(UpstreamClient& upstream, Answer answer, bool is_stream,
             std::optional<inference::ModelRewriter> rewriter, std::unique_ptr<Exchange> exchange)
      : upstream_(upstream),
        exchange_(std::move(exchange)),
        answer_(std::move(answer)),
        rewriter_(std::move(rewriter)) {
    if (is_stream) framer_.emplace();
    unsent_ = pass(std::exchange(answer_.start, {}));
    if (!answer_.rest) unsent_ += end();
  }

  Async<std::optional<std::string>> next() override {
    while (unsent_.empty() && phase_ == Phase::kOpen) {
      Result<std::optional<std::string>> piece =
          co_await upstream_.next(answer_.worker.get(), answer_.rest.get());
      if (piece && *piece) {
        unsent_ = pass(**std::move(piece));
      } else {
        unsent_ = piece ? end() : break_off(piece.error());
      }
    }
    if (!unsent_.empty()) co_return std::exchange(unsent_, {});
    if (phase_ == Phase::kEnded) co_return std::nullopt;
    co_return fail(Error::Kind::kMayHaveArrived, stream_broken().message);
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override {
    if (phase_ != Phase::kEnded) return std::nullopt;
    return unsent_.size();
  }

 private:
  enum class Phase : std::uint8_t { kOpen, kEnded, kBroken };

  // Every byte from upstream goes through here.
  std::string pass(std::string bytes) {
    if (bytes.empty()) return bytes;
    if (rewriter_) bytes = rewriter_->put(std::move(bytes));
    if (framer_) bytes = framer_->put(std::move(bytes));
    exchange_->record.read_usage(bytes);
    if (!framer_) return bytes;
    const int status = inference::status_of_events(bytes);
    if (status >= 400) exchange_->record.note_error_event(status);
    if (inference::is_engine_error(status)) revise_result(AttemptResult::kInterrupted);
    return bytes;
  }

  // Both return the last bytes.
  std::string end() {
    exchange_->record.end_answer();
    close(Phase::kEnded);
    return framer_ ? framer_->finish() : "";
  }

  std::string break_off(const Error& cause) {
    exchange_->record.break_answer();
    // The limit is the gateway's own, and a slow engine is not sick.
    const bool is_late = cause.kind == Error::Kind::kTimeout;
    revise_result(is_late ? AttemptResult::kInconclusive : AttemptResult::kInterrupted);
    const ApiError error =
        is_late ? upstream_timed_out(peer_name(answer_.worker.get()), upstream_.answer_limit())
                : stream_broken();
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
  std::unique_ptr<Exchange> exchange_;  // null after kOpen
  Answer answer_;
  std::optional<inference::ModelRewriter> rewriter_;
  std::optional<inference::EventFramer> framer_;  // for an event stream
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
    if (answer.has_versioned_name) rewriter.emplace(exchange->target.name(), format);
  }
  // An error event may follow a stream.
  if (is_stream || rewriter) response.headers.remove("content-length");
  response.body = std::make_unique<AnswerBody>(upstream, std::move(answer), is_stream,
                                               std::move(rewriter), std::move(exchange));
  return response;
}

}  // namespace dynamod::gateway
