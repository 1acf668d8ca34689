// Random edits and faults under steady requests, checked against guarantees.h. Even seeds have
// strict agents. DYNAMOD_SIM_WITHOUT=KIND,KIND leaves actions out, and keeps the other choices.
#include <algorithm>
#include <array>
#include <iostream>
#include <ranges>

#include <fmt/format.h>

#include "base/system/env.h"
#include "sim/gateway/guarantees.h"
#include "sim/gateway/trainer.h"
#include "ui/rollout/edits.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using Spec = kinds::DynamoModelSpec;

constexpr std::uint64_t kActionRounds = 4;  // DYNAMOD_SIM_ROUNDS changes it
constexpr Duration kViewWindow = 10s;
constexpr std::array kModelNames = {"a", "b", "c"};
constexpr std::array kPlacements = {kOnEveryWorker, kOnDemandOnly, replicas(1), replicas(2),
                                    on_demand_keeping(1)};
constexpr std::array kBadContents = {Content::kMissing, Content::kNotFinite,
                                     Content::kRefusedByEngine};

// The kinds that are listed twice are twice as likely.
constexpr auto kActionKinds = std::to_array<std::string_view>({"source",
                                                               "source",
                                                               "bad-source",
                                                               "bad-source",
                                                               "placement",
                                                               "placement",
                                                               "scale",
                                                               "canary",
                                                               "promote",
                                                               "abort",
                                                               "undo",
                                                               "undo",
                                                               "pin",
                                                               "interval",
                                                               "reconcile",
                                                               "suspend",
                                                               "secret",
                                                               "wrong-secret",
                                                               "rename",
                                                               "recreate",
                                                               "overwrite",
                                                               "revoke",
                                                               "outage",
                                                               "slow",
                                                               "full-disk",
                                                               "kill-operator",
                                                               "kill-agent",
                                                               "kill-engine",
                                                               "kill-gateway",
                                                               "kill-pod",
                                                               "replace-workers",
                                                               "publish",
                                                               "publish",
                                                               "unload",
                                                               "zero",
                                                               "edit-at-zero",
                                                               "edit-at-zero"});
constexpr auto kEditsAtZero = std::to_array<std::string_view>(
    {"source", "bad-source", "bad-source", "wrong-secret", "canary", "promote", "undo", "rename"});

class RandomActionsSim : public GuaranteesTest {
 protected:
  explicit RandomActionsSim(Fleet fleet = Fleet::kPlain)
      : GuaranteesTest(GetParam() % 2 == 0, fleet) {
    const std::string without(base::Env::of_process().get("DYNAMOD_SIM_WITHOUT"));
    for (const auto word : std::views::split(without, ',')) {
      const std::string kind(word.begin(), word.end());
      EXPECT_THAT(kActionKinds, ::testing::Contains(kind));
      left_out_.insert(kind);
    }
  }

  void TearDown() override {
    environment.loop.await(trainer_.stop());
    GuaranteesTest::TearDown();
    if (HasFailure()) std::cerr << "The actions of seed " << GetParam() << ":\n" << actions_;
  }

  void play() {
    create_models();
    for (auto left = number_from_env("DYNAMOD_SIM_ROUNDS", kActionRounds); left > 0; --left)
      play_round();
    if (is_intact()) finish();
  }

  void create_models() {
    for (const char* name : kModelNames) {
      choice_ = choices_.next();
      models.create(name, pick(kPlacements));
    }
    trainer_.publish(1, Content::kGood);
    recover();
  }

