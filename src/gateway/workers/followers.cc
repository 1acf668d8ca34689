#include "gateway/workers/followers.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/with_timeout.h"
#include "kube/wire/item_splitter.h"
#include "protocol/placement/drain_request.h"

namespace dynamod::gateway {

namespace {

constexpr Duration kReconnectPauseMin = std::chrono::milliseconds(20);
// A worker that has started is used within this time.
constexpr Duration kReconnectPauseMax = std::chrono::seconds(1);
constexpr Duration kNoAgentPause = std::chrono::seconds(30);
constexpr double kReconnectJitter = 0.25;
constexpr Duration kAgentConnectLimit = std::chrono::seconds(2);

bool has_capability(const placement::HoldingsUpdate& snapshot, std::string_view word) {
  return std::ranges::find(snapshot.capabilities, word) != snapshot.capabilities.end();
}

}  // namespace

Followers::Followers(Context context, http::Transport& transport, Router& router,
                     const AgentToken& token, Upstream upstream)
    : context_(std::move(context)),
      transport_(transport),
      router_(router),
      token_(token),
      upstream_(upstream),
      reconnects_(context_.metrics.counter("dynamod_gateway_holdings_breaks_total",
                                           "Holdings streams that ended or fell silent.")),
      tasks_(context_.executor) {}

void Followers::set(const std::string& name, std::optional<WorkerPod> pod) {
  const bool is_terminating = pod && std::exchange(pod->is_terminating, false);
  auto known = followers_.find(name);
  if (known != followers_.end() && known->second->worker->pod != pod) {
    const FollowerPtr removed = std::move(known->second);
    followers_.erase(known);
    known = followers_.end();
    router_.remove_worker(*removed->worker);
    removed->removal->interrupt();
  }
  if (!pod) return;
  if (known == followers_.end()) {
    std::shared_ptr<Worker> worker = router_.add_worker(*std::move(pod));
    if (!worker) return;
    known = followers_.emplace(name, std::make_shared<Follower>(Follower{std::move(worker)})).first;
    tasks_.spawn("follow " + name, run(known->second));
  }
  if (!is_terminating) return;
  Worker& worker = *known->second->worker;
  if (!worker.is_terminating.exchange(true))
    tasks_.spawn("tell " + name, tell_of_termination(worker.pod.address));
  router_.set_terminating(worker);
}

// Agents of every release allow this request. The operator repeats the news if it gets lost.
Async<> Followers::tell_of_termination(Url agent) {
  http::Request request{.target = std::string(placement::kHoldingsPath)};
  request.headers.set(placement::kTerminatingHeader, "true");
  token_.add_to(request.headers);
  const http::SendOptions options{.connect_limit = kAgentConnectLimit,
                                  .head_limit = kAgentSilenceLimit};
  (void)co_await transport_.send(agent, std::move(request), options);
  co_return Result<>();
}

std::size_t Followers::untried() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      followers_, [](const auto& entry) { return entry.second->contact == Contact::kUntried; }));
}

Async<> Followers::run(FollowerPtr follower) {
  co_await interruptible(follower->removal, reconnect_forever(follower));
  co_return Result<>();
}

Async<> Followers::reconnect_forever(FollowerPtr follower) {
  Duration pause = kReconnectPauseMin;
  for (;;) {
    const SteadyTime started = context_.clock.now();
    const Result<> ended = co_await follow(follower);
    if (ended) continue;  // the worker stays in use until the next stream's snapshot
    router_.disconnect(*follower->worker);
    note_failure(*follower, ended.error());
    if (context_.clock.now() - started >= kReconnectPauseMax) pause = kReconnectPauseMin;
    const Duration wait = follower->contact == Contact::kNoAgent ? kNoAgentPause : pause;
    co_await context_.clock.sleep_for(context_.rng.jitter(wait, kReconnectJitter));
    pause = std::min(2 * pause, kReconnectPauseMax);
  }
}

// Succeeds when the token has changed, because the agent ends a stream whose token expires. Error
// kNotFound if the server has no such stream, kConflict if it is another pod's, and kUnauthorized
// if the agent refuses the token.
Async<> Followers::follow(FollowerPtr follower) {
  http::Request request{.target = std::string(placement::kHoldingsPath)};
  const std::uint64_t token_generation = token_.generation();
  token_.add_to(request.headers);
  const http::SendOptions options{.connect_limit = kAgentConnectLimit,
                                  .head_limit = kAgentSilenceLimit,
                                  .response_bytes_max = SIZE_MAX};
  CO_TRY(const http::Response response,
         co_await transport_.send(follower->worker->pod.address, std::move(request), options));
  CO_CHECK(check_admitted(response));
  if (response.status != 200 || !response.body) {
    co_return fail(response.status == 404 ? Error::Kind::kNotFound : Error::Kind::kUnavailable,
                   fmt::format("GET {}: status {}", placement::kHoldingsPath, response.status));
  }
  kube::LineSplitter splitter(placement::kUpdateSizeMax);
  SteadyTime silent_at = context_.clock.now() + kAgentSilenceLimit;
  for (;;) {
    const Duration left = std::max(silent_at - context_.clock.now(), Duration::zero());
    CO_TRY(const std::optional<std::string> piece,
           co_await with_timeout(context_.clock, left, "holdings", response.body->next()));
    if (!piece) co_return fail(Error::Kind::kUnavailable, "the agent ended the stream");
    CO_TRY(const std::vector<std::string> lines, splitter.feed(*piece));
    for (const std::string& line : lines) {
      CO_CHECK(apply(*follower, line));
    }
    if (token_.generation() != token_generation) co_return Result<>();
    if (!lines.empty()) silent_at = context_.clock.now() + kAgentSilenceLimit;
  }
}

