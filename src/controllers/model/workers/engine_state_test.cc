// What the operator does about a worker's prefix cache, a denied agent, and an agent's leftovers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"
#include "controllers/model/workers/members.h"
#include "controllers/model/workers/worker_pool.h"
#include "testing/fake_worker.h"
#include "testing/sim_loop.h"
#include "testing/sim_net.h"

namespace dynamod::controllers::model {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class EngineStateTest : public ::testing::Test, public http::Handler {
 public:
  EngineStateTest() { net.listen("10.0.1.1:9090", *this); }

  ~EngineStateTest() override {
    loop.await(pool.stop());
    loop.await(fake.stop());
  }

  Async<http::Response> handle(http::Request request) override {
    if (request.target == "/metrics")
      co_return http::text_response(200, "vllm:num_requests_running " + std::to_string(running));
    if (request.target == "/health") co_return http::text_response(503, health);
    if (request.target != "/engine/flush_cache" || !can_flush)
      co_return co_await fake.handle(std::move(request));
    ++flushes;
    co_return http::json_response(200, R"({"status":"ok"})");
  }

 protected:
  void run(std::initializer_list<Operation> operations) {
    pool.set(identity);
    for (const Operation& operation : operations) {
      pool.submit(operation);
      loop.run_for(1s);
    }
  }

  // Of a model named "x" from s3://b/x.
  [[nodiscard]] ShownEndpoint verdict() const {
    const ModelBuilder model = lora("x");
    ModelWorld world = world_of(model, applied_for(model), {worker("w")});
    worker_of(world, 0).callable = identity.callable;
    static_cast<WorkerContact&>(worker_of(world, 0)) = pool.contact_of(identity.pod_uid);
    pool.show(world.endpoints[0], {"x"});
    return decide(world, kPlanTime).shown[0];
  }

