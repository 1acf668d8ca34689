// A model with workers and the memory of its trials, for tests that follow it over several plans.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controllers/model/planning/test_world.h"
#include "controllers/model/state/describe.h"
#include "controllers/model/status/report.h"

namespace dynamod::controllers::model {

using Ensured = worker::EnsureOutcome::Kind;

// The model "x" has the accepted source s3://b/x. It is kept on the workers in `holders`.
struct Scene {
  Scene() {
    model.status.accepted = {.model_name = "x", .source_hash = source_hash("s3://b/x")};
    model.status.observed_generation = model.metadata.generation;
    for (const std::string name : {"w-0", "w-1", "w-2"}) {
      WorkerView& one = workers.emplace_back(*worker(name).get().worker);
      one.origin = "http://" + name;
      one.key = 0;
      one.predates_process = false;
      one.traits = {.has_agent = true, .holds_versions = true, .has_gateway = true};
    }
  }

  void make_on_demand() {
    model.spec.placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand};
    model.status.accepted->revision = "r0";
    model.status.accepted->policy = kinds::PlacementPolicy::kOnDemand;
    holders.clear();
  }

  [[nodiscard]] ModelWorld world() const {
    std::vector<EndpointBuilder> endpoints;
    for (const WorkerView& one : workers) {
      const std::string pod = one.pod_name.str();
      if (!holders.contains(pod)) continue;
      endpoints.push_back(worker(pod).lists("x", held_uri).with([&](TestEndpoint& view) {
        view.traits.is_sick = one.traits.is_sick;
      }));
    }
    ModelWorld seen = world_of(ModelBuilder(model), applied, endpoints);
    seen.source = describe_source(policy, model, applied);
    seen.source.resolution = resolution;
    if (model.spec.canary) seen.canary = describe_canary(policy, model);
    seen.canary.resolution = canary_resolution;
    seen.workers = std::make_shared<const std::vector<WorkerView>>(workers);
    seen.demand = demand;
    seen.trials = trials;
    seen.frontends = frontends;
    if (is_placed(model))
      seen.placement = PlacementView{.groups = {0}, .routing = Routing::kPresent};
    return seen;
  }

  [[nodiscard]] Decided plan() const { return decide(world(), now); }

  // The pods that the track's trial calls now.
  [[nodiscard]] std::vector<std::string> calls(Track track) const {
    std::vector<std::string> pods;
    const Decided decided = plan();
    for (const TrialPlan& trial : decided.agenda.trials) {
      if (trial.track != track) continue;
      for (const TrialCall& call : trial.calls) pods.push_back(call.worker->pod_name.str());
    }
    return pods;
  }

  // The worker answers a call of the trial that is planned on this track.
  void answer(Track track, const std::string& pod, const worker::EnsureOutcome& outcome) {
    const std::vector<TrialPlan> planned = plan().agenda.trials;
    const TrialPlan& trial = planned.at(static_cast<std::size_t>(
        std::ranges::find(planned, track, &TrialPlan::track) - planned.begin()));
    TrialProgress& progress = trials[track];
    if (!is_same_trial(progress.version, trial.version))
      progress = {.version = trial.version, .since = now.steady};
    TrialCopy& copy = progress.copies[pod + "-uid"];
    record_call(copy, {}, trial.attempt, now.steady);
    record_answer(copy, track, outcome, now.steady);
  }

  // Writes the status, and returns the reasons of the events.
  std::string store() {
    const ModelWorld seen = world();
    const ModelReport report = report_model(seen, decide(seen, now), now, announced);
    if (report.premature) return "premature";
    model.status = report.status;
    announced = report.announced;
    std::string reasons;
    for (const ModelEvent& event : report.events) {
      if (event.reason != "EndpointsReady") reasons += (reasons.empty() ? "" : " ") + event.reason;
    }
    return reasons;
  }

  void wait(Duration time) { now = {now.steady + time, now.wall + time}; }

  kinds::DynamoModel model = lora("x").get();
  std::optional<Applied> applied;
  kinds::SourcePolicy policy;
  std::vector<WorkerView> workers;
  std::set<std::string> holders = {"w-0", "w-1"};
  std::string held_uri = "s3://b/x";
  Resolution resolution;
  Resolution canary_resolution;
  std::vector<DemandReport> demand;
  std::map<Track, TrialProgress> trials;
  std::vector<FrontendList> frontends;
  Announced announced;
  PlanTime now = kPlanTime;
};

}  // namespace dynamod::controllers::model
