#include "agent/group/group_leader.h"

#include <array>
#include <cstddef>
#include <functional>
#include <utility>

#include <fmt/format.h>
#include <openssl/rand.h>

#include "adapter/sources/server_text.h"
#include "agent/group/group_cache.h"
#include "agent/group/members.h"
#include "base/text/hash.h"
#include "base/wait_for.h"
#include "base/with_timeout.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::agent {

namespace {

constexpr Duration kFollowerRetryPause = std::chrono::milliseconds(250);
// A sync of everything reads all holds, so many unloads share one.
constexpr Duration kGroupSyncPauseMin = std::chrono::seconds(1);
constexpr std::size_t kFollowerAnswerBytesMax = std::size_t{16} << 10;
constexpr std::size_t kFollowerTextMax = 400;  // it goes into a model's status

std::string new_group_ticket() {
  std::array<unsigned char, 32> bytes{};
  DYN_ASSERT(RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) == 1);
  return to_hex(std::string(bytes.begin(), bytes.end()));
}

// Also runs when the sync is cancelled.
struct TicketExpiry {
  std::function<void()> expire;

  ~TicketExpiry() { expire(); }
};

}  // namespace

struct GroupLeader::Round {
  SyncPlan plan;
  std::size_t running = 0;
  std::multimap<std::string, std::string> failures;  // The key is the follower's name.
  Broadcast ended;
};

GroupLeader::GroupLeader(Services services, std::string name, std::vector<Url> followers)
    : services_(std::move(services)),
      empty_plan_{services_.store.cache().root(), std::move(name)},
      followers_(std::move(followers)),
      tasks_(services_.executor) {}

void GroupLeader::start(http::Handler& next) {
  next_ = &next;
  // Twice the copies, because a follower may ask for a file before its last one is closed here.
  files_ = std::make_unique<adapter::FileServer>(
      adapter::FileServer::Services{services_.store.cache(), services_.offload, services_.metrics,
                                    next},
      std::bind_front(&GroupLeader::offer, this), 2 * kFollowerCopiesMax * followers_.size());
  replicated_ = services_.store.cache().holds().value_or(std::set<std::string>());
  for (const Url& follower : followers_) tasks_.spawn("sync a follower", keep_in_step(follower));
}

Task<> GroupLeader::stop() {
  return tasks_.stop();
}

Task<Replication> GroupLeader::replicate(std::string digest, std::string link) {
  const auto round = std::make_shared<Round>();
  round->plan = empty_plan_;
  round->plan.needed.insert(digest);
  if (!link.empty()) round->plan.links.insert(std::move(link));
  round->running = followers_.size();
  for (const Url& follower : followers_) tasks_.spawn("replicate", replicate_to(follower, round));
  while (round->running > 0) co_await round->ended.wait();
  if (round->failures.empty()) {
    replicated_.insert(std::move(digest));
    co_return Replication();
  }
  const auto& [name, cause] = *round->failures.begin();
  const std::size_t others = round->failures.size() - 1;
  const std::string more = others == 0 ? "" : fmt::format(" and {} more", others);
  co_return std::unexpected(
      FollowerFailure{fmt::format("follower {}{} could not get the files", name, more), cause});
}

Async<> GroupLeader::replicate_to(Url follower, std::shared_ptr<Round> round) {
  const Grant load{Scope::kOneLoad, round->plan};
  Result<> result = co_await await_answer(follower);
  if (result) result = co_await sync(follower, load);
  if (!result && result.error().kind == Error::Kind::kTooLarge) {
    // It may still hold what this cache has just released to make room.
    const Grant release{Scope::kRelease, empty_plan_};
    (void)co_await sync(follower, release);
    result = co_await sync(follower, load);
  }
  if (!result) round->failures.emplace(member_name(follower), result.error().message);
  if (--round->running == 0) round->ended.notify_all();
  co_return Result<>();
}

std::shared_ptr<const std::string> GroupLeader::reserve_link(std::string link) {
  std::erase_if(reserved_links_, [](const auto& reserved) { return reserved.expired(); });
  auto reserved = std::make_shared<const std::string>(std::move(link));
  reserved_links_.push_back(reserved);
  return reserved;
}

void GroupLeader::sync_soon() {
  ++requested_syncs_;
  sync_requested_.notify_all();
}

Async<> GroupLeader::keep_in_step(Url follower) {
  const std::string name = member_name(follower);
  GaugeMetric synced = services_.metrics.gauge(
      "dynamod_agent_follower_synced", "1 if the last periodic sync of a follower succeeded.",
      {{"follower", name}});
  const Grant everything{Scope::kEverything, empty_plan_};
  for (bool was_synced = true;;) {
    const auto is_requested = [this, seen = requested_syncs_] { return requested_syncs_ != seen; };
    Result<> result = co_await await_answer(follower);
    if (result) result = co_await sync(follower, everything);
    synced.set(result ? 1 : 0);
    if (result && !was_synced) services_.log.info("Synced a follower", {{"follower", name}});
    if (!result && was_synced) {
      services_.log.warning("Could not sync a follower",
                            {{"follower", name}, {"error", result.error().message}});
    }
    was_synced = result.has_value();
    co_await services_.clock.sleep_for(kGroupSyncPauseMin);
    (void)co_await wait_for(services_.clock, sync_requested_, kGroupSyncPeriod - kGroupSyncPauseMin,
                            is_requested);
  }
}

