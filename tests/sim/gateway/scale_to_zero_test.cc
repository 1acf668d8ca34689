// Replicas models that are scaled to zero, edited there, and scaled up again.
#include <chrono>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kinds/model/assessment.h"
#include "kinds/model/reasons.h"
#include "sim/gateway/models.h"
#include "sim/gateway/source.h"
#include "sim/gateway/version_cluster.h"
#include "sim/seeds.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

class ScaleToZeroSim : public VersionTest {
 protected:
  void scale_to_zero(const std::string& name) {
    models.set_placement(name, replicas(0));
    const auto is_reported = [&] {
      const kinds::DynamoModel model = models.get(name);
      const kinds::Assessment found = kinds::assess(model);
      return found.reason == kinds::Reason::kScaledToZero && !found.serves;
    };
    EXPECT_TRUE(eventually(is_reported, kReportLimit)) << name;
    run_for(1s);
  }

  void expect_refused(const std::string& name) {
    for (GatewayProcess* gateway : running_gateways())
      EXPECT_THAT(traffic.ask(*gateway, name), ::testing::HasSubstr("model_scaled_to_zero"));
  }

  // Leaves the model at zero, without a copy. Returns the weights that served.
  std::string update_at_zero(const std::string& name, Content content,
                             const kinds::Placement& before = replicas(1)) {
    std::string weights = serve(name, before);
    scale_to_zero(name);
    run_for(15s);  // an agent keeps a released copy for 10 s
    models.update_source(name, content);
    run_for(5s);
    expect_refused(name);
    return weights;
  }

  void expect_previous_version(const std::string& name, const std::string& weights) {
    run_for(15s);
    const SteadyTime begun = now();
    run_for(10s);
    expect_served(name, begun, weights);
    const kinds::DynamoModel model = models.get(name);
    EXPECT_TRUE(kinds::assess(model).serves) << name;
    EXPECT_TRUE(is_degraded(model)) << name;
  }
};

TEST_P(ScaleToZeroSim, ThePreviousVersionAnswersAfterABadUpdateAtZero) {
  for (const Content content : {Content::kMissing, Content::kRefusedByEngine}) {
    const std::string name = content == Content::kMissing ? "missing" : "refused";
    const std::string weights = update_at_zero(name, content);
    models.set_placement(name, replicas(1));
    expect_previous_version(name, weights);
  }
}

TEST_P(ScaleToZeroSim, ThePreviousVersionAnswersUnderAnotherPolicy) {
  for (const kinds::Placement& placement : {kOnEveryWorker, kOnDemandOnly}) {
    const std::string name = placement == kOnEveryWorker ? "all" : "demand";
    const std::string weights = update_at_zero(name, Content::kMissing);
    models.set_placement(name, placement);
    expect_previous_version(name, weights);
  }
}

TEST_P(ScaleToZeroSim, ThePreviousVersionOfAFormerOnDemandModelAnswers) {
  const std::string weights = update_at_zero("m", Content::kMissing, kOnDemandOnly);
  models.set_placement("m", replicas(1));
  expect_previous_version("m", weights);
}

// No request loads the model first, because that copy would answer again after the change.
TEST_P(ScaleToZeroSim, AChangeOfPolicyUnderSuspendIsNotReady) {
  probes.is_paused = true;
  models.create("m", kOnDemandOnly);
  ASSERT_TRUE(settles(10s));
  scale_to_zero("m");
  models.edit("m", [](kinds::DynamoModelSpec& spec) {
    spec.suspend = true;
    spec.placement = kOnDemandOnly;
  });
  run_for(15s);
  const kinds::DynamoModel model = models.get("m");
  EXPECT_EQ(kinds::assess(model).reason, to_string(kinds::Reason::kSuspended));
  EXPECT_FALSE(kinds::assess(model).serves);
}

// The operator may learn of the copy only after its last reconcile for the edit.
TEST_P(ScaleToZeroSim, ACopyThatARequestLoadedServesAfterAChangeUnderSuspend) {
  const std::string weights = serve("m", kOnDemandOnly);
  scale_to_zero("m");
  models.edit("m", [](kinds::DynamoModelSpec& spec) {
    spec.suspend = true;
    spec.placement = kOnDemandOnly;
  });
  run_for(15s);
  const SteadyTime begun = now();
  run_for(5s);
  expect_served("m", begun, weights);
  EXPECT_TRUE(kinds::assess(models.get("m")).serves);
  EXPECT_TRUE(is_degraded(models.get("m")));
}

TEST_P(ScaleToZeroSim, OnlyTheNewVersionAnswersAfterAGoodUpdateAtZero) {
  (void)update_at_zero("m", Content::kGood);
  models.set_placement("m", replicas(1));
  run_for(1s);
  const SteadyTime begun = now();
  EXPECT_TRUE(eventually([&] { return is_ready_with("m", models.latest_digest("m")); }, 15s));
  run_for(5s);
  expect_served("m", begun, models.latest_digest("m"));
}

TEST_P(ScaleToZeroSim, NoCopyAnswersAtZero) {
  serve("demand", kOnDemandOnly);
  serve("all", kOnEveryWorker);
  serve("canary", replicas(2));
  models.start_canary("canary", 100);
  run_for(5s);
  for (const std::string& name : models.live_names()) {
    scale_to_zero(name);
    expect_refused(name);
  }
}

DYNAMOD_SIM_WORKLOAD(ScaleToZeroSim);

}  // namespace
}  // namespace dynamod::sim
