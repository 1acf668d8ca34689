// The test takes the part of the controller, and reviews one OnDemand model whenever it is asked
// to.
#include "controllers/model/calls/second_copies.h"

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "controllers/model/calls/named_digests.h"
#include "controllers/model/planning/copy_rules.h"
#include "controllers/model/planning/peers.h"
#include "controllers/model/planning/test_world.h"
#include "controllers/model/state/record.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::controllers::model {
namespace {

std::string stored_digest() {
  return "sha256:" + std::string(64, '1');
}

// It copies the files from any peer that a call names.
class DiskAgent final : public http::Handler {
 public:
  Async<http::Response> handle(http::Request request) override {
    CO_TRY(const std::string text, co_await http::read_all(std::move(request.body), SIZE_MAX));
    const json::object body = decode_json(text).value().as_object();
    EXPECT_EQ(text_at(body, "terms.digest"), stored_digest());
    const bool is_probe = body.contains("listingLimitMs");
    if (is_busy) co_return http::json_response(429, R"({"status":"error","message":"try again"})");
    ++(is_probe ? probes : copies);
    has_files = has_files || (!is_full && !texts_in(body, "peers").empty());
    if (!has_files) {
      co_return http::json_response(
          500, R"({"status":"error","reason":"SourceUnavailable","message":"no files"})");
    }
    const json::object answer{
        {"status", "success"}, {"revision", "r1"}, {"digest", stored_digest()}};
    co_return http::json_response(200, encode_json(answer));
  }

  bool has_files = false;
  bool is_full = false;
  bool is_busy = false;
  int probes = 0;
  int copies = 0;
};

class SecondCopiesTest : public ::testing::Test {
 protected:
  SecondCopiesTest() {
    model_.spec.placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand};
    model_.status.accepted = kinds::AcceptedVersion{.model_name = "x",
                                                    .source_hash = source_hash("s3://b/x"),
                                                    .revision = "r1",
                                                    .digest = stored_digest()};
  }

  ~SecondCopiesTest() override { loop_.await(copies_.stop()); }

  void add_workers(std::initializer_list<std::uint64_t> nodes) {
    for (const std::uint64_t node : nodes) {
      const std::string address = fmt::format("10.0.0.{}:9090", agents_.size());
      WorkerView added = *worker(fmt::format("w-{}", agents_.size())).get().worker;
      added.origin = "http://" + address;
      added.address = parse_url(added.origin.view()).value();
      added.traits.has_agent = true;
      added.shares_files = true;
      added.node = node;
      workers_.push_back(std::move(added));
      net_.listen(address, agents_.emplace_back());
    }
    settle();
  }

  // A request loads the version there, and the engine evicts it again.
  void load_once_on(std::size_t index) {
    agents_[index].has_files = true;
    demand_ = {{.pod_uid = workers_[index].pod_uid,
                .source = source_hash("s3://b/x"),
                .revision = "r1",
                .digest = stored_digest()}};
    is_due_ = copies_.lacks_holder("fleet", model_);
    settle();
    demand_.clear();
  }

  ModelWorld review() {
    ModelWorld world = world_of(ModelBuilder(model_), std::nullopt, {});
    world.workers = std::make_shared<const std::vector<WorkerView>>(workers_);
    world.demand = demand_;
    world.idle = idle_;
    copies_.review("fleet", world);
    return world;
  }

  void settle(int seconds = 3) {
    copies_.set_workers("fleet", std::make_shared<const std::vector<WorkerView>>(workers_));
    for (int second = 0; second < seconds; ++second) {
      if (std::exchange(is_due_, false)) (void)review();
      loop_.run_for(std::chrono::seconds(1));
    }
  }

  // No time passes, so no call has been answered afterwards.
  void terminate(std::initializer_list<std::size_t> indices) {
    for (const std::size_t index : indices) {
      workers_[index].terminating = true;
      workers_[index].terminating_since = loop_.now();
    }
    settle(0);
  }

