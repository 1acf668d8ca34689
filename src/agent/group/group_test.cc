// A leader's whole agent and two followers, each with a cache of its own, in virtual time.
#include <filesystem>

#include "adapter/cache/private_content.h"
#include "agent/demand/demand_fixture.h"
#include "agent/group/group_cache.h"
#include "agent/group/group_engine.h"
#include "agent/group/group_follower.h"
#include "agent/group/members.h"
#include "base/with_timeout.h"
#include "protocol/placement/agent_token.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class GroupTest : public DemandTest, public http::Transport {
 protected:
  struct Node {
    std::unique_ptr<adapter::Store> store;
    std::unique_ptr<GroupFollower> agent;
    bool is_down = false;
    bool hangs = false;
    bool hangs_at_sync = false;
  };

  GroupTest() {
    options.naming = Naming::kUnchanged;
    start_follower("f1");
    start_follower("f2");
    restart_leader();
  }

  ~GroupTest() override {
    loop.await(whole->stop());
    loop.await(leader_->stop());
    for (const auto& [name, node] : nodes_) loop.await(node.store->stop());
    stop();
  }

  Context context() { return {loop.executor(), loop, loop.rng(), log, metrics}; }

  static Url url_of(const std::string& host) { return *parse_url("http://" + host); }

  void start_follower(const std::string& name, adapter::CacheOptions cache = {},
                      const std::string& mount = "/cache") {
    Node& node = nodes_[name];
    if (node.store) loop.await(node.store->stop());
    if (cache.root.empty()) cache.root = folder.path() + "/" + name;
    cache.agent = name;
    node.store = std::make_unique<adapter::Store>(
        adapter::Store::Services{loop.executor(), loop, loop.rng(), loop}, adapter::Sources(),
        adapter::StoreOptions{.cache = cache});
    node.agent = std::make_unique<GroupFollower>(
        GroupFollower::Services{context(), *node.store, loop, *folders_, *this}, url_of("leader"),
        folder.path() + mount);
  }

  void restart_leader() {
    loop.await(whole->stop());
    whole.reset();
    if (leader_) loop.await(leader_->stop());
    leader_ = std::make_unique<GroupLeader>(
        GroupLeader::Services{context(), *store, loop, *folders_, *this}, "agent",
        std::vector{url_of("f1"), url_of("f2")});
    group_engine_ = std::make_unique<GroupEngine>(engine, *leader_, store->cache());
    storage = make_disk_storage(*store, loop, {}, [this](std::string digest) {
      return leader_->replicate(std::move(digest), "");
    });
    whole = std::make_unique<Agent>(Adapters::Services{context(), faults, *storage, *group_engine_},
                                    options);
    adapters = &whole->adapters();
    leader_->start(whole->handler());
    ASSERT_TRUE(loop.await(whole->start()));
    loop.run_for(100ms);
  }

  Async<http::Response> send(Url peer, http::Request request,
                             http::SendOptions /*options*/) override {
    if (peer.host == "leader") {
      if (is_leader_lost_) co_await loop.sleep_for(1h);
      const Duration delay = request.path() == kGroupPlanPath ? plan_delay_ : Duration();
      ticket_ = request.headers.get(placement::kTokenHeader);
      auto response = co_await leader_->handle(std::move(request));
      if (delay > Duration()) co_await loop.sleep_for(delay);
      co_return response;
    }
    if (nodes_.at(peer.host).is_down) co_return fail(Error::Kind::kUnavailable, "refused");
    nodes_.at(peer.host).hangs |= nodes_.at(peer.host).hangs_at_sync && request.method == "POST";
    if (nodes_.at(peer.host).hangs) co_await loop.sleep_for(1h);
    co_return co_await nodes_.at(peer.host).agent->handle(std::move(request));
  }

  adapter::Cache& cache_of(const std::string& node) { return nodes_.at(node).store->cache(); }

  std::string digest_of(const std::string& name) {
    return store->cache().digest_of(folder_of(name));
  }

  bool all_keep(const std::string& digest) {
    return std::ranges::all_of(nodes_, [&](const auto& node) {
      const adapter::Cache& cache = node.second.store->cache();
      const auto cached = *cache.read(digest);
      return cached && cache.verify(*cached) == "" && cache.holds()->contains(digest);
    });
  }

  int files_status(const std::string& ticket, const std::string& digest) {
    http::Request request{.target = "/v1/files/adapter_config.json"};
    request.headers.set(placement::kTokenHeader, ticket);
    request.headers.set(adapter::kFileQueryHeader,
                        adapter::encode_file_query({ticket, "uri", {.digest = digest}}));
    return loop.await(leader_->handle(std::move(request)))->status;
  }

  std::unique_ptr<Folders> folders_ = make_real_folders();
  std::map<std::string, Node> nodes_;
  std::unique_ptr<GroupLeader> leader_;
  std::unique_ptr<GroupEngine> group_engine_;
  bool is_leader_lost_ = false;
  Duration plan_delay_{};  // after the leader has made the plan
  std::string ticket_;     // the last one
};