  void play_round() {
    // Most actions of a round concern one model, so that they combine.
    const std::uint64_t favourite = choices_.next();
    for (auto left = choices_.between(3, 7); left > 0 && is_intact(); --left) {
      choice_ = choices_.next();
      const std::string_view kind = pick(kActionKinds);
      const std::string name =
          draw(4) == 0 ? pick(kModelNames) : kModelNames.at(favourite % kModelNames.size());
      const Duration pause = draw(3) == 0 ? draw(20) * 10ms : draw(600) * 10ms;
      if (!left_out_.contains(kind)) act(kind, name);
      run_for(pause);
    }
    if (!is_intact()) return;
    if (!std::ranges::all_of(kModelNames, [&](const char* name) { return looks_healthy(name); })) {
      log("wait, and compare the views");
      run_for(kReportLimit + kViewWindow);
      // A new operator first waits for the lease, and a lost pod for its removal.
      if (killed_at_ + kReportLimit + kViewWindow + 20s > now()) run_for(20s);
      for (const char* name : kModelNames) check_views(name, kViewWindow);
    }
    recover();
  }

  // Gives every model a good spec, and then deletes them all.
  void finish() {
    log("repair every model");
    for (const char* name : kModelNames) {
      note_circumstances();
      change_content(name);
      models.edit(name, [&](Spec& spec) {
        spec.source = kinds::ModelSource{.uri = models.upload_new_source(name)};
        spec.canary.reset();
        spec.suspend = false;
      });
      if (wants_no_copy(models.get(name))) models.set_placement(name, replicas(1));
    }
    recover();
    if (!is_intact()) return;
    run_for(35s);  // repeated events are written 30 s late
    const std::size_t writes = api_writes;
    run_for(15s);  // more than the operator's list period
    EXPECT_EQ(api_writes, writes) << "successful requests caused a write";

    log("delete every model");
    trainer_.check_unload();
    for (const char* name : kModelNames) models.remove(name);
    if (!left_out_.contains("kill-operator") && choices_.next() % 2 == 0) kill_operator();
    EXPECT_TRUE(eventually([&] { return environment.api.all("dynamomodels").empty(); }, 1min));
    // A restarted agent does not know whose its earlier demand copies are, and lets them expire.
    run_for(actions_.contains("kill-agent") ? 65s : 5s);
    expect_deleted_models_nowhere();
  }

 private:
  // Takes a number below `end` from the current action's choice.
  int draw(std::size_t end) {
    return static_cast<int>(std::exchange(choice_, choice_ / end) % end);
  }

  template <class Range>
  Range::value_type pick(const Range& from) {
    return from[static_cast<std::size_t>(draw(from.size()))];
  }

  void log(const std::string& text) {
    environment.note("ACTION " + text);
    actions_ += environment.lines().back() + "\n";
  }

  [[nodiscard]] bool looks_healthy(const std::string& name) {
    return !has_lasting_fault(name) && !has_broken_spec(name) && record(name).is_serving &&
           !store.was_overwritten(models.get(name).spec.source->uri);
  }

  void change_content(const std::string& name) {
    release(name);
    ++record(name).content_changes;
  }

  void recover() {
    if (!is_intact()) return;
    log("end the faults");
    note_circumstances();
    store.is_down = store.is_slow = false;
    store.refused_secrets = {kWrongSecret};
    for (WorkerPod* pod : kubelets.running()) pod->volume().is_full = false;
    const auto has_only_live_models = [&] {
      return std::ranges::none_of(environment.api.all("dynamomodels"), [](const json::value& one) {
        return find_json(one, "metadata.deletionTimestamp") != nullptr;
      });
    };
    if (!eventually(has_only_live_models, 1min))
      environment.violate("a deletion takes over a minute");
    for (const char* name : kModelNames) {
      // A request that has failed is not repeated by itself.
      const kinds::DynamoModel model = models.get(name);
      if (kube::is_condition_true(model.status.conditions, kinds::kFetchFailedCondition) &&
          !model.metadata.annotation(kinds::kReconcileAnnotation).empty()) {
        release(name);
        models.request_reconcile(name);
      }
      if (!eventually([&] { return has_converged(name); }, kRecoveryLimit) && is_intact())
        environment.violate(fmt::format("{} does not become what its spec asks for", name));
      check_answers(name);
      check_revisions(name);
      const Spec spec = models.get(name).spec;
      const Upload* upload = store.current(spec.source->uri);
      if (upload != nullptr && is_ready_with(name, upload->digest) &&
          spec.source->interval.empty() && killed_at_ + 30s < now())
        record(name).may_read_source = false;
    }
    if (is_intact()) trainer_.check_recovery();
  }