  // Returns a w for each terminating pod that has to wait, and a dot for one that may go.
  [[nodiscard]] std::string stops() const {
    std::string text;
    for (const WorkerView& one : workers_) {
      const bool waits = copies_.stop_delay("fleet", one.pod_uid) > Duration::zero();
      text += one.terminating ? ".w"[waits ? 1 : 0] : '-';
    }
    return text;
  }

  // Returns an x for each agent that has the files.
  [[nodiscard]] std::string disks() const {
    std::string text;
    for (const DiskAgent& agent : agents_) text += agent.has_files ? 'x' : '-';
    return text;
  }

  dynamod::testing::SimLoop loop_;
  dynamod::testing::SimNet net_{loop_};
  Log log_{loop_, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics_;
  worker::WorkerClient client_{net_};
  kinds::DynamoModel model_ = lora("x").get();
  std::deque<DiskAgent> agents_;
  std::vector<WorkerView> workers_;
  std::vector<DemandReport> demand_;
  kinds::IdleState idle_ = kinds::IdleState::kAwake;
  bool is_due_ = true;
  int stop_changes_ = 0;
  SecondCopies copies_{{loop_.executor(), loop_, loop_.rng(), log_, metrics_},
                       client_,
                       {.on_model = [this](const auto&) { is_due_ = true; },
                        .on_stops = [this](const auto&) { ++stop_changes_; }}};
};

TEST_F(SecondCopiesTest, AVersionThatWasLoadedGetsOneMoreCopyOnAnotherNode) {
  add_workers({1, 1, 1, 2, 1});
  EXPECT_EQ(disks(), "-----");
  load_once_on(0);
  EXPECT_EQ(disks(), "x--x-");
  EXPECT_FALSE(copies_.lacks_holder("fleet", model_));

  agents_[3].has_files = false;
  (void)review();
  settle(60);
  EXPECT_EQ(disks(), "x----") << "an evicted copy is not made again";
}

TEST_F(SecondCopiesTest, TheFilesFollowTheWorkersThroughARollingUpdate) {
  add_workers({1});
  load_once_on(0);
  add_workers({2});
  EXPECT_EQ(disks(), "xx");
  add_workers({3});
  EXPECT_EQ(disks(), "xx-");
  workers_[0].is_next_to_stop = true;
  settle();
  EXPECT_EQ(disks(), "xxx");
  workers_.erase(workers_.begin(), workers_.begin() + 2);
  add_workers({4});
  EXPECT_EQ(disks(), "xxxx");
}

TEST_F(SecondCopiesTest, AWorkerThatLeavesPassesOnFilesThatTheOperatorDidNotKnowOf) {
  add_workers({1, 2});
  agents_[0].has_files = true;
  workers_[0].is_next_to_stop = true;
  settle();
  EXPECT_EQ(disks(), "xx");
  EXPECT_EQ(agents_[1].probes, 0);
}

TEST_F(SecondCopiesTest, AFailedCopyIsTriedElsewhereAndEverLessOften) {
  add_workers({1, 2});
  agents_[1].is_full = true;
  load_once_on(0);
  settle(100);
  EXPECT_THAT(agents_[1].copies, ::testing::AllOf(::testing::Gt(1), ::testing::Lt(7)));
  add_workers({1});
  settle(400);
  EXPECT_EQ(disks(), "x-x");
}

TEST_F(SecondCopiesTest, AFailedLoadFindsFilesThatOnlyAVolumeHas) {
  add_workers({1, 2, 3});
  agents_[2].has_files = true;
  EXPECT_FALSE(review().searches_disks);
  demand_ = {{.pod_uid = workers_[0].pod_uid,
              .source = source_hash("s3://b/x"),
              .failure = lora::EndpointReason::kSourceNotFound}};
  EXPECT_TRUE(review().searches_disks);
  settle(10);

  const ModelWorld world = review();
  EXPECT_FALSE(world.searches_disks);
  const Holders holders = holders_of(world, from_status(*model_.status.accepted));
  EXPECT_THAT(hints_for(holders, workers_[0]).peers, ::testing::Contains("http://10.0.0.2:9090"));
  EXPECT_EQ(holders.agents.size(), 2U);
  for (const DiskAgent& agent : agents_) EXPECT_EQ(agent.probes, 1);
}

TEST_F(SecondCopiesTest, TwoHoldersThatStopTogetherWaitForTheThirdWorker) {
  add_workers({1, 1, 2});
  load_once_on(0);
  ASSERT_EQ(disks(), "x-x");
  terminate({0, 2});
  EXPECT_EQ(stops(), "w-w");
  stop_changes_ = 0;
  settle();
  EXPECT_EQ(disks(), "xxx");
  EXPECT_EQ(stops(), ".-.");
  EXPECT_GT(stop_changes_, 0);
}

TEST_F(SecondCopiesTest, AStopDoesNotRelyOnACopyThatHasBeenEvicted) {
  add_workers({1, 2});
  load_once_on(0);
  agents_[1].has_files = false;
  terminate({0});
  EXPECT_EQ(stops(), "w-");
  settle();
  EXPECT_EQ(disks(), "xx");
  EXPECT_EQ(stops(), ".-");
}

TEST_F(SecondCopiesTest, AnAgentThatIsTooBusyToLookMayHaveTheFiles) {
  add_workers({1, 2});
  agents_[0].has_files = true;
  agents_[0].is_busy = true;
  terminate({0});
  settle();
  EXPECT_EQ(stops(), "w-");
  agents_[0].is_busy = false;
  settle(5);
  EXPECT_EQ(disks(), "xx");
  EXPECT_EQ(stops(), ".-");
}

TEST_F(SecondCopiesTest, TheOnlyWorkerWaitsForASuccessorThatIsComingUp) {
  add_workers({1, 2});
  agents_[0].has_files = true;
  WorkerView& successor = workers_[1];
  successor.callable = false;
  successor.arrival = Arrival::kUnscheduled;
  terminate({0});
  settle(5);
  EXPECT_EQ(copies_.stop_delay("fleet", workers_[0].pod_uid),
            kReplacementWait - std::chrono::seconds(5));
  successor.arrival = Arrival::kRunning;
  settle(600);
  EXPECT_EQ(stops(), "w-");
  successor.callable = true;
  settle();
  EXPECT_EQ(disks(), "xx");
  EXPECT_EQ(stops(), ".-");
}

TEST_F(SecondCopiesTest, TheOnlyWorkerWaitsBrieflyForItsSuccessorToBeCreatedUnlessItIdles) {
  add_workers({1});
  load_once_on(0);
  workers_[0].arrival = Arrival::kRunning;
  terminate({0});
  settle(5);
  EXPECT_EQ(copies_.stop_delay("fleet", workers_[0].pod_uid),
            kReplacementWait - std::chrono::seconds(5));
  idle_ = kinds::IdleState::kIdle;
  (void)review();
  EXPECT_EQ(stops(), ".");
}

TEST_F(SecondCopiesTest, AStopGivesUpOnWorkersThatCannotTakeTheFiles) {
  add_workers({1, 2});
  agents_[1].is_full = true;
  load_once_on(0);
  settle(1000);
  agents_[1].copies = 0;
  terminate({0});
  settle(10);
  EXPECT_EQ(stops(), "w-");
  settle(10);
  EXPECT_EQ(stops(), ".-");
  EXPECT_EQ(agents_[1].copies, kHandoverAttempts);
}

TEST_F(SecondCopiesTest, AStopWaitsForAModelThatHasNotBeenReviewedButNotForADeletedOne) {
  is_due_ = false;
  copies_.expect("fleet", model_);
  add_workers({1, 2});
  EXPECT_GT(copies_.stop_delay("fleet", workers_[0].pod_uid), Duration::zero());
  terminate({0});
  settle(60);
  EXPECT_EQ(stops(), "w-");
  (void)review();
  EXPECT_EQ(stops(), "w-");
  copies_.forget("fleet", model_.metadata.key());
  EXPECT_EQ(stops(), ".-");
  EXPECT_EQ(copies_.stop_delay("fleet", workers_[1].pod_uid), Duration::zero());
}

// The first letter is the worker's state, and the second what is known of its disk: x has the
// files, o lacks them, h once had them, a is to load them, and ? is unknown.
WorkerView worker_from_code(std::string_view code, std::size_t index, ProtectedVersion& version,
                            KnownDisks& disks) {
  WorkerView view = *worker(std::to_string(index)).get().worker;
  const char state = code[0];
  view.traits.has_agent = true;
  view.shares_files = state != 'L';
  view.terminating = state == 'T' || state == 'L';
  view.is_next_to_stop = state == 'N';
  view.callable = std::string_view("KNTL").contains(state);
  view.has_answered = view.callable || state == 'D';
  if (state == 'U') view.arrival = Arrival::kUnscheduled;
  if (state == 'S') view.arrival = Arrival::kScheduled;
  if (state == 'R' || state == 'D') view.arrival = Arrival::kRunning;
  if (code[1] == 'x' || code[1] == 'h') disks.holders.insert(view.pod_uid);
  if (code[1] == 'x' || code[1] == 'o') disks.probed.insert(view.pod_uid);
  if (code[1] == 'a') version.assigned.insert(view.pod_uid);
  return view;
}

// A worker keeps running (K), is next to stop (N), is terminating (T), also without a token for
// peers (L), is down (D), fails (F), or is unscheduled (U), scheduled (S) or starting (R).
TEST(PlanSecondCopy, DecidesWhichPodsWait) {
  constexpr Duration kNone = Duration::zero();

  const struct {
    std::string_view workers;
    std::string_view calls;  // for each worker: p is a probe, and c the copy
    std::string_view awaited;
    Duration wait;
    std::size_t copies = 2;
    unsigned failures = 0;
  } cases[] = {
      {"Tx", "-", "-", kNone},
      {"T? Th", "--", "--", kNone},
      {"T? K?", "p-", "w-", kHeirWait},
      {"To K?", "--", "--", kNone},
      {"Th Kh K?", "pp-", "w--", kHeirWait},
      {"Tx Kx", "--", "--", kNone},
      {"Tx Kx K?", "--c", "---", kNone},
      {"Tx Kx K?", "---", "---", kNone, 1},
      {"Tx K?", "-c", "w-", kHeirWait, 1},
      {"Tx Tx To Ko", "---c", "ww--", kHeirWait},
      {"Tx K? Ka", "--c", "w--", kHeirWait},
      {"Tx N? K?", "--c", "w--", kHeirWait},
      {"Tx N? U?", "-c-", "w--", kHeirWait},
      {"Tx Dh K?", "--c", "w--", kHeirWait},
      {"Tx R?", "--", "w-", kHeirWait},
      {"Tx S?", "--", "w-", kDoubtfulHeirWait},
      {"Tx Dh", "--", "w-", kDoubtfulHeirWait},
      {"Tx U?", "--", "w-", kReplacementWait},
      {"Tx F?", "--", "--", kNone},
      {"Lx K?", "-c", "--", kNone},
      {"Lx K?", "--", "--", kNone, 1},
      {"Tx K?", "-c", "--", kNone, 2, kHandoverAttempts},
      {"Tx K? R?", "-c-", "w--", kHeirWait, 2, kHandoverAttempts},
  };

  for (const auto& one : cases) {
    SCOPED_TRACE(fmt::format("{} with {} copies", one.workers, one.copies));
    ProtectedVersion version{.copies = one.copies};
    KnownDisks disks{.failures = one.failures};
    std::vector<WorkerView> workers;
    for (std::size_t at = 0; at < one.workers.size(); at += 3)
      workers.push_back(worker_from_code(one.workers.substr(at), workers.size(), version, disks));
    const SecondCopyPlan plan = plan_second_copy(version, disks, workers);
    const auto index = [&](const WorkerView* of) {
      return static_cast<std::size_t>(of - workers.data());
    };
    std::string calls(workers.size(), '-');
    std::string awaited = calls;
    for (const WorkerView* probed : plan.probes) calls[index(probed)] = 'p';
    if (plan.target != nullptr) calls[index(plan.target)] = 'c';
    for (const WorkerView* waiting : plan.awaited) awaited[index(waiting)] = 'w';
    EXPECT_EQ(calls, one.calls);
    EXPECT_EQ(awaited, one.awaited);
    EXPECT_EQ(plan.wait, one.wait);
  }
}

TEST(PlanSecondCopy, LeavesAVersionWithTwoKeptCopiesAlone) {
  kinds::DynamoModel model = lora("x").get();
  model.status.accepted =
      kinds::AcceptedVersion{.source_hash = source_hash("s3://b/x"), .digest = stored_digest()};
  const auto copies = [&](const EndpointBuilder& second) {
    const ModelWorld world =
        world_of(ModelBuilder(model), std::nullopt, {worker("w-0").lists("x"), second});
    std::vector<WorkerView> workers;
    for (const EndpointView& endpoint : world.endpoints) workers.push_back(*endpoint.worker);
    workers.push_back(*worker("w-2").get().worker);
    workers.back().traits.has_agent = true;
    const KnownDisks disks{.holders = {"w-0-uid"}, .probed = {"w-2-uid"}};
    return plan_second_copy(versions_to_protect(world, std::nullopt).at(0), disks, workers)
               .target != nullptr;
  };
  EXPECT_FALSE(copies(worker("w-1").lists("x")));
  EXPECT_FALSE(copies(worker("w-1")));
  EXPECT_TRUE(copies(worker("w-1").with([](TestEndpoint& one) { one.should_hold = false; })));
  EXPECT_TRUE(copies(worker("w-1").with([](TestEndpoint& one) { one.terminating = true; })));
  EXPECT_TRUE(copies(worker("w-1").failed(Operation::Kind::kLoad, "x", "s3://b/x",
                                          lora::EndpointReason::kSourceNotFound)));
}

TEST(VersionsToProtect, OnlyAnActiveModelsServingVersionNeedsTwoCopies) {
  kinds::DynamoModel model = lora("x").get();
  model.status.accepted =
      kinds::AcceptedVersion{.source_hash = source_hash("s3://b/x"), .digest = stored_digest()};
  const auto digest = [](char digit) { return "sha256:" + std::string(64, digit); };
  model.metadata.annotations[std::string(kinds::kHistoryAnnotation)] =
      encode_history({.uid = model.metadata.uid, .digests = std::vector{digest('2'), digest('3')}});
  const auto summary = [&model] {
    std::string text;
    for (const ProtectedVersion& one : versions_to_protect(
             world_of(ModelBuilder(model), std::nullopt, {}), named_digests(model))) {
      text += fmt::format("{}x v{} {};", one.copies, one.version.digest.back(), one.version.uri);
    }
    return text;
  };
  EXPECT_EQ(summary(), "2x v1 s3://b/x;1x v2 s3://b/x;");
  model.spec.suspend = true;
  EXPECT_EQ(summary(), "1x v1 s3://b/x;1x v2 s3://b/x;");
  model.status.accepted->loads_denied = true;
  EXPECT_EQ(summary(), "");
  model.status.accepted->loads_denied = false;
  model.metadata.deletion_timestamp = kWall;
  EXPECT_EQ(summary(), "");
}

}  // namespace
}  // namespace dynamod::controllers::model