TEST_F(GroupTest, FollowersHoldFilesForAsLongAsTheLeader) {
  engine.lingering = 2min;
  EXPECT_THAT(load("a", uri("one")), HasSubstr("loaded successfully"));
  const std::string digest = digest_of("a");
  EXPECT_TRUE(all_keep(digest));
  unload("a");
  start_follower("f1");
  restart_leader();
  loop.run_for(110s);
  EXPECT_TRUE(all_keep(digest));
  loop.run_for(30s);
  EXPECT_THAT(*cache_of("f1").holds(), IsEmpty());
}

TEST_F(GroupTest, AFailedUpdateNamesTheFollowerAndLeavesTheEngineAlone) {
  load("a", uri("one"));
  const auto expect_failure = [this](const std::string& cause) {
    const SteadyTime began = loop.now();
    EXPECT_THAT(load("a", uri("two")), AllOf(HasSubstr("FollowerFailed"),
                                             HasSubstr("follower f2 could"), HasSubstr(cause)));
    EXPECT_LT(loop.now() - began, 2 * kFollowerAnswerLimit);
    EXPECT_THAT(engine.calls, ElementsAre("load a"));
  };
  start_follower("f2", {.root = "", .bytes_max = 1});
  expect_failure("--cache-size");
  start_follower("f2", {.root = folder.path() + "/one/adapter_config.json"});
  expect_failure("adapter_config.json");
  start_follower("f2", {}, "/elsewhere");
  expect_failure("use one path for both");
  start_follower("f2");
  for (bool* fault : {&nodes_["f2"].is_down, &nodes_["f2"].hangs}) {
    *fault = true;
    expect_failure("its agent does not answer");
    *fault = false;
  }
  EXPECT_THAT(load("a", uri("two")), HasSubstr("hot-swapped"));
  EXPECT_TRUE(all_keep(digest_of("a")));
}

TEST_F(GroupTest, TheOldVersionReturnsIfAFollowerFailsInTheMiddleOfAnUpdate) {
  keep(model("a"));
  const std::string old = folder_of("a");
  engine.unload_latency = 2s;
  keep(model("a", "next"), "respond-async");
  loop.run_for(1s);
  nodes_["f1"].is_down = true;
  loop.run_for(20s);
  EXPECT_THAT(engine.calls, ElementsAre("load a", "unload a", "load a"));
  EXPECT_EQ(folder_of("a"), old);
}

TEST_F(GroupTest, AFollowerThatIsLostDuringASyncFailsTheLoadSoon) {
  nodes_["f1"].hangs_at_sync = true;
  const SteadyTime began = loop.now();
  EXPECT_THAT(load("a", uri("one")), HasSubstr("its agent stopped answering"));
  EXPECT_LT(loop.now() - began, 3 * kFollowerAnswerLimit);
}

TEST_F(GroupTest, ALoadOnDemandGoesElsewhereAndLoadedCopiesServe) {
  EXPECT_EQ(ask(model("a")), "fetch");
  EXPECT_TRUE(all_keep(digest_of("a")));
  nodes_["f1"].is_down = nodes_["f2"].is_down = true;
  const LeaseResult refused = acquire(model("b"));
  ASSERT_EQ(word_of(refused), "elsewhere");
  EXPECT_THAT(refused.error().message,
              EndsWith("(FollowerFailed): follower f1 and 1 more could not get the files"));
  EXPECT_EQ(refused.error().cause, placement::Refusal::Cause::kFollower);
  EXPECT_EQ(ask(model("a")), "hit");
  EXPECT_THAT(engine.calls, ElementsAre("load a"));
}