  void act(std::string_view kind, const std::string& name) {
    log(fmt::format("{} {}", kind, name));
    note_circumstances();
    const bool is_known = edit_content(kind, name) || edit_settings(kind, name) ||
                          break_source(kind, name) || train(kind) || break_process(kind);
    DYN_ASSERT(is_known);
    note_circumstances();
  }

  bool edit_content(std::string_view kind, const std::string& name) {
    const kinds::DynamoModel model = models.get(name);
    const auto apply = [&](const Result<Spec>& next) {
      if (next) models.edit(name, [&](Spec& spec) { spec = *next; });
    };
    if (kind == "source" || kind == "bad-source") {
      change_content(name);
      models.update_source(name, kind == "source" ? Content::kGood : pick(kBadContents));
    } else if (kind == "canary") {
      const std::string uri =
          models.upload_new_source(name, draw(3) == 0 ? pick(kBadContents) : Content::kGood);
      apply(rollout::set_canary(model, {.uri = uri, .weight = draw(3) * 50, .digest = ""}, {}));
    } else if (kind == "promote") {
      if (model.spec.canary) change_content(name);
      const Result<Spec> next = rollout::promote_canary(
          model, draw(4) == 0 ? rollout::Unready::kPromote : rollout::Unready::kRefuse, {});
      if (next) models.propose(name, *next, rollout::promotion_proposal(model));
    } else if (kind == "abort") {
      models.edit(name, [](Spec& spec) { spec.canary.reset(); });
    } else if (kind == "undo") {
      change_content(name);
      ++record(name).content_changes;  // it may add a pin
      if (const auto past = undo(name)) check_undo(name, *past);
    } else if (kind == "pin") {
      change_content(name);
      if (const Upload* upload = store.current(model.spec.source->uri))
        models.edit(name, [&](Spec& spec) { spec.source->digest = "sha256:" + upload->digest; });
    } else if (kind == "reconcile") {
      release(name);
      models.request_reconcile(name);
    } else if (kind == "recreate") {
      models.remove(name);
      if (draw(2) == 0) models.overwrite_source(name);
      models.create(name, pick(kPlacements));
    } else {
      return false;
    }
    return true;
  }

  bool edit_settings(std::string_view kind, const std::string& name) {
    if (kind == "placement") {
      models.set_placement(name, pick(kPlacements));
    } else if (kind == "scale") {
      const kinds::PlacementPolicy policy = models.get(name).spec.policy();
      const bool has_roles = environment.options.fleet == Fleet::kDisaggregated;  // of two each
      if (policy == kinds::PlacementPolicy::kReplicas)
        models.set_placement(name, replicas(1 + draw(has_roles ? 2 : 3)));
      if (policy == kinds::PlacementPolicy::kOnDemand)
        models.set_placement(name, on_demand_keeping(draw(3)));
    } else if (kind == "zero") {
      models.set_placement(name, replicas(wants_no_copy(models.get(name)) ? 1 + draw(2) : 0));
    } else if (kind == "edit-at-zero") {
      edit_at_zero(name);
    } else if (kind == "interval") {
      release(name);
      models.edit(name, [](Spec& spec) {
        spec.source->interval = spec.source->interval.empty() ? "20s" : "";
      });
    } else if (kind == "suspend") {
      models.edit(name, [](Spec& spec) { spec.suspend = !spec.suspend; });
    } else if (kind == "secret") {
      set_secret(name, fmt::format("{}-key-{}", name, ++suffix_));
    } else if (kind == "wrong-secret") {
      set_secret(name, kWrongSecret);
    } else if (kind == "rename") {
      models.edit(
          name, [&](Spec& spec) { spec.model_name = fmt::format("{}-name-{}", name, ++suffix_); });
    } else {
      return false;
    }
    return true;
  }

