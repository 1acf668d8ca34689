// A worker is lost when its agent's holdings stream has been silent; see Worker::lost_at.
#include "gateway/attempts/upstream_client.h"

#include <utility>

#include "gateway/workers/followers.h"
#include "protocol/inference/event_framer.h"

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

 private:
  UpstreamClient& client_;
  std::list<Waiting>::iterator entry_;
};

UpstreamClient::~UpstreamClient() {
  if (sweep_timer_) clock_.cancel(*sweep_timer_);
}

// `worker` outlives the call.
template <class T>
Async<T> UpstreamClient::unless_lost(const Worker* worker, Duration patience, Async<T> operation) {
  const Watch watch(*this, {worker, clock_.now() + patience, std::make_shared<Interruption>()});
  std::optional<Result<T>> result =
      co_await interruptible(watch.interruption(), std::move(operation));
  if (!result) co_return fail(Error::Kind::kMayHaveArrived, "the worker stopped responding");
  co_return *std::move(result);
}

Async<Answer> UpstreamClient::call_worker(WorkerPtr worker, http::Request request) {
  token_.add_to(request.headers);
  Async<Answer> operation = call(worker->pod.address, std::move(request));
  Result<Answer> answer =
      co_await unless_lost(worker.get(), Duration::zero(), std::move(operation));
  if (!answer) co_return answer;
  CO_CHECK(check_admitted(answer->response));
  answer->worker = std::move(worker);
  co_return answer;
}

Async<Answer> UpstreamClient::call(Url peer, http::Request request) {
  const http::SendOptions options{.connect_limit = kUpstreamConnectLimit,
                                  .head_limit = answer_limit_,
                                  .response_bytes_max = SIZE_MAX};
  Result<http::Response> head =
      co_await transport_.send(std::move(peer), std::move(request), options);
  if (!head) co_return std::unexpected(normalized(std::move(head).error()));

  Answer answer{*std::move(head)};
  answer.rest = std::move(answer.response.body);
  const std::size_t enough =
      inference::is_event_stream(answer.response.headers) ? 1 : kBufferedAnswerBytesMax;
  while (answer.rest && answer.start.size() < enough) {
    Result<std::optional<std::string>> piece = co_await answer.rest->next();
    if (!piece) {
      const bool is_silent = piece.error().kind == Error::Kind::kTimeout;
      co_return fail(is_silent ? Error::Kind::kTimeout : Error::Kind::kMayHaveArrived,
                     std::move(piece).error().message);
    }
    if (!*piece) {
      answer.rest = nullptr;
    } else if (answer.start.empty()) {
      answer.start = **std::move(piece);
    } else {
      answer.start += **piece;
    }
  }
  co_return answer;
}

Async<std::optional<std::string>> UpstreamClient::next(const Worker* worker, http::Body* body) {
  if (worker == nullptr) return body->next();
  // An agent that shuts down ends its holdings before its answers, so these may go on.
  return unless_lost(worker, kAgentSilenceLimit, body->next());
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
  for (const Waiting& waiting : waiting_) {
    if (now >= waiting.patient_until && now >= waiting.worker->lost_at.load()) {
      lost.push_back(waiting.interruption);
    }
  }
  for (const auto& interruption : lost) interruption->interrupt();
}

}  // namespace dynamod::gateway