TEST_F(GroupTest, AReloadAfterTheEnginesRestartWaitsForANewFollower) {
  load("a", uri("one"));
  ASSERT_TRUE(adapter::remove_tree(cache_of("f1").root()));
  start_follower("f1");
  nodes_["f1"].is_down = true;
  engine.held.clear();
  loop.run_for(1min);
  EXPECT_THAT(engine.calls, SizeIs(1));
  nodes_["f1"].is_down = false;
  loop.run_for(20s);
  EXPECT_THAT(engine.calls, SizeIs(2));
  EXPECT_TRUE(all_keep(digest_of("a")));
}

TEST_F(GroupTest, LostFilesComeBackAlsoAfterTheLeadersRestart) {
  load("a", uri("one"));
  restart_leader();
  ASSERT_TRUE(adapter::remove_tree(cache_of("f1").root()));
  loop.run_for(2 * kGroupSyncPeriod + 1s);
  EXPECT_TRUE(all_keep(digest_of("a")));
  EXPECT_THAT(engine.calls, SizeIs(1));
}

TEST_F(GroupTest, AnOldPlanDoesNotReleaseANewerLoad) {
  plan_delay_ = 5s;
  loop.run_for(kGroupSyncPeriod + 1s);
  plan_delay_ = {};
  load("a", uri("one"));
  loop.run_for(5s);
  EXPECT_TRUE(all_keep(digest_of("a")));
}

TEST_F(GroupTest, AFullFollowerFirstDropsWhatTheLeaderHasReleased) {
  load("a", uri("one"));
  start_follower("f1", {.root = "", .bytes_max = store->cache().list()->front().bytes * 3 / 2});
  unload("a");
  EXPECT_THAT(load("b", uri("two")), HasSubstr("loaded successfully"));
}

TEST_F(GroupTest, DamagedFilesDoNotReachAFollower) {
  const auto fetched = loop.await(store->fetch(uri("one"), std::make_shared<adapter::Watch>()));
  const auto replace_weights = [&](const std::string& from) {
    const std::string file = "/adapter_model.safetensors";
    std::filesystem::remove(fetched->adapter.folder + file);
    std::filesystem::copy(folder.path() + from + file, fetched->adapter.folder + file);
  };
  replace_weights("/two");
  EXPECT_FALSE(loop.await(leader_->replicate(fetched->adapter.digest, "")));
  EXPECT_THAT(*cache_of("f1").list(), IsEmpty());
  replace_weights("/one");
  EXPECT_TRUE(loop.await(leader_->replicate(fetched->adapter.digest, "")));
}

TEST_F(GroupTest, SglangsLinkLastsFromBeforeTheLoadUntilTheLeaderDropsIt) {
  start_follower("f2", {.root = store->cache().root()});
  engine.engine_kind = "sglang";
  engine.latency = 25s;
  keep(model("a"), "respond-async");
  const auto links_on = [this](const std::string& node) {
    return engine::SglangLinks(sglang_paths_in(
        adapter::Cache({.root = cache_of(node).root(), .agent = "agent"}), *folders_));
  };
  for (const Duration wait : {1s, 22s}) {
    loop.run_for(wait);
    ASSERT_THAT(links_on("f1").entries(), SizeIs(1));
  }
  EXPECT_THAT(links_on("f2").entries(), SizeIs(1));  // it shares the leader's cache
  loop.run_for(3s);
  const std::string path = *links_on("f2").add({"a", folder_of("a")});  // as SglangEngine does
  restart_leader();
  loop.run_for(25s);
  const std::string mirrored = cache_of("f1").root() + path.substr(store->cache().root().size());
  EXPECT_TRUE(std::filesystem::equivalent(mirrored, cache_of("f1").folder_of(digest_of("a"))));
  ASSERT_TRUE(loop.await(group_engine_->load("a", folder_of("a"))));
  ASSERT_TRUE(links_on("f2").remove("a"));
  engine.unload_failure = Error{Error::Kind::kInvalid, "busy"};
  unload("a");
  loop.run_for(2s);
  EXPECT_THAT(links_on("f1").entries(), SizeIs(1));
  engine.unload_failure.reset();
  unload("a");
  loop.run_for(1s);
  EXPECT_THAT(links_on("f1").entries(), IsEmpty());
}