  const Operation first = load("w", "x", "s3://b/old");
  const Operation second = reload("w", "x", "s3://b/x");
  int running = 0;
  int flushes = 0;
  bool can_flush = true;
  std::string health = R"({"status":"notready"})";
  WorkerIdentity identity{"ns", "w", "w-uid", "1", {"http", "10.0.1.1", 9090, "/"}, true};
  dynamod::testing::SimLoop loop;
  dynamod::testing::SimNet net{loop};
  dynamod::testing::FakeWorker fake{loop.executor(), loop};
  Log log{loop, LogLevel::kError, [](std::string_view) {}};
  Metrics metrics;
  Faults faults;
  worker::WorkerClient client{net};
  WorkerPool pool{{{loop.executor(), loop, loop.rng(), log, metrics}, faults, client},
                  {},
                  [](const WorkerIdentity&, const std::vector<std::string>&) {}};
};

TEST_F(EngineStateTest, ANameThatIsUsedAgainResetsThePrefixCache) {
  run({first, load("w", "y", "s3://b/y"), unload("w", "y")});
  EXPECT_EQ(flushes, 0);
  run({second});
  EXPECT_EQ(flushes, 1);
  run({unload("w", "x"), load("w", "x", "s3://b/x")});
  EXPECT_EQ(flushes, 2);
  EXPECT_TRUE(verdict().ready);
  EXPECT_EQ(verdict().message, "");
}

TEST_F(EngineStateTest, ABusyWorkerHasAWarningUntilItIsReset) {
  running = 2;
  run({first, second});
  EXPECT_TRUE(verdict().ready);
  EXPECT_THAT(verdict().message, HasSubstr("prefix cache"));
  running = 0;
  loop.run_for(1min);
  EXPECT_EQ(flushes, 1);
  EXPECT_EQ(verdict().message, "");
}

TEST_F(EngineStateTest, AWorkerWithoutTheRouteHasAWarningUntilItRestarts) {
  can_flush = false;
  run({first, second});
  EXPECT_EQ(verdict().message, worker::unsupported_worker_warning());
  fake.restart();
  identity.incarnation = "2";
  run({load("w", "x", "s3://b/x")});
  EXPECT_EQ(verdict().message, "");
}

TEST_F(EngineStateTest, AnAgentResetsThePrefixCacheItself) {
  fake.options().is_agent = true;
  run({first, second});
  EXPECT_EQ(flushes, 0);
}

TEST_F(EngineStateTest, AnUnreadyAgentIsAskedWhy) {
  identity.callable = false;
  run({first});
  EXPECT_EQ(net.calls("10.0.1.1:9090"), 0U);
  identity.has_unready_agent = true;
  run({first});
  EXPECT_EQ(verdict().reason, lora::EndpointReason::kPodNotReady);
  health = R"({"status":"notready","reason":"EngineDenied","message":"401\nset the key"})";
  loop.run_for(11s);
  EXPECT_EQ(verdict().reason, lora::EndpointReason::kEngineDenied);
  EXPECT_EQ(verdict().message, "401 set the key");
  health = "";
  loop.run_for(11s);
  EXPECT_EQ(verdict().reason, lora::EndpointReason::kPodNotReady);
  EXPECT_THAT(fake.calls(), IsEmpty());
}

TEST(EngineState, OnlyARunningPodWithAnAgentIsAskedWhyItIsUnready) {
  const auto is_asked = [](const char* phase, std::vector<std::string> args) {
    kube::Pod pod;
    pod.spec.containers = {{.name = "main"}, {.name = "side", .args = std::move(args)}};
    pod.status = {.phase = phase, .pod_ip = "10.0.0.1"};
    return identify(pod, kWorkerPort).has_unready_agent;
  };
  EXPECT_TRUE(is_asked("Running", {"agent", "--engine", "vllm"}));
  EXPECT_TRUE(is_asked("Running", {"-c", "exec dynamod agent --engine vllm"}));
  EXPECT_FALSE(is_asked("Running", {"-m", "dynamo.vllm"}));
  EXPECT_FALSE(is_asked("Pending", {"agent"}));
}

TEST(EngineState, AWarningIsShownFromTheAgentOrFromTheLastStatus) {
  kinds::DynamoModel stored = lora("x").seen("w", "Loaded", "s3://b/x").get();
  stored.status.endpoints[0].message = worker::unsupported_worker_warning();
  const ModelBuilder model(stored);
  const auto message = [&](auto change) {
    const ModelWorld world =
        world_of(model, applied_for(model), {worker("w").lists("x").with(change)});
    return decide(world, kPlanTime).shown[0].message;
  };
  EXPECT_EQ(message([](TestEndpoint&) {}), worker::unsupported_worker_warning());
  EXPECT_EQ(message([](TestEndpoint& view) { view.container_id = "restarted"; }), "");
  EXPECT_EQ(message([](TestEndpoint& view) {
              view.adapters["x"].told.emplace();
              view.adapters["x"].warning = "from the agent";
            }),
            "from the agent");
}

TEST(EngineState, ADeletionClearsAnAgentsRecordOfAFailedLoadWithoutWaiting) {
  const ModelBuilder model = lora("x").deleted_at(kWall);
  EndpointBuilder agent = worker("w").with([](TestEndpoint& view) {
    view.adapters["x"].told.emplace().state = worker::AdapterState::kFailed;
  });
  const Decided plan = decide(world_of(model, applied_for(model), {agent}), kPlanTime);
  EXPECT_THAT(plan.actions, ElementsAre(unload("w", "x")));
  EXPECT_EQ(plan.finalizer, FinalizerChange::kRemove);
  agent.failed(Operation::Kind::kUnload, "x", "", lora::EndpointReason::kEngineDenied);
  EXPECT_THAT(decide(world_of(model, applied_for(model), {agent}), kPlanTime).actions, IsEmpty());
}

}  // namespace
}  // namespace dynamod::controllers::model
