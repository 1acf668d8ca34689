// Pieces pass one at a time, so a slow client slows its worker and fills no buffer.
#include "gateway/requests/answer_body.h"

#include <optional>
#include <utility>

#include "gateway/requests/errors.h"
#include "protocol/inference/event_framer.h"

namespace dynamod::gateway {

namespace {

class AnswerBody final : public http::Body {
 public:
  AnswerBody(UpstreamClient& upstream, const inference::Route& route, Answer answer,
             std::optional<inference::EventFramer> framer, std::unique_ptr<RequestRecord> record)
      : upstream_(upstream),
        route_(route),
        record_(std::move(record)),
        answer_(std::move(answer)),
        framer_(std::move(framer)) {}

  Async<std::optional<std::string>> next() override {
    std::string bytes = frame(std::exchange(answer_.start, {}));
    while (bytes.empty() && phase_ == Phase::kOpen) {
      Result<std::optional<std::string>> piece =
          co_await upstream_.next(answer_.worker.get(), answer_.rest.get());
      if (piece && *piece) {
        bytes = frame(**std::move(piece));
      } else {
        bytes = close(piece ? Phase::kEnded : Phase::kBroken);
      }
    }
    if (!bytes.empty()) co_return bytes;
    if (phase_ == Phase::kEnded) co_return std::nullopt;
    co_return fail(Error::Kind::kMayHaveArrived, stream_broken().message);
  }

 private:
  enum class Phase : std::uint8_t { kOpen, kEnded, kBroken };

  std::string frame(std::string bytes) {
    if (framer_ && !bytes.empty()) return framer_->put(std::move(bytes));
    return bytes;
  }

  // Returns the last bytes.
  std::string close(Phase phase) {
    phase_ = phase;
    answer_.rest = nullptr;
    answer_.assignments.clear();
    if (phase == Phase::kEnded) {
      record_->end_answer();
      return framer_ ? framer_->finish() : "";
    }
    record_->break_answer();
    return framer_ ? framer_->fail(inference::error_event(route_, stream_broken())) : "";
  }

  UpstreamClient& upstream_;
  const inference::Route& route_;
  std::unique_ptr<RequestRecord> record_;
  Answer answer_;
  std::optional<inference::EventFramer> framer_;  // for an event stream
  Phase phase_ = Phase::kOpen;
};

}  // namespace

http::Response relay(UpstreamClient& upstream, const inference::Route& route, Answer answer,
                     std::unique_ptr<RequestRecord> record) {
  http::Response response = std::exchange(answer.response, {});
  std::optional<inference::EventFramer> framer;
  if (inference::is_event_stream(response.headers)) {
    framer.emplace();
    response.headers.remove("content-length");  // an error event may follow
  }
  response.body = std::make_unique<AnswerBody>(upstream, route, std::move(answer),
                                               std::move(framer), std::move(record));
  return response;
}

}  // namespace dynamod::gateway
