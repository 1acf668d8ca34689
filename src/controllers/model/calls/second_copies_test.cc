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
#include "controllers/model/planning/peers.h"
#include "controllers/model/planning/test_world.h"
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
    is_due_ = copies_.lacks_holder(model_);
    settle();
    demand_.clear();
  }

  ModelWorld review() {
    ModelWorld world = world_of(ModelBuilder(model_), std::nullopt, {});
    world.workers = std::make_shared<const std::vector<WorkerView>>(workers_);
    world.demand = demand_;
    copies_.review("fleet", world);
    return world;
  }

  void settle(int seconds = 3) {
    copies_.set_workers("fleet", workers_);
    for (int second = 0; second < seconds; ++second) {
      if (std::exchange(is_due_, false)) (void)review();
      loop_.run_for(std::chrono::seconds(1));
    }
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
  bool is_due_ = true;
  SecondCopies copies_{{loop_.executor(), loop_, loop_.rng(), log_, metrics_},
                       client_,
                       [this](const auto&) { is_due_ = true; }};
};

TEST_F(SecondCopiesTest, AVersionThatWasLoadedGetsOneMoreCopyOnAnotherNode) {
  add_workers({1, 1, 1, 2, 1});
  EXPECT_EQ(disks(), "-----");
  load_once_on(0);
  EXPECT_EQ(disks(), "x--x-");
  EXPECT_FALSE(copies_.lacks_holder(model_));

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
  (void)review();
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

TEST(VersionsToProtect, LeavesOutAVersionWithTwoKeptCopies) {
  kinds::DynamoModel model = lora("x").get();
  model.status.accepted =
      kinds::AcceptedVersion{.source_hash = source_hash("s3://b/x"), .digest = stored_digest()};
  const auto protects = [&](const EndpointBuilder& second) {
    const ModelWorld world =
        world_of(ModelBuilder(model), std::nullopt, {worker("w-0").lists("x"), second});
    return !versions_to_protect(world, true).empty();
  };
  EXPECT_FALSE(protects(worker("w-1").lists("x")));
  EXPECT_FALSE(protects(worker("w-1")));
  EXPECT_TRUE(protects(worker("w-1").with([](TestEndpoint& one) { one.should_hold = false; })));
  EXPECT_TRUE(protects(worker("w-1").with([](TestEndpoint& one) { one.terminating = true; })));
  EXPECT_TRUE(protects(worker("w-1").failed(Operation::Kind::kLoad, "x", "s3://b/x",
                                            lora::EndpointReason::kSourceNotFound)));
}

}  // namespace
}  // namespace dynamod::controllers::model
