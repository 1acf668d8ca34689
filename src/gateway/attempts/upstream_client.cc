#include "gateway/attempts/upstream_client.h"

#include <utility>

#include "base/with_timeout.h"
#include "gateway/workers/followers.h"
#include "protocol/inference/event_framer.h"
#include "protocol/inference/stream_events.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kSweepInterval = std::chrono::milliseconds(500);
// Allows for one lost SYN.
constexpr Duration kUpstreamConnectLimit = std::chrono::seconds(2);

Error normalized(Error error) {
  if (error.kind == Error::Kind::kConnectTimeout) {
    error.kind = Error::Kind::kUnavailable;
  } else if (error.kind != Error::Kind::kTimeout && error.kind != Error::Kind::kUnavailable) {
    error.kind = Error::Kind::kMayHaveArrived;
  }
  return error;
}

// Drops the comments at the start of a stream, unless the observer cannot stand in for them.
bool has_begun_stream(std::string& start, CallObserver* observer) {
  if (start.empty() || observer == nullptr) return !start.empty();
  const std::string_view rest = inference::without_comments(start);
  const bool has_event = !rest.empty() && !rest.starts_with(':');
  if (has_event || !observer->on_comment()) return true;
  start.erase(0, start.size() - rest.size());
  return false;
}

// Reads a staged answer up to its real body, and makes it the real answer.
Async<> read_stages(Answer* answer, CallObserver* observer) {
  while (answer->rest) {
    CO_TRY(const std::optional<std::string> piece, co_await answer->rest->next());
    if (!piece) break;
    answer->start += *piece;
    CO_TRY(placement::StagedParts parts, placement::take_staged_parts(answer->start));
    if (parts.stage && observer != nullptr) observer->on_stage(*parts.stage);
    if (!parts.real_head) continue;
    answer->response = *std::move(parts.real_head);
    co_return Result<>();
  }
  co_return fail(Error::Kind::kMayHaveArrived, "the agent's staged answer ended before its head");
}

// Converts an error that came after the response head, when the peer certainly has the request.
std::unexpected<Error> broken_answer(Error error) {
  if (error.kind != Error::Kind::kTimeout) error.kind = Error::Kind::kMayHaveArrived;
  return std::unexpected(std::move(error));
}

}  // namespace

// Keeps a call in the sweep's list while it exists.
class UpstreamClient::Watch {
 public:
  Watch(UpstreamClient& client, Waiting waiting)
      : client_(client), entry_(client.waiting_.insert(client.waiting_.end(), std::move(waiting))) {
    client_.arm_sweep();
  }

  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  ~Watch() { client_.waiting_.erase(entry_); }

  [[nodiscard]] const std::shared_ptr<Interruption>& interruption() const {
    return entry_->interruption;
  }

  void note_bytes() const { entry_->has_heard = true; }

 private:
  UpstreamClient& client_;
  std::list<Waiting>::iterator entry_;
};

UpstreamClient::~UpstreamClient() {
  if (sweep_timer_) clock_.cancel(*sweep_timer_);
}

template <class T>
Async<T> UpstreamClient::watched(const Watch* watch, Async<T> operation) {
  if (shared_.is_cutting) watch->interruption()->interrupt();
  std::optional<Result<T>> result =
      co_await interruptible(watch->interruption(), std::move(operation));
  if (result) co_return *std::move(result);
  if (shared_.is_cutting) co_return fail(Error::Kind::kCancelled, "the gateway is stopping");
  co_return fail(Error::Kind::kMayHaveArrived, "the worker stopped responding");
}

Async<Answer> UpstreamClient::call_worker(WorkerPtr worker, http::Request request,
                                          CallObserver* observer) {
  shared_.agent_token.add_to(request.headers);
  const Watch watch(*this, {worker.get(), Duration::zero()});
  Result<Answer> answer =
      co_await watched(&watch, exchange(worker->pod.address, std::move(request), observer));
  if (!answer) co_return answer;
  CO_CHECK(check_admitted(answer->response));
  answer->worker = std::move(worker);
  co_return answer;
}