// A sync may take minutes, so it cannot tell a hung follower from a busy one.
Async<> GroupLeader::await_answer(Url follower) {
  Clock& clock = services_.clock;
  const SteadyTime end = clock.now() + kFollowerAnswerLimit;
  for (;;) {
    auto calling = call(follower, {.target = "/live"});
    const Result<> answered =
        co_await with_timeout(clock, kFollowerAnswerLimit, follower.origin(), std::move(calling));
    if (answered) co_return answered;
    if (clock.now() >= end) {
      co_return fail(Error::Kind::kUnavailable,
                     fmt::format("its agent does not answer ({}); check that pod and the network",
                                 answered.error().message));
    }
    co_await clock.sleep_for(kFollowerRetryPause);
  }
}

Async<> GroupLeader::sync(Url follower, Grant grant) {
  const std::string ticket = new_group_ticket();
  const auto entry =
      grants_.emplace(sha256(ticket), std::make_shared<Grant>(std::move(grant))).first;
  const TicketExpiry expiry{[this, entry] { grants_.erase(entry); }};
  http::Request request{.method = "POST", .target = std::string(kGroupSyncPath)};
  request.headers.set(placement::kTokenHeader, ticket);
  const auto interruption = std::make_shared<Interruption>();
  tasks_.spawn("watch a sync", interrupt_if_lost(follower, interruption));
  auto calling = call(std::move(follower), std::move(request));
  auto limited = with_timeout(services_.clock, kGroupSyncLimit, "its copy", std::move(calling));
  auto result = co_await interruptible<void>(interruption, std::move(limited));
  co_return std::move(result).value_or(fail(
      Error::Kind::kUnavailable, "its agent stopped answering; check that pod and the network"));
}

// A connection to a lost node stays open.
Async<> GroupLeader::interrupt_if_lost(Url follower, std::weak_ptr<Interruption> sync) {
  for (Result<> answered; answered;) {
    co_await services_.clock.sleep_for(kFollowerAnswerLimit);
    if (sync.expired()) break;
    answered = co_await await_answer(follower);
  }
  if (const auto interruption = sync.lock()) interruption->interrupt();
  co_return Result<>();
}

Async<> GroupLeader::call(Url follower, http::Request request) {
  const http::SendOptions options{.response_bytes_max = kFollowerAnswerBytesMax};
  CO_TRY(http::Response response,
         co_await services_.transport.send(std::move(follower), std::move(request), options));
  CO_TRY(const std::string text,
         co_await http::read_all(std::move(response.body), kFollowerAnswerBytesMax));
  if (response.status == 200) co_return Result<>();
  const bool is_full = response.status == kFollowerFullStatus;
  if (!is_full && response.status != 503) {
    co_return fail(Error::Kind::kUnavailable,
                   fmt::format("it answers with HTTP {}; its agent needs --group-rank and the "
                               "leader's image",
                               response.status));
  }
  co_return fail(is_full ? Error::Kind::kTooLarge : Error::Kind::kUnavailable,
                 adapter::server_text(text, kFollowerTextMax));
}

Async<http::Response> GroupLeader::handle(http::Request request) {
  const bool wants_plan = request.path() == kGroupPlanPath;
  if (request.method != "GET" || (!wants_plan && !adapter::is_files_path(request.path())))
    return next_->handle(std::move(request));
  const auto grant = grants_.find(sha256(request.headers.get(placement::kTokenHeader)));
  if (grant == grants_.end()) return next_->handle(std::move(request));
  return wants_plan ? serve_plan(grant->second) : files_->handle(std::move(request));
}

Async<http::Response> GroupLeader::serve_plan(std::shared_ptr<Grant> grant) {
  if (grant->scope != Scope::kOneLoad) {
    SyncPlan plan = empty_plan_;
    // Before the disk is read: a load that ends in between is then in one of the two.
    for (const auto& reserved : reserved_links_) {
      if (const auto link = reserved.lock()) plan.links.insert(*link);
    }
    const std::set<std::string> replicated =
        grant->scope == Scope::kEverything ? replicated_ : std::set<std::string>();
    auto read = [this, &plan] {
      const adapter::Cache& cache = services_.store.cache();
      plan.links.merge(engine::SglangLinks(sglang_paths_in(cache, services_.folders)).entries());
      if (const auto digests = cache.digests())
        plan.cached.emplace(digests->begin(), digests->end());
      return cache.holds();
    };
    CO_TRY(std::set<std::string> held, co_await offload(services_.offload, std::move(read)));
    for (const std::string& digest : replicated) {
      if (held.contains(digest)) {
        plan.needed.insert(digest);
      } else {
        replicated_.erase(digest);
      }
    }
    plan.held = std::move(held);
    grant->plan = std::move(plan);
  }
  co_return http::json_response(200, encode_sync_plan(grant->plan));
}

// A follower's query has its ticket in place of a model's UID.
Async<adapter::FileOffer> GroupLeader::offer(adapter::FileQuery query) {
  const auto grant = grants_.find(sha256(query.uid));
  if (grant == grants_.end() || !grant->second->plan.needed.contains(query.like.digest))
    co_return fail(Error::Kind::kNotFound, "the ticket does not cover this content");
  auto find = [this, like = std::move(query.like)] {
    return offer_to_follower(services_.store.cache(), like);
  };
  co_return co_await offload(services_.offload, std::move(find));
}

}  // namespace dynamod::agent
