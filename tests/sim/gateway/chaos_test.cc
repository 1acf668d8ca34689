// Random faults and changes under traffic. Requests may fail meanwhile, but the invariants hold,
// and the cluster recovers once the faults end.
#include <set>
#include <string>
#include <vector>

#include "sim/gateway/cluster.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kChaosSteps = 40;  // DYNAMOD_SIM_STEPS changes it

class ChaosSim : public ClusterTest {
 protected:
  template <class T>
  T pick(const std::vector<T>& from) {
    return from[environment.below(from.size())];
  }

  // The "demand-" models never keep a copy, so that each of their loads is one of demand.
  kinds::Placement placement_for(const std::string& name) {
    if (name.starts_with("demand-")) return kOnDemandOnly;
    return pick<kinds::Placement>({kOnEveryWorker, kOnDemandOnly, replicas(0), replicas(1),
                                   replicas(2), on_demand_keeping(1)});
  }

  void change_model() {
    const std::string name = environment.chance(50) ? pick(names) : names[environment.below(3)];
    const std::size_t change = environment.below(6);
    if (!models.is_live(name)) {
      models.create(name, placement_for(name));
    } else if (change == 0) {
      models.remove(name);
    } else if (change == 1) {
      models.remove(name);
      models.overwrite_source(name);
      models.create(name, placement_for(name));
    } else if (change == 2) {
      models.overwrite_source(name);
      overwritten.insert(name);
    } else if (change == 3) {
      models.update_source(name);
    } else {
      models.set_placement(name, placement_for(name));
    }
  }

  void disturb_worker() {
    WorkerPod& pod = *pick(kubelets.running());
    const std::size_t fault = environment.below(6);
    if (fault < 4) {
      using enum Containers;
      kubelets.crash(pod, pick<Containers>({kAgent, kAgent, kEngine, kBoth}));
      return;
    }
    kubelets.add_pod();
    if (fault == 4) {
      kubelets.delete_pod(pod);
    } else {
      kubelets.lose_pod(pod);
    }
  }

  void kill_gateway_or_leader() {
    if (environment.chance(50)) {
      environment.loop.await(pick(running_gateways())->stop());
      start_gateway();
    } else if (SimOperator* victim = leader()) {
      environment.note("kill " + victim->name());
      victim->kill();
      start_operator();
    }
  }

  void disturb_network() {
    const std::string worker = pick(kubelets.running())->address();
    const std::size_t fault = environment.below(6);
    if (fault == 0) {
      stop_api_server();
    } else if (fault <= 2) {
      freeze_view(*pick(running_gateways()));
    } else if (fault == 3) {
      environment.partition(pick(running_gateways())->name(), worker);
    } else if (leader() != nullptr) {
      environment.partition(leader()->name(), fault == 4 ? worker : kApiAddress);
    }
  }

  void step() {
    const std::size_t kind = environment.below(10);
    if (kind < 4) {
      change_model();
    } else if (kind < 6) {
      disturb_worker();
    } else if (kind < 7) {
      kill_gateway_or_leader();
    } else if (kind < 8) {
      disturb_network();
    } else if (kind < 9) {
      heal();
    } else {
      using enum Ailment;
      const auto ailment = pick<Ailment>({kNone, kErrors, kQueueFull, kSlow});
      pick(kubelets.running())->engine().routes().set(ailment);
    }
    run_for(environment.between(0s, environment.chance(30) ? 200ms : 4s));
  }

  std::vector<std::string> names = {"all", "replicas", "kept"};
  std::set<std::string> overwritten;
};

TEST_P(ChaosSim, InvariantsHoldAndTheClusterRecovers) {
  create_on_demand(16);
  for (const std::string& name : models.live_names()) names.push_back(name);
  create_kept();
  ASSERT_TRUE(settles(30s));
  std::vector<std::string> asked = names;
  asked.emplace_back(kBaseModel);
  traffic.start(asked, 6);
  for (auto left = number_from_env("DYNAMOD_SIM_STEPS", kChaosSteps); left > 0; --left) step();

  heal();
  traffic.finish();
  EXPECT_GT(traffic.answered(), 20U);
  (void)traffic.take_failures();
  // A pinned revision that was overwritten cannot be loaded until the user names a new source.
  for (const std::string& name : overwritten) {
    if (models.is_live(name)) models.update_source(name);
  }
  for (const std::string& name : models.live_names()) {
    if (models.get(name).spec.placement == replicas(0)) models.set_placement(name, replicas(1));
  }
  run_for(90s);  // leases, backoffs, and idle copies of old versions
  ASSERT_TRUE(settles(12min));
  run_for(30s);
  expect_deleted_models_nowhere();

  expect_latest_weights();
  run_for(15s);  // The first load of a version writes its digest.
  const std::size_t writes = api_writes;
  expect_latest_weights();
  run_for(15s);  // more than the operator's list period
  EXPECT_EQ(api_writes, writes) << "traffic caused a write";
}

DYNAMOD_SIM_WORKLOAD(ChaosSim);

}  // namespace
}  // namespace dynamod::sim
