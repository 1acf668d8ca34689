// The operations poll the stored objects, as the commands do.
#include "sim/gateway/version_cluster.h"

#include <algorithm>
#include <iostream>

#include "kube/condition.h"
#include "ui/rollout/edits.h"
#include "ui/rollout/progress.h"

namespace dynamod::sim {

using namespace std::chrono_literals;

bool is_degraded(const kinds::DynamoModel& model) {
  const auto* found = kube::find_condition(model.status.conditions, kinds::kDegradedCondition);
  return found != nullptr && found->status == kube::ConditionStatus::kTrue;
}

bool wants_no_copy(const kinds::DynamoModel& model) {
  return model.spec.placement == replicas(0);
}

VersionTest::VersionTest(bool is_strict, placement::Slots slots, Fleet fleet)
    : ClusterTest({.operators = 1,
                   .slots = slots,
                   .cache_eviction_percent = 0,
                   .is_strict = is_strict,
                   .fleet = fleet,
                   .has_publishing = true}),
      probes(environment, models, gateways, traffic) {
  store.refused_secrets.insert(kWrongSecret);
  probes.start();
}

void VersionTest::TearDown() {
  environment.loop.await(probes.stop());
  ClusterTest::TearDown();
  if (!HasFailure()) return;
  constexpr std::size_t kModelsShown = 4;
  const auto documents = environment.api.all("dynamomodels");
  for (std::size_t i = 0; i < std::min(kModelsShown, documents.size()); ++i)
    std::cerr << encode_json(documents[i]) << "\n";
}

bool VersionTest::eventually(const std::function<bool()>& is_done, Duration limit) {
  const SteadyTime end = now() + limit;
  while (!is_done()) {
    if (now() >= end || !is_intact()) return false;
    run_for(1s);
  }
  return true;
}

std::string VersionTest::serve(const std::string& name, const kinds::Placement& placement) {
  models.create(name, placement);
  std::string weights = models.latest_digest(name);
  EXPECT_TRUE(eventually([&] { return is_ready_with(name, weights); }, 30s)) << name;
  return weights;
}

void VersionTest::set_secret(const std::string& name, const std::string& secret) {
  models.edit(name,
              [&](kinds::DynamoModelSpec& spec) { spec.source->secret_ref = {.name = secret}; });
}

Result<kinds::PastSource> VersionTest::undo(const std::string& name) {
  const auto wait_for = [&](rollout::Progress (*progress)(const kinds::DynamoModel&)) {
    return eventually([&] { return progress(models.get(name)).stage != rollout::Stage::kWaiting; },
                      1min);
  };
  if (!wait_for(rollout::observed_progress))
    return fail(Error::Kind::kTimeout, "the operator has not seen the last change");
  TRY(const rollout::Undo plan, rollout::plan_undo(models.get(name), models.history(name), 0, {}));
  kinds::DynamoModelSpec spec = models.get(name).spec;
  spec.source = plan.source;
  models.propose(name, spec, plan.proposal);
  (void)wait_for(rollout::source_progress);
  return plan.past.data;
}

void VersionTest::replace_workers() {
  for (WorkerPod* pod : kubelets.running()) {
    kubelets.add_pod(pod->is_prefill);
    run_for(environment.between(1s, 3s));
    kubelets.delete_pod(*pod);
    EXPECT_TRUE(environment.loop.run_until([pod] { return pod->is_gone; }, 1min));
  }
}

void VersionTest::kill_operator() {
  environment.note("kill " + operators.back()->name());
  operators.back()->kill();
  start_operator();
}

bool VersionTest::is_ready_with(const std::string& name, const std::string& weights) const {
  const kinds::DynamoModel model = models.get(name);
  return kinds::assess(model).health == kinds::Health::kReady && !is_degraded(model) &&
         !kinds::is_update_pending(model) && probes.last_weights(name) == weights;
}

void VersionTest::expect_served(const std::string& name, SteadyTime since,
                                const std::string& weights) {
  std::size_t answers = 0;
  for (const Probe& probe : probes.of(name, since)) {
    if (probe.ended == SteadyTime::max()) {
      ASSERT_LT(now() - probe.begun, 5s) << "a request for " << name << " is held";
      continue;
    }
    ASSERT_EQ(probe.error, "");
    ASSERT_TRUE(weights.empty() || probe.weights == weights) << name << " has other weights";
    ++answers;
  }
  EXPECT_GT(answers, 0U) << name;
}

}  // namespace dynamod::sim
