// Plans change the cache one at a time; their copies run concurrently.
#include "agent/group/group_follower.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "agent/carrier/carrier.h"
#include "agent/group/group_cache.h"
#include "base/count_guard.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"
#include "protocol/placement/agent_token.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/drain_request.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::agent {

namespace {

constexpr Duration kLeaderAnswerLimit = std::chrono::seconds(10);
// The pod's grace period ends the wait earlier.
constexpr Duration kLeaderDrainLimit = std::chrono::hours(24);

// The pods of a StatefulSet all have the leader's probes.
constexpr auto kFollowerProbePaths =
    std::to_array<std::string_view>({worker::kHealthPath, "/live", placement::kEngineLivePath,
                                     placement::kEngineReadyPath, kEngineHealthPath});

// Counts an operation, and wakes those that wait when it ends.
struct FollowerTurn {
  CountGuard<std::size_t> counted;
  Broadcast& ended;

  ~FollowerTurn() { ended.notify_all(); }
};

}  // namespace

GroupFollower::GroupFollower(Services services, Url leader, std::string cache_root)
    : services_(std::move(services)),
      leader_(std::move(leader)),
      cache_root_(std::move(cache_root)) {}

Async<http::Response> GroupFollower::handle(http::Request request) {
  const std::string path(request.path());
  if (request.method == "POST" && path == kGroupSyncPath) {
    const Result<> synced = co_await sync(request.headers.get(placement::kTokenHeader));
    if (synced) co_return http::text_response(200, "");
    const bool is_full = synced.error().kind == Error::Kind::kTooLarge;
    co_return http::text_response(is_full ? kFollowerFullStatus : 503, synced.error().message);
  }
  if (request.method == "GET") {
    if (path == placement::kDrainPath) co_await await_leader_drain(std::string(request.query()));
    // The leader has the group's metrics.
    if (path == placement::kDrainPath || path == "/metrics" ||
        path == placement::kEngineMetricsPath ||
        std::ranges::count(kFollowerProbePaths, path) > 0) {
      co_return http::text_response(200, "");
    }
  }
  co_return http::text_response(404, "this agent is a follower; call " + leader_.origin());
}

Async<> GroupFollower::sync(std::string ticket) {
  if (!adapter::is_digest(ticket)) co_return fail(Error::Kind::kForbidden, "a sync needs a ticket");
  const std::uint64_t asked_at = applied_;
  Result<SyncPlan> plan =
      co_await with_timeout(services_.clock, kLeaderAnswerLimit, "its plan", read_plan(ticket));
  if (!plan) co_return std::unexpected(std::move(plan).error().within("its call to the leader"));
  if (plan->cache_root != cache_root_) {
    co_return fail(Error::Kind::kInvalid,
                   fmt::format("its cache is at {}, and the leader's at {}; use one path for both",
                               cache_root_, plan->cache_root));
  }
  CO_TRY(const auto missing, co_await apply(*std::move(plan), asked_at));
  Result<> result;
  for (const std::string& digest : missing) {
    Result<> copied = co_await copy(digest, ticket);
    if (result) result = std::move(copied);
  }
  co_return result;
}

Async<SyncPlan> GroupFollower::read_plan(std::string ticket) {
  http::Request request{.target = std::string(kGroupPlanPath)};
  request.headers.set(placement::kTokenHeader, std::move(ticket));
  const http::SendOptions options{.response_bytes_max = kSyncPlanBytesMax};
  CO_TRY(http::Response response,
         co_await services_.transport.send(leader_, std::move(request), options));
  if (response.status != 200) {
    co_return fail(Error::Kind::kForbidden,
                   fmt::format("{} answers with HTTP {}; check --group-leader", leader_.origin(),
                               response.status));
  }
  CO_TRY(const std::string text,
         co_await http::read_all(std::move(response.body), kSyncPlanBytesMax));
  co_return parse_sync_plan(text);
}

Async<std::vector<std::string>> GroupFollower::apply(SyncPlan plan, std::uint64_t asked_at) {
  const AsyncMutex::Lock lock = co_await applying_.lock();
  ++applied_;
  if (asked_at < pruned_at_) plan.held.reset();  // needed_at_ no longer reaches back that far
  std::set<std::string> spared;
  if (plan.held) {
    pruned_at_ = asked_at;
    std::erase_if(needed_at_, [asked_at](const auto& entry) { return entry.second <= asked_at; });
    for (const auto& [name, at] : needed_at_) spared.insert(name);
  }
  for (const std::string& digest : plan.needed) needed_at_[digest] = applied_;
  for (const std::string& link : plan.links) needed_at_[link] = applied_;
  auto change = [this, plan = std::move(plan),
                 spared = std::move(spared)] -> Result<std::vector<std::string>> {
    if (!is_open_) CHECK_OK(services_.store.open());
    auto missing = apply_sync_plan(services_.store.cache(), services_.folders, plan, spared);
    if (missing && plan.held && plan.cached)
      (void)erase_stale_copies(services_.store.cache(), leader_.origin(), *plan.cached);
    is_open_ = missing.has_value();  // its directories may be gone
    return missing;
  };
  co_return co_await offload(services_.offload, std::move(change));
}

Async<> GroupFollower::copy(std::string digest, std::string ticket) {
  while (copying_ >= kFollowerCopiesMax) co_await turn_ended_.wait();
  const FollowerTurn turn{CountGuard(copying_), turn_ended_};
  const std::string uri = fmt::format("{}/{}", leader_.origin(), digest);
  const adapter::FileQuery query{
      ticket, uri, {.source = sha256_hex(uri), .digest = digest, .had_secret = true}};
  auto source = std::make_shared<adapter::PeerSource>(services_.clock, services_.transport, leader_,
                                                      ticket, query);
  Result<adapter::Fetched> copied = co_await services_.store.copy(uri, std::move(source));
  if (!copied) {
    services_.log.warning("Could not copy an adapter from the leader",
                          {{"digest", digest}, {"error", copied.error().message}});
    co_return std::unexpected(std::move(copied).error().within("its copy from the leader"));
  }
  services_.log.info("Copied an adapter from the leader", {{"digest", digest}});
  co_return Result<>();
}

// The leader's requests need every rank. The wait is in steps, because a connection to a lost node
// stays open.
Task<> GroupFollower::await_leader_drain(std::string query) {
  const bool asks_engine = placement::parse_drain_query(query).asks_engine;
  const std::string drain =
      placement::drain_target({.starts_drain = false, .asks_engine = asks_engine});
  const auto get = [this](std::string target) {
    return with_timeout(services_.clock, kLeaderAnswerLimit, "the leader",
                        services_.transport.send(leader_, {.target = std::move(target)}, {}));
  };
  for (const SteadyTime end = services_.clock.now() + kLeaderDrainLimit;
       services_.clock.now() < end;) {
    const auto live = co_await get("/live");
    if (!live) break;
    const auto drained = co_await get(drain);
    if (drained || !drained.error().is_timeout()) break;
  }
}

}  // namespace dynamod::agent
