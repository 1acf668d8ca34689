// Each round brings a graph into a random phase of idling, and applies a random action while
// requests arrive. Afterwards every name must answer, and the workers must stop again.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/clock.h"
#include "kinds/worker/idle_state.h"
#include "sim/gateway/environment.h"
#include "sim/gateway/kubelets.h"
#include "sim/gateway/models.h"
#include "sim/gateway/worker_pod.h"
#include "sim/graph/deployments.h"
#include "sim/graph/graph_cluster.h"
#include "sim/seeds.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kDayRounds = 8;  // DYNAMOD_SIM_ROUNDS changes it.
constexpr auto kPhases = std::to_array<std::string_view>({"busy", "stopping", "idle", "waking"});
constexpr auto kDayActions = std::to_array<std::string_view>(
    {"kill-operator", "kill-gateway", "delete-gateway", "hide-gateway", "kill-agent", "kill-engine",
     "delete-worker", "api-outage", "store-outage", "scale", "edit-workers", "edit-model",
     "overwrite-folder"});

class RandomDaysSim : public GraphTest {
 protected:
  void play() {
    models.create("all", kOnEveryWorker);
    models.create("replicas", replicas(1));
    models.create("demand", kOnDemandOnly);
    annotate_graph(kinds::kIdleAfterAnnotation, fmt::format("{}s", kIdleAfter.count()));
    pass(3s);
    ASSERT_TRUE(serves(30s));
    add_folder();
    ASSERT_EQ(ask("team/0"), folders_.at("team/0"));
    for (auto left = number_from_env("DYNAMOD_SIM_ROUNDS", kDayRounds); left > 0; --left) {
      const std::string_view phase = pick(kPhases);
      action_ = pick(kDayActions);
      const std::string round = fmt::format("{} while {}", action_, phase);
      SCOPED_TRACE(round);
      environment.note("next: " + round);
      enter(phase);
      if (!HasFailure()) play_round();
      if (HasFailure() || !environment.violations().empty()) return;
    }
  }

 private:
  template <class Choices>
  Choices::value_type pick(const Choices& choices) {
    return choices.at(environment.below(choices.size()));
  }

  std::string add_folder() {
    std::string name = fmt::format("team/{}", folders_.size());
    folders_[name] = models.copy_to_folder(name);
    return name;
  }

  void send_any() {
    const std::array<std::string, 5> names = {
        kBaseModel, "all", "replicas", "demand",
        fmt::format("team/{}", environment.below(folders_.size()))};
    send(environment.chance(15) ? add_folder() : pick(names));
  }

  void enter(std::string_view phase) {
    if (phase == "stopping") pass(kIdleAfter + environment.between(-1s, 3s));
    if (phase == "idle" || phase == "waking") ASSERT_TRUE(sleeps(kIdleLimit + 20s));
    if (phase == "busy" || phase == "waking") send_any();
    if (phase == "waking") pass(environment.between(0s, deployments.start_time + 3s));
  }

  void play_round() {
    act();
    for (auto left = environment.below(4); left > 0; --left) {
      pass(environment.between(0s, environment.chance(50) ? 200ms : 8s));
      send_any();
    }
    pass(environment.between(0s, 20s));
    end_fault();
    for (const std::string& failure : finish_requests())
      EXPECT_TRUE(is_excused(failure)) << failure;
    if (action_ == "api-outage" || action_ == "kill-operator") pass(kControlPlaneRecovery);
    if (action_ == "store-outage") pass(1min);
    if (!HasFailure()) check_recovery();
  }

  void act() {
    GraphPod& gateway = *pick(deployments.gateway_pods());
    if (action_ == "kill-operator") {
      restart_operator();
    } else if (action_ == "api-outage") {
      begin_api_outage();
    } else if (action_ == "hide-gateway") {
      hide_gateway(*(hidden_ = &gateway));
    } else if (action_ == "kill-gateway") {
      rules.graph_stays_ready = false;
      killed_gateway_ = gateway.gateway->name();
      deployments.crash_gateway(gateway);
    } else if (action_ == "delete-gateway") {
      rules.graph_stays_ready = false;
      deployments.delete_pod(gateway);
    } else {
      rules.graph_stays_ready = rules.models_stay_ready = false;
      disturb_workers();
    }
  }