Async<Answer> UpstreamClient::call(Url peer, http::Request request, CallObserver* observer) {
  const Watch watch(*this, {nullptr, Duration::zero()});
  co_return co_await watched(&watch, exchange(std::move(peer), std::move(request), observer));
}

// Reads beyond the head, up to a stream's first event or the buffer's limit. An engine can fail
// after it has sent status 200, and until the client has seen output, that can be retried.
Async<Answer> UpstreamClient::exchange(Url peer, http::Request request, CallObserver* observer) {
  const http::SendOptions options{.connect_limit = kUpstreamConnectLimit,
                                  .head_limit = answer_limit(),
                                  .response_bytes_max = SIZE_MAX,
                                  .observer = observer};
  Result<http::Response> head =
      co_await transport_.send(std::move(peer), std::move(request), options);
  if (!head) co_return std::unexpected(normalized(std::move(head).error()));

  Answer answer{*std::move(head)};
  answer.rest = std::move(answer.response.body);
  if (placement::is_staged_answer(answer.response)) {
    Result<> read =
        co_await with_timeout(clock_, answer_limit(), "answer", read_stages(&answer, observer));
    if (!read) co_return broken_answer(std::move(read).error());
  }
  const bool is_stream = inference::is_event_stream(answer.response.headers);
  while (answer.rest && answer.start.size() < kBufferedAnswerBytesMax) {
    if (is_stream && has_begun_stream(answer.start, observer)) break;
    Result<std::optional<std::string>> piece = co_await answer.rest->next();
    if (!piece) co_return broken_answer(std::move(piece).error());
    if (!*piece) {
      answer.rest = nullptr;
    } else if (answer.start.empty()) {
      answer.start = **std::move(piece);
    } else {
      answer.start += **piece;
    }
    if (!is_stream && answer.rest && answer.rest->size() == 0) answer.rest = nullptr;
  }
  co_return answer;
}

Async<bool> UpstreamClient::pour(const Worker* worker, http::Body* body, http::Taker take) {
  // An agent that shuts down ends its holdings before its answers, so these may go on.
  const Watch watch(*this, {worker, kAgentSilenceLimit});
  http::Taker hear = [&watch, &take](std::string_view bytes) {
    watch.note_bytes();
    return take(bytes);
  };
  co_return co_await watched(&watch, http::pour(body, std::move(hear)));
}

Async<> UpstreamClient::until_cut(Async<> waiting) {
  const Watch watch(*this, {nullptr, Duration::zero()});
  co_return co_await watched(&watch, std::move(waiting));
}

// This iterates over a copy, because an interrupted call may resume at once and change the list.
void UpstreamClient::cut() {
  for (const Waiting& waiting : std::list(waiting_)) waiting.interruption->interrupt();
}

void UpstreamClient::arm_sweep() {
  if (!sweep_timer_) sweep_timer_ = clock_.at(clock_.now() + kSweepInterval, [this] { sweep(); });
}

void UpstreamClient::sweep() {
  sweep_timer_.reset();
  if (waiting_.empty()) return;
  arm_sweep();
  const SteadyTime now = clock_.now();
  // An interrupted call may resume at once and change the list.
  std::vector<std::shared_ptr<Interruption>> lost;
  const bool has_listened = shared_.stalls.has_listened(now);
  for (Waiting& waiting : waiting_) {
    if (std::exchange(waiting.has_heard, false)) waiting.heard_at = now;
    if (has_listened && waiting.worker != nullptr && now >= waiting.heard_at + waiting.patience &&
        now >= waiting.worker->lost_at.load()) {
      lost.push_back(waiting.interruption);
    }
  }
  for (const auto& interruption : lost) interruption->interrupt();
}

}  // namespace dynamod::gateway
