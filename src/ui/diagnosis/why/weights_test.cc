// What `why` says about a base model's weights, and about the workers that wait for them.
#include <functional>

#include <gmock/gmock.h>

#include "protocol/weights/orders.h"
#include "ui/diagnosis/why/why_fixture.h"

namespace dynamod::diagnosis::why_tests {

namespace {

// Makes the model a pinned base model that both workers name, of which w-0 has `reason`.
void manage_weights(World& world, const std::string& reason) {
  world.model().metadata.name = world.facts.name = "qwen3";
  world.model().spec.model_type = kinds::ModelType::kBase;
  kinds::WeightsStatus& status =
      world.model().status.weights.emplace(kinds::WeightsStatus{.revision = "abc",
                                                                .digest = "sha256:d",
                                                                .files = 9,
                                                                .size_bytes = 3LL << 30,
                                                                .reason = reason,
                                                                .ready_workers = 2,
                                                                .total_workers = 2});
  for (json::object& pod : world.facts.workers.items) {
    pod["metadata"].at("annotations").as_object()["dynamod.dev/weights"] = "qwen3";
    pod["spec"].as_object()["initContainers"] = yaml("a: [{name: dynamod-agent}]")["a"];
  }
  if (reason != "Verified") {
    status.ready_workers = 1;
    status.workers = {{"w-0", reason, "the cause", 1 << 30, 1 << 20, 1 << 29}};
    world.starting_for(1h);
    world.facts.workers.items[0]["status"]
        .at("conditions")
        .as_array()
        .push_back(
            yaml("{type: dynamod.dev/WeightsReady, status: 'False', message: 'qwen3: the cause', "
                 "reason: " +
                 reason + "}"));
    world.condition("Ready", reason, "w-0: the cause");
  }
  world.facts.weights_pods = world.facts.workers;
}

TEST(Why, ExplainsBaseWeights) {
  const auto managed = [](
                           const char* reason, std::function<void(World&)> more = [](World&) {}) {
    return [=](World& world) {
      manage_weights(world, reason);
      more(world);
    };
  };
  expect_cases({
      {"verified", managed("Verified"), kOk, "model", "", {"revision abc", "digest sha256:d"}},
      {"a long download is no failure",
       managed("Downloading"),
       kWaiting,
       "weights",
       "Downloading",
       {"1.1 GB of 3.2 GB (1.0 MB from the source, 536.9 MB from peers)"}},
      {"an agent that never starts",
       managed("WorkerStarting"),
       kBroken,
       "weights",
       "PodNotReady",
       {}},
      {"no space", managed("NoSpace"), kBroken, "weights", "NoSpace", {"weights-size=4Gi"}},
      {"pinned source",
       managed("SourceChanged"),
       kBroken,
       "weights",
       "SourceChanged",
       {"a new DynamoModel", "dynamod.dev/retry", "-c dynamod-agent"}},
      {"unpinned source",
       managed("SourceNotFound", [](World& w) { w.model().status.weights->revision = ""; }),
       kBroken,
       "weights",
       "SourceNotFound",
       {R"("uri")"}},
      {"withheld code",
       managed("Verified",
               [](World& w) {
                 w.model().status.weights->code_files = 2;
                 w.container_status("state: {terminated: {exitCode: 1}}");
                 w.facts.weights_pods = w.facts.workers;
               }),
       kBroken,
       "pods",
       "Crashing",
       {"write qwen3@sha256:d in"}},
      {"withheld code beside a failure",
       managed("NoSpace",
               [](World& w) {
                 w.model().status.weights->code_files = 2;
                 w.facts.weights_pods.items[1]["status"] =
                     yaml("containerStatuses: [{name: main, state: {terminated: {exitCode: 1}}}]");
               }),
       kBroken,
       "weights",
       "NoSpace",
       {"w-1 crashes", "qwen3@sha256:d"}},
      {"missing",
       managed("WeightsNotFound",
               [](World& w) { w.facts.model = fail(Error::Kind::kNotFound, "not found"); }),
       kBroken,
       "model",
       "WeightsNotFound",
       {"w-0, w-1 name it", "add --type=base qwen3"}},
      {"in use",
       managed("Verified",
               [](World& w) {
                 w.model().metadata.deletion_timestamp = kNow - 1h;
                 w.model().metadata.finalizers = {"dynamod.dev/weights"};
               }),
       kWaiting,
       "deletion",
       "WeightsInUse",
       {"w-0, w-1"}},
      {"an adapter without its type",
       [](World& w) { w.model().spec.model_type = kinds::ModelType::kBase; },
       kBroken,
       "weights",
       "WeightsUnused",
       {"modelType: lora"}},
      {"unused",
       [](World& w) {
         w.model().spec.model_type = kinds::ModelType::kBase;
         w.model().spec.model_name = w.model().spec.base_model_name;
       },
       kWarning,
       "weights",
       "WeightsUnused",
       {"dynamod.dev/weights=my-lora"}},
      {"an adapter's worker",
       managed("NoSpace",
               [](World& w) {
                 w.facts.model = World().model();
                 w.endpoint("PodNotReady");
               }),
       kBroken,
       "pods",
       "NoSpace",
       {"why qwen3"}},
  });
}

TEST(Why, AdvisesOnEveryFailureOfBaseWeightsWithoutSpeakingOfAdapters) {
  for (const lora::Reason reason : weights::all_reasons()) {
    const std::string_view word = to_string(reason);
    if (!weights::is_failure(reason)) continue;
    World world;
    manage_weights(world, std::string(word));
    const Report report = world.report();
    const std::string text = report_text(report);
    SCOPED_TRACE(text);
    EXPECT_EQ(report.verdict(), kBroken);
    EXPECT_EQ(report.worst()->reason, word);
    for (const char* wrong : {"adapter", "dynamod check", "names no cause", "planted"})
      EXPECT_THAT(text, Not(HasSubstr(wrong)));
    EXPECT_FALSE(report.worst()->remedy.fix.empty() && report.worst()->remedy.inspect.empty());
  }
}

}  // namespace

}  // namespace dynamod::diagnosis::why_tests