  // The stand-in for the Deployment controller cannot hold old pods, as Dynamo's updates need.
  void disturb_workers() {
    const std::vector<WorkerPod*> running = kubelets.running();
    const std::vector<GraphPod*> pods = deployments.worker_pods();
    if (action_ == "kill-agent" && !running.empty())
      kubelets.crash(*pick(running), Containers::kAgent);
    if (action_ == "kill-engine" && !running.empty()) kill_engine(*pick(running), running);
    if (action_ == "delete-worker" && !pods.empty()) deployments.delete_pod(*pick(pods));
    if (action_ == "store-outage") store.is_down = true;
    if (action_ == "scale") scale_workers(1 + static_cast<int>(environment.below(3)));
    if (action_ == "edit-workers" && !environment.options.has_frontend()) edit_workers();
    if (action_ == "overwrite-folder") folders_["team/0"] = models.copy_to_folder("team/0");
    if (action_ == "edit-model") {
      rules.allow_wake();
      models.update_source(pick(models.live_names()));
    }
  }

  void kill_engine(WorkerPod& victim, const std::vector<WorkerPod*>& running) {
    lost_only_engine_ = std::ranges::count(running, victim.is_prefill, &WorkerPod::is_prefill) == 1;
    kubelets.crash(victim, Containers::kEngine);
  }

  void end_fault() {
    if (action_ == "api-outage") end_api_outage();
    if (action_ == "hide-gateway") reveal_gateway(*hidden_);
    store.is_down = false;
  }

  // These are the only failures without a healthy path.
  [[nodiscard]] bool is_excused(const std::string& failure) const {
    if (action_ == "kill-gateway") return failure.contains(" through " + killed_gateway_ + ":");
    // Dynamo's frontend answers so until it notices that the only engine of a role has died.
    if (action_ == "kill-engine" && lost_only_engine_ && failure.contains(R"("message":"gone")"))
      return true;
    if (action_ == "kill-agent" || action_ == "kill-engine")
      return failure.ends_with("the answer broke off");
    if (action_ == "store-outage") return !failure.contains(kBaseModel + std::string(" through"));
    if (action_ == "api-outage") return failure.contains(" for team/") && failure.contains("503");
    return false;
  }

  void check_recovery() {
    for (const SteadyTime end = now() + kFolderLimit; action_ == "overwrite-folder"; pass(3s)) {
      const std::string answer = ask("team/0");
      if (answer == folders_.at("team/0")) break;
      ASSERT_THAT(answer, ::testing::Not(::testing::HasSubstr(" through ")));
      ASSERT_LT(now(), end);
    }
    // Requests keep the workers awake until all of them are ready.
    const auto has_recovered = [&] {
      EXPECT_EQ(ask(kBaseModel), "base");
      return HasFailure() || is_serving();
    };
    (void)eventually(has_recovered, 2min);
    // The last write of an update comes a little later, and takes readiness away for a moment.
    if (action_ == "edit-workers") pass(5s);
    ASSERT_TRUE(serves(0s));
    pass(1s);
    for (const auto& [name, weights] : folders_) {
      EXPECT_EQ(ask(name), weights);
      EXPECT_EQ(objects_of(name).size(), 1) << name;
    }
    for (const std::string& name : models.live_names())
      EXPECT_EQ(ask(name), models.latest_digest(name));
  }

  std::map<std::string, std::string> folders_;  // Each name has the digest of its latest files.
  std::string_view action_;
  std::string killed_gateway_;
  bool lost_only_engine_ = false;
  GraphPod* hidden_ = nullptr;
};

TEST_P(RandomDaysSim, RequestsAreAnsweredAndWorkersStopAgain) {
  play();
  if (!HasFailure()) EXPECT_TRUE(sleeps(kIdleLimit + 20s));
}

DYNAMOD_SIM_WORKLOAD(RandomDaysSim);

}  // namespace
}  // namespace dynamod::sim