Result<> Followers::apply(Follower& follower, std::string_view line) {
  TRY(const placement::HoldingsUpdate update, placement::parse_update(line));
  if (update.is_snapshot) {
    // While the view of the pods is stale, another pod may have this one's address. It would load
    // adapters on the wrong base model. The agent's name for the base need not be the pod's.
    if (!follower.agent_base) follower.agent_base = update.base_model;
    if (follower.agent_base != update.base_model) {
      return fail(Error::Kind::kConflict, "the agent's base model has changed");
    }
    follower.worker->judges_progress = has_capability(update, placement::kCanJudgeProgress);
    follower.worker->has_versioned_names = has_capability(update, placement::kCanHoldVersions);
    follower.worker->sheds_load = has_capability(update, placement::kCanShedLoad);
    follower.worker->can_recall = has_capability(update, placement::kCanRecall);
    follower.worker->takes_shares = has_capability(update, placement::kCanShare);
  }
  follower.worker->instance_id = update.instance.id;
  follower.worker->sequences = update.instance.sequences;
  const SteadyTime now = context_.clock.now();
  // A stopping agent is not ready, and still finishes its answers.
  if (update.is_ready || update.is_draining || follower.worker->judges_progress)
    follower.trusted_at = now;
  follower.worker->lost_at =
      std::min(now + kAgentSilenceLimit, follower.trusted_at + kEngineUnreadyLimit);
  CHECK_OK(router_.apply(*follower.worker, update, now));
  if (update.models) warn_of_unmanaged(follower, update.models->unmanaged_adapters);
  if (std::exchange(follower.contact, Contact::kConnected) == Contact::kConnected) return {};
  follower.worker->refuses_token = false;

  const std::string& pod = follower.worker->pod.name;
  const std::string_view needed = needed_capability(upstream_);
  if (has_capability(update, needed)) {
    context_.log.info("Following a worker", {{"pod", pod}});
  } else {
    context_.log.warning(
        "A worker's agent lacks a capability; use --frontend-url only with Dynamo workers",
        {{"pod", pod}, {"capability", std::string(needed)}});
  }
  return {};
}

void Followers::warn_of_unmanaged(Follower& follower, const std::vector<std::string>& adapters) {
  if (std::exchange(follower.unmanaged, adapters) == adapters || adapters.empty()) return;
  context_.log.warning(
      "An engine has adapters of its own, which the gateway does not serve; declare each as a "
      "DynamoModel instead of in --lora-modules or --lora-paths",
      {{"pod", follower.worker->pod.name},
       {"adapters", fmt::to_string(fmt::join(adapters, ", "))}});
}

void Followers::note_failure(Follower& follower, const Error& error) {
  Contact now = Contact::kFailing;
  if (error.kind == Error::Kind::kNotFound) now = Contact::kNoAgent;
  if (error.kind == Error::Kind::kConflict) now = Contact::kOtherBase;
  if (error.kind == Error::Kind::kUnauthorized) now = Contact::kDenied;
  follower.worker->refuses_token = now == Contact::kDenied;
  const Contact before = std::exchange(follower.contact, now);
  if (before == now) return;
  const std::string& pod = follower.worker->pod.name;
  if (before == Contact::kConnected) reconnects_.add();
  if (now == Contact::kDenied) {
    context_.log.warning(
        "A worker's agent refuses this gateway, and gets no requests; check --agent-token-file, "
        "the agent's --gateway-account, and its log",
        {{"pod", pod}, {"cause", error.message}});
  } else if (before == Contact::kConnected) {
    // The stream of a pod that is being deleted is expected to end.
    if (follower.worker->is_terminating) return;
    context_.log.warning("Lost contact with a worker", {{"pod", pod}, {"error", error.message}});
  } else if (now == Contact::kOtherBase) {
    context_.log.warning(
        "The agent at a worker's address has another base model than before, and gets no requests; "
        "check the connection to the API server, or recreate the pod",
        {{"pod", pod}});
  } else if (now == Contact::kFailing) {
    context_.log.info("Waiting for a worker's agent", {{"pod", pod}, {"error", error.message}});
  } else if (upstream_ == Upstream::kAgents) {
    context_.log.warning(
        "A worker has no agent that streams its holdings, and gets no requests; add one with the "
        "annotation dynamod.dev/gateway, or use --frontend-url",
        {{"pod", pod}});
  }
}

}  // namespace dynamod::gateway
