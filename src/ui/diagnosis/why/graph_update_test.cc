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

TEST(WhyGraph, ReportsTheConditionIdle) {
  for (const auto& [reason, verdict] :
       {std::pair("Idle", kOk), std::pair("InUse", kOk), std::pair("Waking", kWaiting),
        std::pair("OnlyInCache", kWarning), std::pair("NoGateway", kWarning),
        std::pair("InvalidDuration", kWarning), std::pair("GatewayUnreachable", kWarning),
        std::pair("WakeFailed", kBroken)}) {
    World world;
    world.graph()["status"] = yaml(fmt::format(
        R"({{state: successful, conditions: [{{type: Ready, status: "True"}},
             {{type: Idle, status: "False", reason: {}, message: The cause.}}]}})",
        reason));
    ask_for_name(world, "g");
    EXPECT_EQ(world.report().verdict(), verdict) << reason;
    EXPECT_THAT(report_text(world.report()), HasSubstr("The cause.")) << reason;
  }
}

void set_idle_state(World& world, kinds::IdleState state) {
  world.facts.base = {.idle_state = state, .idle_text = "The state.", .idle_graph = "g"};
}

TEST(WhyIdle, AsksForNothingWhileTheWorkersAreIdle) {
  World world;
  world.no_pods();
  world.condition("Ready", "Idle", "", kube::ConditionStatus::kTrue);
  set_idle_state(world, kinds::IdleState::kIdle);
  for (const bool asks_for_base : {false, true}) {
    if (asks_for_base) ask_for_name(world, kBase);
    const std::string text = report_text(world.report());
    EXPECT_EQ(world.report().verdict(), kOk) << text;
    EXPECT_THAT(text, HasSubstr("The state."));
    EXPECT_THAT(text, Not(HasSubstr("Fix")));
  }
}

TEST(WhyIdle, TellsAWakeFromItsFailure) {
  using enum kinds::IdleState;
  const char* no_image = "state: {waiting: {reason: ImagePullBackOff, message: not found}}";
  expect_cases({
      {"it waits for a GPU",
       [](World& world) {
         world.facts.workers.items.pop_back();
         world.pod_status(
             R"(conditions: [{type: PodScheduled, status: "False", reason: Unschedulable}])");
         set_idle_state(world, kWaking);
       },
       kWaiting,
       "idling",
       "Waking",
       {"The state.", "Nothing is wrong."}},
      {"a pod fails before the operator has noticed",
       [no_image](World& world) {
         world.container_status(no_image);
         set_idle_state(world, kWaking);
       },
       kBroken,
       "pods",
       "ImageUnavailable",
       {"Correct the image's name"}},
      {"a pod cannot start",
       [no_image](World& world) {
         world.container_status(no_image);
         set_idle_state(world, kWakeFailed);
       },
       kBroken,
       "idling",
       "WakeFailed",
       {"cannot wake; w-0: ImagePullBackOff", "Correct the image's name"}},
      {"no pod can be created",
       [](World& world) {
         world.no_pods();
         set_idle_state(world, kWakeFailed);
       },
       kBroken,
       "idling",
       "WakeFailed",
       {"The state.", "describe dgd/g"}},
      {"the model had failed before",
       [](World& world) {
         world.no_pods();
         world.condition("Ready", "SourceNotFound");
         set_idle_state(world, kIdle);
       },
       kBroken,
       "source",
       "SourceNotFound",
       {"The state."}},
  });
}

TEST(WhyFolder, AdvisesNoEditOfTheGatewaysObject) {
  for (const char* reason :
       {"SourceNotFound", "SourceDenied", "SourceChanged", "InvalidAdapter", "NameConflict"}) {
    World world;
    world.add_agent();
    world.model().metadata.labels.emplace("dynamod.dev/from-folder", "true");
    world.endpoint(reason);
    const Report report = world.report();
    EXPECT_EQ(report.worst()->reason, reason);
    EXPECT_THAT(report.worst()->remedy.advice, HasSubstr("folder")) << reason;
    EXPECT_THAT(report.worst()->remedy.fix, ::testing::IsEmpty()) << reason;
  }
}

TEST(WhyFolder, SaysThatARequestCreatesAMissingModel) {
  World world;
  world.facts.gateways.items = {
      yaml("spec: {containers: [{args: [gateway, --adapters-from=acme/=s3://loras/]}]}")};
  ask_for_name(world, "acme/support");
  EXPECT_THAT(report_text(world.report()), HasSubstr("ask acme/support Hello"));
  ask_for_name(world, "other/support");
  EXPECT_THAT(report_text(world.report()), Not(HasSubstr("folder")));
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
