// The head and the first piece are awaited together, so a request needs only one interruptible
// wait.
#include "agent/progress/watched_transport.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "http/server/pour.h"
#include "protocol/inference/routes.h"
#include "protocol/inference/stream_events.h"

namespace dynamod::agent {

// One POST from its start to the end of its answer, whose body it becomes.
class WatchedTransport::Exchange final : public http::PouringBody {
 public:
  Exchange(WatchedTransport& owner, const inference::Route* route)
      : owner_(owner),
        entry_(owner.unanswered_.insert(owner.unanswered_.end(), std::make_shared<Interruption>())),
        shows_progress_(route != nullptr && inference::runs_model(route->operation)),
        may_be_queued_(shows_progress_ && route->operation == inference::Operation::kResponses) {
    ++owner_.running_;
  }

  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  ~Exchange() override {
    --owner_.running_;
    if (is_waiting_) owner_.activity_.has_abandoned = true;
    if (entry_ != owner_.unanswered_.end()) owner_.unanswered_.erase(entry_);
  }

  // Valid until begin() has succeeded.
  [[nodiscard]] std::shared_ptr<Interruption> interruption() const { return *entry_; }

  // From now on it keeps probes out, except while the client is the one that does not read.
  Task<> exclude_probes() {
    pass_ = co_await owner_.gate_.enter(ProbeGate::Side::kClient);
    is_unbatchable_ = true;
  }

  // Returns the response without its body.
  Async<http::Response> begin(Async<http::Response> sending) {
    CO_TRY(http::Response response, co_await std::move(sending));
    upstream_ = std::move(response.body);
    if (upstream_) {
      CO_TRY(first_, co_await upstream_->next());
    }
    // A background response is acknowledged before the model has seen it.
    const bool is_queued = may_be_queued_ && first_ && first_->contains(R"("status":"queued")");
    if (response.status != 200 || is_queued) shows_progress_ = false;
    is_waiting_ = false;
    pass_.reset();
    if (!first_) upstream_.reset();
    owner_.unanswered_.erase(std::exchange(entry_, owner_.unanswered_.end()));
    if (first_) note(*first_);
    co_return response;
  }

  Async<bool> pour(http::Taker take) override {
    if (const std::optional<std::string> first = std::exchange(first_, std::nullopt)) {
      CO_TRY(const http::Flow flow, take(*first));
      if (flow == http::Flow::kPause) co_return false;
    }
    if (!upstream_) co_return true;
    is_waiting_ = true;
    if (is_unbatchable_) pass_ = owner_.gate_.enter_now(ProbeGate::Side::kClient);
    http::Taker watch = [this, &take](std::string_view piece) {
      note(piece);
      return take(piece);
    };
    CO_TRY(const bool has_ended, co_await http::pour(upstream_.get(), std::move(watch)));
    is_waiting_ = false;
    pass_.reset();
    if (has_ended) upstream_.reset();
    co_return has_ended;
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override {
    if (!upstream_) return 0;
    const std::optional<std::uint64_t> rest = upstream_->size();
    return rest && first_ ? *rest + first_->size() : rest;
  }

 private:
  void note(std::string_view piece) {
    Activity& activity = owner_.activity_;
    const bool is_known = activity.has_output && !activity.has_abandoned;
    if (is_known || !shows_progress_ || !inference::is_model_output(piece)) return;
    if (!std::exchange(activity, {.has_output = true}).has_output) owner_.on_output_();
  }

  WatchedTransport& owner_;
  std::list<std::shared_ptr<Interruption>>::iterator entry_;
  bool shows_progress_;
  bool may_be_queued_;
  bool is_unbatchable_ = false;
  ProbeGate::Pass pass_;
  bool is_waiting_ = true;                // The exchange is waiting for the engine.
  std::unique_ptr<http::Body> upstream_;  // null after its end
  std::optional<std::string> first_;
};

Async<http::Response> WatchedTransport::send(Url peer, http::Request request,
                                             http::SendOptions options) {
  if (request.method == "GET") {
    return next_.send(std::move(peer), std::move(request), std::move(options));
  }
  auto exchange = std::make_unique<Exchange>(*this, inference::find_route(request.path()));
  auto sending =
      request.headers.find(kUnbatchableHeader)
          ? send_alone(exchange.get(), std::move(peer), std::move(request), std::move(options))
          : next_.send(std::move(peer), std::move(request), std::move(options));
  return watch(std::move(exchange), std::move(sending));
}

Async<http::Response> WatchedTransport::send_alone(Exchange* exchange, Url peer,
                                                   http::Request request,
                                                   http::SendOptions options) {
  request.headers.remove(kUnbatchableHeader);
  co_await exchange->exclude_probes();
  co_return co_await next_.send(std::move(peer), std::move(request), std::move(options));
}

Async<http::Response> WatchedTransport::watch(std::unique_ptr<Exchange> exchange,
                                              Async<http::Response> sending) {
  std::optional<Result<http::Response>> answer = co_await interruptible<http::Response>(
      exchange->interruption(), exchange->begin(std::move(sending)));
  if (!answer) co_return fail(Error::Kind::kTimeout, "it has stalled");
  if (*answer) (*answer)->body = std::move(exchange);
  co_return *std::move(answer);
}

void WatchedTransport::end_unanswered() {
  // A copy, because an interrupted request may leave the list at once.
  for (const auto& request : std::list(unanswered_)) request->interrupt();
}

}  // namespace dynamod::agent