TEST_F(GroupTest, ATicketCoversOneContentForOneCall) {
  load("a", uri("one"));
  load("b", uri("two"));
  plan_delay_ = 2s;
  const auto run = [](Task<Replication> replicating) -> Async<> {
    (void)co_await std::move(replicating);
    co_return Result<>();
  };
  callers.spawn("replicate", run(leader_->replicate(digest_of("a"), "")));
  loop.run_for(1s);
  EXPECT_EQ(files_status(ticket_, digest_of("a")), 200);
  EXPECT_EQ(files_status(ticket_, digest_of("b")), 404);
  EXPECT_EQ(files_status("", digest_of("a")), 404);
  loop.run_for(2s);
  EXPECT_EQ(files_status(ticket_, digest_of("a")), 404);
  http::Request sync{.method = "POST", .target = std::string(kGroupSyncPath)};
  sync.headers.set(placement::kTokenHeader, ticket_);
  EXPECT_EQ(loop.await(nodes_["f1"].agent->handle(std::move(sync)))->status, 503);
}

TEST_F(GroupTest, AFollowersCacheBecomesPrivateWithTheLeaders) {
  const auto is_readable = [this] {
    const adapter::Cache& cache = cache_of("f1");
    return adapter::check_outside_private_cache(cache.root(), {cache.folder_of(digest_of("a"))});
  };
  load("a", uri("one"));
  EXPECT_TRUE(is_readable());
  ASSERT_TRUE(adapter::mark_cache_private(store->cache().root()));
  load("a", uri("two"));
  EXPECT_FALSE(is_readable());
}

TEST_F(GroupTest, AFollowersDrainWaitsForTheLeadersRequestsUnlessTheLeaderIsLost) {
  const auto drains = [this] {
    auto draining = nodes_["f1"].agent->handle({.target = "/v1/drain"});
    return loop.await(with_timeout(loop, 1min, "the drain", std::move(draining))).has_value();
  };
  EXPECT_TRUE(drains());
  const LeaseResult running = acquire(model("a"));
  EXPECT_FALSE(drains());
  is_leader_lost_ = true;
  EXPECT_TRUE(drains());
}

TEST(GroupMembers, FollowFromTheLeaderOrAPattern) {
  const std::vector<std::pair<GroupSettings, std::string>> cases{
      {{3, 0, "set-0.set.ns"}, "http://set-0-2.set.ns:9090"},
      {{2, 0, "head:81"}, "http://head-1:81"},
      {{3, 1, "127.0.0.1"}, "http://127.0.0.1:9090"},
      {{2, 0, "e-0.e", "e-{rank}.e"}, "http://e-1.e:9090"},
      {{2, 0, "[::1]", "[::1]:909{rank}"}, "http://[::1]:9091"},
      {{2, 2, "a"}, "must be below --group-size 2"},
      {{2, 0, ""}, "--group-leader"},
      {{2, 0, "$(LWS_LEADER_ADDRESS)"}, "--group-leader"},
      {{2, 0, "http://a"}, "--group-leader"},
      {{2, 0, "127.0.0.1"}, "--group-followers"},
      {{2, 0, "a", "b"}, "--group-followers"}};
  for (const auto& [settings, expected] : cases) {
    const auto members = group_members(settings, 9090);
    EXPECT_THAT(members ? members->back().origin() : members.error().message, HasSubstr(expected));
  }
  EXPECT_THAT(*group_members({}, 9090), IsEmpty());
}

TEST(SyncPlans, NameNothingOutsideTheCache) {
  const std::string digest = sha256_hex("");
  const SyncPlan good{"/c", "agent", {digest}, {digest + "/" + digest}, std::set<std::string>()};
  EXPECT_EQ(parse_sync_plan(encode_sync_plan(good)), good);
  for (const SyncPlan& bad : std::vector<SyncPlan>{
           {"/c", ".."}, {"/c", "a/b"}, {"/c", "a", {"../x"}}, {"/c", "a", {}, {"../" + digest}}})
    EXPECT_FALSE(parse_sync_plan(encode_sync_plan(bad)));
  EXPECT_FALSE(parse_sync_plan(R"({"format":2,"leader":"a"})"));
}

}  // namespace
}  // namespace dynamod::agent
