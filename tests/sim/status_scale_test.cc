// Large statuses: the bytes that pod restarts write to etcd, and the writes that are never delayed.
// DYNAMOD_SIM_FULL_SIZE=1 runs the restarts with 100 models on 200 workers.
#include <cstddef>
#include <iostream>
#include <string>

#include <fmt/format.h>

#include "sim/sim_test.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kRestarts = 20;
constexpr std::size_t kFullSizeEndpoints = 100 * 200;
constexpr std::size_t kFullSizeBytesMax = 20'000'000;

class StatusScaleSim : public SimTest {
 protected:
  // The budget and the limit shrink in proportion to the number of endpoints in all statuses.
  void start_fleet(std::size_t models, std::size_t workers) {
    const auto scaled = [&](std::size_t bytes) {
      return bytes * models * workers / kFullSizeEndpoints;
    };
    auto& pacing = cluster.operator_options.controller.pacing;
    for (auto* rate : {&pacing.changing, &pacing.quiet})
      *rate = {scaled(rate->bytes_per_second), scaled(rate->burst_bytes)};
    bytes_max = scaled(kFullSizeBytesMax);
    cluster.add_pods(workers);
    cluster.start_operator();
    cluster.run_for(1s);
    for (std::size_t i = 0; i < models; ++i) {
      const std::string name = fmt::format("m-{}", i);
      cluster.apply_lora(name, {.name = name, .uri = "s3://adapters/" + name});
    }
    cluster.run_for(10s);
    ASSERT_CONVERGES(0s);
    cluster.api.on_write = [this, check = cluster.api.on_write](const auto& write) {
      check(write);
      if (write.verb_and_resource.contains(" dynamomodels"))
        model_bytes += encode_json(write.object).size();
      if (write.verb_and_resource.ends_with(" events"))
        event_bytes += encode_json(write.object).size();
    };
  }

  void start_restart_fleet() {
    const bool is_full_size = number_from_env("DYNAMOD_SIM_FULL_SIZE", 0) != 0;
    start_fleet(is_full_size ? 100 : 4, is_full_size ? 200 : 36);
  }

  void expect_within_budget() {
    cluster.run_for(40s);  // the quiet period, and all statuses at the higher rate
    EXPECT_CONVERGES(0s);
    for (const json::value& document : cluster.api.all("dynamomodels")) {
      const auto model = cluster.model(string_at(document, "metadata.name"));
      for (const kinds::ModelEndpoint& endpoint : model->status.endpoints) {
        const PlayedPod* pod = cluster.nodes.find_uid(endpoint.pod_uid.str());
        ASSERT_NE(pod, nullptr) << endpoint.pod_name.str();
        EXPECT_TRUE(endpoint.container_id.str().ends_with(fmt::format("-{}", pod->restarts)));
      }
    }
    std::cout << fmt::format("wrote {} bytes of models and {} of events\n", model_bytes,
                             event_bytes);
    EXPECT_LT(model_bytes, bytes_max);
  }

  // Leaves m-0 with a status that waits for the budget.
  void exhaust_budget() {
    start_fleet(1, 33);
    cluster.nodes.set_readiness("w-0", Readiness::kNotReady);
    cluster.run_for(2s);
    cluster.nodes.set_readiness("w-0", Readiness::kReady);
    cluster.nodes.set_readiness("w-1", Readiness::kNotReady);
    cluster.run_for(2s);
    ASSERT_EQ(cluster.endpoint_reason("m-0", "w-1"), "Loaded");
  }

  std::size_t bytes_max = 0;
  std::size_t model_bytes = 0;
  std::size_t event_bytes = 0;
};

TEST_P(StatusScaleSim, TwentyContainerRestartsStayWithinTheBudget) {
  start_restart_fleet();
  for (std::size_t i = 0; i < kRestarts; ++i) {
    const std::string pod = fmt::format("w-{}", i);
    cluster.nodes.set_readiness(pod, Readiness::kNotReady);
    cluster.run_for(2s);
    cluster.nodes.restart_container(pod);
    cluster.nodes.set_readiness(pod, Readiness::kReady);
    cluster.run_for(3s);
    EXPECT_EQ(cluster.nodes.pod(pod).adapters(), cluster.wanted(kBase)) << "loads do not wait";
  }
  expect_within_budget();
}

TEST_P(StatusScaleSim, TwentyReplacedPodsStayWithinTheBudget) {
  start_restart_fleet();
  for (std::size_t i = 0; i < kRestarts; ++i) {
    const std::string pod = fmt::format("new-{}", i);
    cluster.nodes.add_pod(pod);
    cluster.nodes.delete_pod(fmt::format("w-{}", i));
    cluster.run_for(5s);
    EXPECT_EQ(cluster.nodes.pod(pod).adapters(), cluster.wanted(kBase)) << "loads do not wait";
  }
  expect_within_budget();
}

TEST_P(StatusScaleSim, CreationSpecChangeAndDeletionDoNotWaitForTheBudget) {
  exhaust_budget();
  cluster.nodes.set_readiness("w-1", Readiness::kReady);
  cluster.apply_lora("new");
  cluster.run_for(2s);
  EXPECT_EQ(cluster.ready_of_total("new"), "33/33");
  cluster.edit_uri("new", "s3://adapters/v2");
  cluster.run_for(500ms);
  EXPECT_EQ(cluster.model("new")->status.observed_generation, 2);
  cluster.run_for(5s);
  EXPECT_EQ(cluster.condition("new", "Ready"), "True EndpointsDiscovered");
  cluster.delete_model("new");
  cluster.run_for(2s);
  EXPECT_FALSE(cluster.model("new"));
}

TEST_P(StatusScaleSim, ALoadThatNeedsAStoredStatusDoesNotWaitForTheBudget) {
  exhaust_budget();
  cluster.nodes.forget_adapters("w-5");
  cluster.run_for(15s);  // a list period and its jitter; less than the quiet period
  EXPECT_EQ(cluster.nodes.pod("w-5").adapters(), cluster.wanted(kBase));
}

TEST_P(StatusScaleSim, ACleanStopWritesWhatWaits) {
  exhaust_budget();
  cluster.stop_operator();
  EXPECT_EQ(cluster.endpoint_reason("m-0", "w-1"), "PodNotReady");
}

TEST_P(StatusScaleSim, TheNextOperatorUnloadsALoadOnAPodThatTheStatusDoesNotList) {
  exhaust_budget();
  cluster.nodes.set_readiness("w-1", Readiness::kReady);
  PodOptions slow = loading_for(30s);
  slow.flavour = WorkerFlavour{};  // finishes a load whose caller is gone
  const std::size_t posts = cluster.posts();
  cluster.nodes.add_pod("slow", slow);
  cluster.run_for(2s);
  ASSERT_EQ(cluster.posts(), posts + 1);
  ASSERT_EQ(cluster.endpoint_reason("m-0", "slow"), "");
  cluster.kill_operator();
  cluster.delete_model("m-0");
  cluster.start_operator();
  cluster.run_for(1min);
  EXPECT_CONVERGES(10min);
}

DYNAMOD_SIM_WORKLOAD(StatusScaleSim);

}  // namespace
}  // namespace dynamod::sim