  // Some pauses are too short for the copies to be unloaded, or for the operator to see the edit.
  void edit_at_zero(const std::string& name) {
    models.set_placement(name, replicas(0));
    note_circumstances();
    run_for(draw(3) == 0 ? draw(20) * 10ms : draw(15) * 1s);
    if (const std::string_view kind = pick(kEditsAtZero); !left_out_.contains(kind))
      act(kind, name);
    run_for(draw(3) == 0 ? draw(20) * 10ms : draw(5) * 1s);
    note_circumstances();
    models.set_placement(name, pick(kPlacements));
  }

  bool break_source(std::string_view kind, const std::string& name) {
    if (kind == "overwrite") {
      models.overwrite_source(name, draw(4) == 0 ? Content::kNotFinite : Content::kGood);
      ++record(name).content_changes;
      record(name).was_overwritten = true;
      if (!record(name).may_read_source) record(name).unreleased.insert(models.latest_digest(name));
    } else if (kind == "revoke") {
      if (const auto secret = models.get(name).spec.source->secret_ref)
        store.refused_secrets.insert(secret->name);
    } else if (kind == "outage") {
      store.is_down = true;
    } else if (kind == "slow") {
      store.is_slow = true;
    } else if (kind == "full-disk") {
      for (WorkerPod* pod : kubelets.running()) pod->volume().is_full = draw(3) != 0;
    } else {
      return false;
    }
    return true;
  }

  // The calls go on beside the next actions.
  bool train(std::string_view kind) {
    if (kind == "publish") {
      const int steps = 1 + draw(6);
      trainer_.publish(steps, draw(3) == 0 ? pick(kBadContents) : Content::kGood);
    } else if (kind == "unload") {
      trainer_.unload();
    } else {
      return false;
    }
    return true;
  }

  bool break_process(std::string_view kind) {
    WorkerPod& pod = *pick(kubelets.running());
    if (kind == "kill-operator") {
      kill_operator();
    } else if (kind == "kill-gateway") {
      gateway_killed_at = now() + 1ms;
      environment.loop.await(pick(running_gateways())->stop());
      start_gateway();
    } else if (kind == "kill-agent" || kind == "kill-engine") {
      note_kill(pod);
      kubelets.crash(pod, kind == "kill-agent" ? Containers::kAgent : Containers::kEngine);
    } else if (kind == "kill-pod") {
      note_kill(pod);
      kubelets.add_pod(pod.is_prefill);
      kubelets.lose_pod(pod);
    } else if (kind == "replace-workers") {
      for (const char* name : kModelNames) release(name);
      workers_replaced_until = SteadyTime::max();
      replace_workers();
      workers_replaced_until = now();
    } else {
      return false;
    }
    killed_at_ = now();
    return true;
  }

  SimTrainer trainer_{environment, models, gateways, traffic};
  base::Rng choices_{GetParam()};  // apart from the loop's, on which timing has an effect
  std::uint64_t choice_ = 0;
  std::set<std::string, std::less<>> left_out_;
  std::string actions_;
  SteadyTime killed_at_ = SteadyTime::min();
  int suffix_ = 0;
};

TEST_P(RandomActionsSim, TheGuaranteesHold) {
  play();
}

DYNAMOD_SIM_WORKLOAD(RandomActionsSim);

// Of every four seeds, two have prefill and decode workers.
class DynamoActionsSim : public RandomActionsSim {
 protected:
  DynamoActionsSim()
      : RandomActionsSim(GetParam() % 4 < 2 ? Fleet::kDisaggregated : Fleet::kAggregated) {}
};

TEST_P(DynamoActionsSim, TheGuaranteesHold) {
  play();
}

DYNAMOD_SIM_WORKLOAD(DynamoActionsSim);

}  // namespace
}  // namespace dynamod::sim
