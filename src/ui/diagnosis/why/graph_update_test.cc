#include "ui/diagnosis/why/graph_update.h"

#include "ui/diagnosis/why/why_fixture.h"

namespace dynamod::diagnosis::why_tests {
namespace {

void pause_update(World& world, const char* reason, const char* models) {
  world.graph()["status"] = yaml(fmt::format(
      R"({{pausedBy: [{}], conditions: [{{type: UpdatePaused, status: "True", reason: {},
           message: The new workers cannot serve it.}}]}})",
      models, reason));
}

void ask_for_name(World& world, const char* name) {
  world.facts.name = name;
  world.facts.model = fail(Error::Kind::kNotFound, "no such model");
}

void set_graph_ready(World& world, const char* state, const char* status) {
  world.graph()["status"] = yaml(fmt::format(
      R"({{state: {}, conditions: [{{type: Ready, status: "{}", reason: r, message: it waits}}]}})",
      state, status));
}

TEST(WhyGraph, GivesTheWaysOnFromAPausedUpdate) {
  const char* revert = R"(-f "${GRAPH_FILE:?}")";
  expect_cases({
      {"a model that pauses it",
       [](World& world) {
         world.endpoint("RankTooHigh", "LoRA rank 64 is greater than max_lora_rank 16.");
         pause_update(world, "ModelNotServed", "other, my-lora");
       },
       kBroken,
       "update",
       "UpdatePaused",
       {"paused in graph g: The new workers cannot serve it.", "--max-lora-rank 64", revert,
        R"(patch dynamomodel my-lora --type=merge -p '{"spec":{"suspend":true}}')"}},
      {"a model without a failed copy",
       [](World& world) { pause_update(world, "ModelNotServed", "my-lora"); },
       kBroken,
       "update",
       "UpdatePaused",
       {"kubectl edit dgd/g", revert}},
      {"another model pauses it",
       [](World& world) {
         pause_update(world, "ModelNotServed", "other");
         world.facts.attention = {{.severity = view::Attention::Severity::kWarning,
                                   .summary = "Its update is paused.",
                                   .reason = view::kUpdatePaused}};
       },
       kWarning,
       "graph",
       "UpdatePaused",
       {"Its update is paused."}},
      {"a base model without an object",
       [](World& world) {
         pause_update(world, "FrontendRejectsWorkers", "");
         ask_for_name(world, kBase);
       },
       kBroken,
       "update",
       "UpdatePaused",
       {"kubectl logs -l ", revert}},
      {"a base model with an object",
       [](World& world) {
         pause_update(world, "FrontendRejectsWorkers", "");
         world.model().spec.model_type = kinds::ModelType::kBase;
       },
       kBroken,
       "update",
       "UpdatePaused",
       {"kubectl logs -l "}},
      {"the graph",
       [](World& world) {
         pause_update(world, "ModelNotServed", "a, b");
         ask_for_name(world, "dgd/g");
       },
       kBroken,
       "update",
       "UpdatePaused",
       {"DynamoGraphDeployment team/g", "patch dynamomodel a b "}},
  });
}

TEST(WhyGraph, FollowsTheReadyConditionOtherwise) {
  for (const auto& [state, status, verdict] :
       {std::tuple("successful", "True", kOk), std::tuple("pending", "False", kWaiting),
        std::tuple("failed", "False", kBroken)}) {
    World world;
    set_graph_ready(world, state, status);
    ask_for_name(world, "g");
    EXPECT_EQ(world.report().verdict(), verdict) << state;
    EXPECT_EQ(world.report().worst()->message, "it waits");
  }
}

TEST(WhyGraph, WarnsOfOtherBaseWeightsForTheGraphAndItsAdapters) {
  World world;
  set_graph_ready(world, "successful", "True");
  world.facts.attention = {{.severity = view::Attention::Severity::kWarning,
                            .subject = view::Attention::Subject::kGraph,
                            .name = "g",
                            .reason = view::kBaseWeightsChanged}};
  EXPECT_EQ(world.report().worst()->reason, "BaseWeightsChanged");
  ask_for_name(world, "g");
  EXPECT_EQ(world.report().worst()->reason, "BaseWeightsChanged");
}

}  // namespace
}  // namespace dynamod::diagnosis::why_tests
