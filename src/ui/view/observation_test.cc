// From objects and workers' lists to the view.
#include "ui/view/observation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "protocol/lora/endpoint_reason.h"
#include "ui/view/model_health.h"

namespace dynamod::view {

namespace {

using kinds::DynamoModel;
using Lines = std::vector<std::string>;
using enum kube::ConditionStatus;

kube::Condition condition(std::string type, kube::ConditionStatus status, std::string reason) {
  return {.type = std::move(type), .status = status, .reason = std::move(reason)};
}

// Endpoint i is on the pod "wi".
DynamoModel adapter(const std::string& name, const Lines& reasons) {
  DynamoModel model{.metadata = {.name = name, .ns = "ns", .uid = "uid-" + name},
                    .spec = {name, "base", kinds::ModelType::kLora, {{.uri = "s3://b/" + name}}}};
  kinds::DynamoModelStatus& status = model.status;
  for (const std::string& reason : reasons) {
    status.endpoints.push_back({.pod_name = fmt::format("w{}", status.total_endpoints++),
                                .ready = reason == "Loaded",
                                .reason = reason});
    if (reason == "Loaded") ++status.ready_endpoints;
  }
  const bool is_ready = status.ready_endpoints == status.total_endpoints;
  status.conditions = {condition("Ready", is_ready ? kTrue : kFalse, "NotReady")};
  return model;
}

DynamoModel with(DynamoModel model, kube::Condition added) {
  kube::set_condition(model.status.conditions, std::move(added), {});
  return model;
}

class BuildView : public ::testing::Test {
 protected:
  void add_worker(const std::string& name, std::string_view list, bool is_ready = true) {
    kube::Pod pod{.metadata = {.name = name, .ns = "ns"}};
    pod.metadata.labels.emplace(kinds::kBaseModelHashLabel, lora::base_model_hash("base"));
    pod.status.conditions = {{.type = "Ready", .status = is_ready ? kTrue : kFalse}};
    observation.workers->push_back(std::make_shared<kube::Pod>(pod));
    if (list.empty()) return;
    readings[{"ns", name}] = {.state = Reading::State::kAnswered,
                              .list = read_worker_list(list, texts).value()};
  }

  void add_model(const DynamoModel& model) {
    observation.models.push_back(std::make_shared<DynamoModel>(model));
  }

  [[nodiscard]] View build() const { return build_view(observation, readings); }

  [[nodiscard]] Lines copies() const {
    Lines lines;
    const View view = build();
    for (const Copy& copy : view.models.at(0).copies) {
      lines.push_back(fmt::format("{} {} {} {}", copy.worker.view(), to_string(copy.role),
                                  to_string(copy.state), copy.bytes_done));
    }
    return lines;
  }

  Observation observation{.connection = {Connection::State::kConnected}, .workers = Pods()};
  Readings readings;
  TextPool texts;
};

TEST(DescribeHealth, AddsWordsAndTimeLimitsToTheAssessment) {
  const DynamoModel ready = adapter("a", {"Loaded"});
  DynamoModel suspended = adapter("a", {"Suspended"});
  suspended.spec.suspend = true;
  const std::vector<std::pair<DynamoModel, std::string>> cases = {
      {{.metadata = {.deletion_timestamp = WallTime()}}, "Progressing Deleting It is being"},
      {{.metadata = {.deletion_timestamp = WallTime(std::chrono::minutes(-5))}},
       "Degraded DeletionStuck A finalizer"},
      {{}, "Progressing Pending It is waiting for the operator."},
      {{.metadata = {.creation_timestamp = WallTime()}}, "Failed NoStatus No operator"},
      {ready, "Ready Ready It is ready on 1 worker."},
      {adapter("a", {"RankTooHigh"}), "Failed RankTooHigh The adapter's rank exceeds"},
      {suspended, "Suspended Suspended It is suspended and no worker has it"},
      {with(ready, condition("Ready", kUnknown, "New")), "Degraded New The reason is New."},
      {with(ready, condition("Degraded", kTrue, "UpdateFailed")),
       "Degraded UpdateFailed Its last update has failed."},
      {with(ready, condition("CanaryReady", kFalse, "NoEffect")),
       "Degraded NoEffect The canary gets no requests: the adapter"},
  };
  for (const auto& [model, expected] : cases) {
    Model row;
    describe_health(model, WallTime(std::chrono::minutes(2)), row);
    const std::string text =
        fmt::format("{} {} {}", to_string(row.health), row.reason, row.summary);
    EXPECT_TRUE(text.starts_with(expected)) << text;
  }
}

class IdleView : public BuildView {
 protected:
  IdleView() {
    graph->metadata = {.name = "g", .ns = "ns"};
    observation.graphs = {graph};
  }

  void record(const char* state) {
    kinds::DynamoComponentDeployment component{.metadata = {.name = "g-w", .ns = "ns"}};
    component.metadata.labels.emplace(kinds::kGraphDeploymentLabel, "g");
    component.metadata.annotations.emplace(kinds::kIdleStateAnnotation, state);
    component.spec.model_ref = {.name = "base"};
    observation.components = {std::make_shared<kinds::DynamoComponentDeployment>(component)};
  }

  kube::Pod& add_pod(const char* node, bool is_ready) {
    const auto pod = std::make_shared<kube::Pod>(kube::Pod{.metadata = {.name = "w0", .ns = "ns"}});
    pod->metadata.labels.emplace(kinds::kBaseModelHashLabel, lora::base_model_hash("base"));
    pod->metadata.labels.emplace(kinds::kGraphDeploymentLabel, "g");
    pod->metadata.annotations.emplace(kinds::kBaseModelAnnotation, "base");
    pod->spec.node_name = node;
    pod->status.conditions = {{.type = "Ready", .status = is_ready ? kTrue : kFalse}};
    observation.workers = Pods{pod};
    return *pod;
  }

  std::shared_ptr<kinds::DynamoGraphDeployment> graph =
      std::make_shared<kinds::DynamoGraphDeployment>();
};

TEST_F(IdleView, AnIdleBaseModelIsCalmWithAndWithoutModels) {
  record("Idle");
  const Lines notes{"The workers of base are idle. The next request starts them."};
  EXPECT_EQ(build().graph_notes, notes);
  add_model(with(adapter("a", {}), condition("Ready", kTrue, "Idle")));
  add_model(adapter("not-updated-yet", {"Loaded"}));
  const View view = build();
  EXPECT_EQ(view.graph_notes, notes);
  EXPECT_TRUE(view.attention.empty());
  EXPECT_EQ(view.models.at(0).health, Health::kIdle);
  EXPECT_EQ(view.bases.at(0).ready_adapters, 2);
}

TEST_F(IdleView, ModelsTellTheStateIfComponentsCannotBeListed) {
  observation.components.reset();
  add_model(with(adapter("a", {}), condition("Ready", kTrue, "Idle")));
  EXPECT_EQ(build().bases.at(0).idle_state, kinds::IdleState::kIdle);
}

TEST_F(IdleView, ABaseModelThatAnotherGraphServesIsNotIdle) {
  record("Idle");
  add_pod("node", true);
  EXPECT_EQ(build().bases.at(0).idle_state, kinds::IdleState::kAwake);
}

TEST_F(IdleView, SaysWhatWakingWorkersWaitFor) {
  const auto expect_wait = [this](const std::string& awaited) {
    const View view = build();
    EXPECT_TRUE(view.graph_notes.at(0).starts_with("The workers of base are waking, and wait for " +
                                                   awaited))
        << view.graph_notes.at(0);
    EXPECT_TRUE(view.attention.empty()) << awaited;
  };
  for (const char* state : {"Waking", "Starting"}) {
    record(state);
    observation.workers = Pods();
    expect_wait("their pods to be created.");
    add_pod("", false).status.conditions.push_back(
        {.type = "PodScheduled", .status = kFalse, .message = "Insufficient nvidia.com/gpu"});
    expect_wait("a free GPU or a suitable node: ");
    add_pod("node", false);
    expect_wait("the engine to start.");
    add_pod("node", true);
    expect_wait("their adapters to load.");
  }
}

TEST_F(IdleView, ACrashDuringAWakeAndAFailedWakeNeedAttention) {
  record("Waking");
  add_pod("node", false).status.container_statuses = {{.restart_count = 1}};
  EXPECT_EQ(build().attention.at(0).name, "w0");
  record("WakeFailed");
  graph->status.conditions = {{.type = "Idle", .reason = "WakeFailed", .message = "No image."}};
  const View view = build();
  EXPECT_EQ(view.attention.at(0).severity, Attention::Severity::kError);
  EXPECT_EQ(view.attention.at(0).reason, kWakeFailed);
  EXPECT_EQ(view.attention.at(0).message, "No image.");
  EXPECT_EQ(view.attention.at(0).command, "kubectl dynamo why dgd/g -n ns");
  EXPECT_TRUE(view.graph_notes.empty());
}

TEST_F(IdleView, SaysWhyWorkersStay) {
  add_pod("node", true);
  EXPECT_TRUE(build().graph_notes.empty());
  graph->status.conditions = {{.type = "Idle", .reason = "OnlyInCache", .message = "They stay."}};
  EXPECT_EQ(build().graph_notes, Lines{"Graph g: They stay."});
}

// A base model that one pod names.
DynamoModel managed(const std::string& reason) {
  DynamoModel model{.metadata = {.name = "m", .ns = "ns"},
                    .spec = {"base", "base", kinds::ModelType::kBase, {{.uri = "s3://b/m"}}}};
  model.status.weights = {.revision = "r", .digest = "sha256:d", .code_files = 1, .reason = reason};
  model.status.conditions = {condition("Ready", reason == "Verified" ? kTrue : kFalse, reason)};
  return model;
}

std::shared_ptr<kube::Pod> pod_with_weights(const std::string& reason, const std::string& names) {
  auto pod = std::make_shared<kube::Pod>(kube::Pod{.metadata = {.name = "w0", .ns = "ns"}});
  pod->metadata.annotations.emplace("dynamod.dev/weights", names);
  pod->status.conditions = {{.type = "dynamod.dev/WeightsReady",
                             .status = reason == "Verified" ? kTrue : kFalse,
                             .reason = reason}};
  return pod;
}

TEST_F(BuildView, AFailureOfBaseWeightsIsOneItemAndADownloadIsNone) {
  const std::tuple<const char*, const char*, const char*, Lines> rows[] = {
      {"Downloading", "Downloading", "m", {}},
      {"NoSpace", "NoSpace", "m", {"m"}},
      {"Verified", "WeightsNotFound", "m,draft", {"draft"}}};
  for (const auto& [of_model, of_pod, names, expected] : rows) {
    observation.models.clear();
    add_model(managed(of_model));
    observation.workers = observation.weights_pods = {pod_with_weights(of_pod, names)};
    const View view = build();
    Lines items;
    for (const Attention& item : view.attention) items.push_back(item.name);
    EXPECT_EQ(items, expected) << of_pod;
    EXPECT_EQ(view.workers.at(0).weights_reason, of_pod);
    EXPECT_EQ(view.models.at(0).digest, "sha256:d");
  }
}

TEST_F(BuildView, ACrashedEngineIsToldHowToGetWithheldCode) {
  add_model(managed("Verified"));
  for (const std::string& names : {std::string("m"), "m@sha256:" + std::string(64, 'd')}) {
    const auto pod = pod_with_weights("Verified", names);
    pod->status.container_statuses.emplace_back().last_state.terminated.emplace().exit_code = 1;
    observation.weights_pods = {pod};
    const View view = build();
    ASSERT_EQ(view.attention.size(), names == "m" ? 1U : 0U);
    if (names == "m") EXPECT_TRUE(view.attention[0].message.contains("m@sha256:d "));
    EXPECT_EQ(view.models.at(0).summary, "Its workers have verified its files.");
  }
}

TEST_F(BuildView, ReportsASuspendedModelOnlyIfItHasLostItsCopies) {
  for (DynamoModel model : {adapter("kept", {"Loaded"}), adapter("lost", {"Suspended"})}) {
    model.spec.suspend = true;
    add_model(model);
  }
  add_model(with(adapter("zero", {}), condition("Ready", kFalse, "ScaledToZero")));
  add_worker("w0", "");
  const View view = build();
  ASSERT_EQ(view.attention.size(), 1);
  EXPECT_EQ(view.attention[0].name, "lost");
}

TEST(DescribeCondition, HasWordsForEveryEndpointReason) {
  for (const lora::EndpointReason reason : lora::all_endpoint_reasons()) {
    const std::string word(to_string(reason));
    if (word == "Loaded" || word == "CoveredByPeer") continue;
    EXPECT_FALSE(describe_condition(condition("Ready", kFalse, word)).summary.contains(word));
  }
  const ConditionText text = describe_condition(condition("CanaryReady", kFalse, "SourceNotFound"));
  EXPECT_EQ(text.summary, "The canary gets no requests: there is nothing at the source.");
  EXPECT_FALSE(text.is_ok);
  EXPECT_FALSE(describe_condition(condition("Stalled", kTrue, "NameConflict")).is_ok);
}

TEST_F(BuildView, AddsProgressToLoadsAndLeavesVerdictsToTheStatus) {
  const auto list = [](const char* state, const char* uid = "uid-a") {
    return fmt::format(
        R"({{"loras":{{}},"adapters":[{{"name":"a","state":"{}","uid":"{}","bytesDone":7}}]}})",
        state, uid);
  };
  add_model(adapter("a", {"Loading", "Loading", "Reloading", "NoEffect", "Loading", "Loading"}));
  add_worker("w0", list("Fetching"));
  add_worker("w1", list("Loaded"));
  add_worker("w2", list("Loaded"));
  add_worker("w3", list("Loaded"));
  add_worker("w4", list("Fetching", "another"));
  add_worker("x0", list("Verifying"));  // no status names it yet
  add_worker("x1", list("Failed"));
  EXPECT_EQ(copies(), (Lines{"w0 Kept Fetching 7", "w1 Kept Loaded 7", "w2 Kept Loading 0",
                             "w3 Kept Failed 0", "w4 Kept Loading 0", "x0 Kept Verifying 7"}));
}

TEST_F(BuildView, SeparatesKeptDemandAndCanaryCopies) {
  DynamoModel model = adapter("a", {"Loaded"});
  model.spec.canary = {.source = {.uri = "s3://b/v2"}, .weight = 20};
  model.status.canary = {.accepted = kinds::AcceptedVersion(), .weight = 10, .digest = "two"};
  add_model(model);
  add_worker("w0",
             R"({"loras":{"a":1},"hostSlots":4,"resident":[{"uid":"uid-a","digest":"two"}]})");
  add_worker("w1", R"({"loras":{},"hostSlots":4,"resident":[{"uid":"uid-a","digest":"one"}]})");
  EXPECT_EQ(copies(), (Lines{"w0 Kept Loaded 0", "w0 Canary Loaded 0", "w1 Demand Loaded 0"}));
  const View view = build();
  EXPECT_EQ(view.models[0].digest, "one");
  EXPECT_EQ(view.models[0].canary, (Canary{"s3://b/v2", "two", 20, 10, true}));
  Base base{"ns", "base", 2, 2, 1, 1, 3, 8};
  base.serving_adapters = 1;
  EXPECT_EQ(view.bases, std::vector{base});
}

TEST_F(BuildView, ShowsTheProgressOfDemandAndCanaryLoads) {
  add_model(adapter("a", {"Loaded"}));
  add_worker("w0", R"({"loras":{"a":1},"loading":[
      {"uid":"uid-a","canary":true,"state":"Fetching","bytesDone":7,"bytesTotal":9}]})");
  add_worker("w1", R"({"loras":{},"resident":[{"uid":"uid-a"}],
                       "loading":[{"uid":"uid-a","state":"Loading"},1]})");
  EXPECT_EQ(copies(), (Lines{"w0 Kept Loaded 0", "w0 Canary Fetching 7", "w1 Demand Loading 0"}));
  EXPECT_EQ(build().bases.at(0).slots_used, 2);
  EXPECT_TRUE(readings.at({"ns", "w0"}).list->is_changing());
  EXPECT_FALSE(readings.at({"ns", "w1"}).list->is_changing());
}

TEST_F(BuildView, RedactsUrisEverywhere) {
  const std::string uri = "https://user:secret@host/a?signature=secret";
  DynamoModel model = adapter("a", {"SourceDenied"});
  model.spec.source->uri = uri;
  model.spec.canary = {.source = {.uri = uri}};
  model.status.endpoints[0].message = "GET " + uri + "\n\x1b[31m";
  add_model(model);
  add_worker("w0", "");
  const View view = build();
  const Model& row = view.models[0];
  for (const std::string& text : {row.source, row.canary->source, row.message,
                                  row.copies.at(0).message.str(), view.attention.at(0).message}) {
    EXPECT_TRUE(text.contains("host/a")) << text;
    EXPECT_FALSE(text.contains("secret") || text.contains('\x1b') || text.contains('\n')) << text;
  }
}

TEST_F(BuildView, TakesWorkersFromStatusesIfPodsCannotBeListed) {
  observation.workers.reset();
  add_model(adapter("a", {"Loaded", "PodNotReady"}));
  const View view = build();
  Base base{"ns", "base", 2, 1, 1, 0, 1, 0};
  base.serving_adapters = 1;
  EXPECT_EQ(view.bases, std::vector{base});
  EXPECT_EQ(view.models[0].copies.size(), 2);
  EXPECT_TRUE(view.notices.at(0).contains("list and watch pods"));
}

TEST_F(BuildView, BlamesNoOperatorForTheTimeWithoutAConnection) {
  add_model({.metadata = {.name = "new", .ns = "ns", .creation_timestamp = WallTime()}});
  observation.time = WallTime(std::chrono::hours(1));
  EXPECT_EQ(build().models[0].reason, "NoStatus");
  observation.connection = {Connection::State::kDisconnected, "Lost.", WallTime()};
  EXPECT_EQ(build().models[0].reason, "Pending");
}

TEST_F(BuildView, DoesNotBelieveAReadyStatusWithoutAReadyWorker) {
  add_model(adapter("kept", {"Loaded"}));
  add_model(adapter("on-demand", {}));
  const auto healths = [this] {
    Lines lines;
    const View view = build();
    for (const Model& model : view.models) lines.emplace_back(to_string(model.health));
    return lines;
  };
  EXPECT_EQ(healths(), (Lines{"Failed", "Failed"}));
  add_worker("w0", "", false);
  EXPECT_EQ(healths(), (Lines{"Failed", "Failed"}));
  const Attention first = build().attention.at(0);
  EXPECT_EQ(first.summary, "None of its workers is ready, so 2 models are not served.");
  EXPECT_TRUE(first.message.contains("is an operator running?"));
  add_worker("w1", "");
  EXPECT_EQ(healths(), (Lines{"Ready", "Ready"}));
  observation.workers.reset();
  EXPECT_EQ(healths(), (Lines{"Ready", "Ready"}));
}

TEST_F(BuildView, OrdersAttentionByUrgency) {
  DynamoModel orphan = with(adapter("orphan", {}), condition("Ready", kFalse, "NoEndpoints"));
  orphan.spec.base_model_name = "typo";
  for (const DynamoModel& model : {adapter("a-partial", {"Loaded", "NoEffect"}),
                                   adapter("b-idle", {"NoEffect"}), adapter("c-busy", {"NoEffect"}),
                                   adapter("e-fine", {"Loaded", "PodNotReady"}), orphan, orphan})
    add_model(model);
  add_worker("w0", "");
  add_worker("w1", "", false);
  observation.commands = {.cluster_flags = " --context prod"};
  observation.traffic = Traffic{.models = {{"ns", "c-busy", {9}}}};
  const View view = build();
  Lines names;
  for (const Attention& item : view.attention) names.push_back(item.name);
  ASSERT_EQ(names, (Lines{"typo", "c-busy", "b-idle", "w1", "a-partial"}));
  EXPECT_EQ(view.attention[0].summary,
            "No worker serves this base model, so 2 models are not served.");
  EXPECT_EQ(view.attention[1].command, "kubectl dynamo why c-busy -n ns --context prod");
  // Otherwise each sample would send every busy model to the dashboard again.
  observation.traffic->models[0].all.requests_per_second = 99;
  EXPECT_EQ(build().models, view.models);
}

TEST_F(BuildView, NamesSickWorkersWithTheirReasons) {
  add_worker("w0", R"({"loras":{},"progress":"stalled"})");
  EXPECT_EQ(build().attention.at(0).severity, Attention::Severity::kError);
  add_worker("w1", R"({"loras":{},"progress":"normal"})");
  add_worker("w2", R"({"loras":{},"progress":"paused"})");
  add_worker("w3", R"({"loras":{}})");
  kube::Pod gateway{.metadata = {.name = "g", .ns = "ns"}};
  gateway.status.conditions = {{.type = "Ready", .status = kTrue}};
  observation.gateways.push_back(std::make_shared<kube::Pod>(gateway));
  readings[{"ns", "g"}].samples = {read_gateway_sample(R"(
      dynamod_gateway_sick_worker{worker="w0",reason="errors"} 1
      dynamod_gateway_sick_worker{worker="w1",reason="load_errors"} 1
      dynamod_gateway_sick_worker{worker="w3",reason="none"} 0)",
                                                       {})
                                       .value()};
  Lines lines;
  for (const Attention& item : build().attention) {
    EXPECT_EQ(item.severity, Attention::Severity::kWarning);
    EXPECT_NE(item.message, "");
    lines.push_back(item.name + " " + item.summary);
  }
  EXPECT_EQ(lines, (Lines{"w0 It is sick: stalled.", "w1 It is sick: load_errors.",
                          "w2 It is sick: paused."}));
}

TEST_F(BuildView, ReportsAGatewayThatIsSilentOrHasAnInvalidFile) {
  kube::Pod gateway{.metadata = {.name = "g", .ns = "ns"}};
  gateway.status.conditions = {{.type = "Ready", .status = kTrue}};
  observation.gateways.push_back(std::make_shared<kube::Pod>(gateway));
  Reading& reading = readings[{"ns", "g"}];
  reading.samples = {read_gateway_sample("dynamod_gateway_file_valid 0", {}).value()};
  EXPECT_EQ(build().attention.at(0).reason, kSickGateway);
  reading.samples.push_back(read_gateway_sample("dynamod_gateway_file_valid 1", {}).value());
  EXPECT_TRUE(build().attention.empty());
  reading.state = Reading::State::kUnreachable;
  EXPECT_EQ(build().attention.at(0).reason, kSickGateway);
}

TEST_F(BuildView, ReportsWorkersThatLackTheirGateway) {
  const auto is_missing = [this](const char* graph, const char* list, const char* gateways_graph) {
    observation.workers->clear();
    observation.gateways.clear();
    add_worker("w0", list);
    kube::Pod pod = *observation.workers->front();
    pod.metadata.annotations.emplace(kinds::kGatewayAnnotation, "true");
    pod.metadata.labels.emplace(kinds::kGraphDeploymentLabel, graph);
    observation.workers = Pods(2, std::make_shared<kube::Pod>(pod));
    if (gateways_graph != nullptr) {
      pod.metadata.labels = {{std::string(kinds::kGraphDeploymentLabel), gateways_graph}};
      observation.gateways.push_back(std::make_shared<kube::Pod>(pod));
    }
    return std::ranges::count(build().attention, kMissingGateway, &Attention::reason);
  };
  const char* alone = R"({"loras":{}})";
  const char* followed = R"({"loras":{},"gateway":true})";
  EXPECT_EQ(is_missing("", alone, nullptr), 1);
  EXPECT_EQ(is_missing("", followed, nullptr), 0);
  EXPECT_EQ(is_missing("", alone, ""), 0);
  EXPECT_EQ(is_missing("g", followed, nullptr), 1);  // an agent remembers one for minutes
  EXPECT_EQ(is_missing("g", alone, "other"), 1);
  EXPECT_EQ(is_missing("g", followed, "other"), 0);
  EXPECT_EQ(is_missing("g", alone, "g"), 0);

  add_model(adapter("own", {"Loaded"}));
  DynamoModel foreign = adapter("foreign", {"Loaded"});
  foreign.spec.base_model_name = "second";
  add_model(foreign);
  ASSERT_EQ(is_missing("g", alone, nullptr), 1);
  const View view = build();
  EXPECT_THAT(std::ranges::find(view.attention, kMissingGateway, &Attention::reason)->message,
              ::testing::StartsWith("No gateway answers for own. "));
}

TEST_F(BuildView, CountsAnAdapterAsServingWhileOnlyANewPodLacksIt) {
  add_model(adapter("crashing-pod", {"Loaded", "PodNotReady"}));
  add_model(adapter("paused-update", {"Loaded", "RankTooHigh"}));
  add_model(adapter("failed", {"RankTooHigh", "RankTooHigh"}));
  const Base base = build().bases.at(0);
  EXPECT_EQ(base.adapters, 3);
  EXPECT_EQ(base.serving_adapters, 2);
  EXPECT_EQ(base.ready_adapters, 0);
}

TEST_F(BuildView, KnowsWhereThePreviousVersionServes) {
  DynamoModel model = adapter("a", {"SourceNotFound", "SourceNotFound"});
  model.status.endpoints[0].source = "s3://b/old";
  model.status.outdated_endpoints = 1;
  add_model(model);
  add_worker("w0", "");
  add_worker("w1", "");
  const View view = build();
  EXPECT_TRUE(view.models[0].copies.at(0).holds_previous);
  EXPECT_FALSE(view.models[0].copies.at(1).holds_previous);
}

TEST_F(BuildView, APodThatStartsBesideAReadyOneNeedsNoAttentionUnlessItIsInTrouble) {
  using namespace std::chrono_literals;
  using kube::Pod;
  add_worker("ready", "");
  observation.time = WallTime() + 1h;
  const WallTime created = observation.time - 1min;
  const auto items_with = [&](void (*change)(Pod&)) {
    Pod pod = *observation.workers->front();
    pod.metadata.name = "new";
    pod.metadata.creation_timestamp = created;
    pod.status.conditions = {{"Ready", kFalse, "", "", created},
                             {"Initialized", kTrue, "", "", created},
                             {"PodScheduled", kTrue, "", "", created}};
    pod.status.container_statuses = {{.state = {.waiting = {{.reason = "ContainerCreating"}}}}};
    change(pod);
    observation.workers = Pods{observation.workers->front(), std::make_shared<Pod>(pod)};
    return build().attention.size();
  };
  EXPECT_EQ(items_with([](Pod&) {}), 0);
  EXPECT_EQ(items_with([](Pod& pod) { pod.status = {}; }), 0);
  EXPECT_EQ(items_with([](Pod& pod) { *pod.metadata.creation_timestamp -= 4min; }), 1);
  EXPECT_EQ(items_with([](Pod& pod) { *pod.status.conditions[0].last_transition_time += 9s; }), 1);
  EXPECT_EQ(items_with([](Pod& pod) { pod.status.conditions[2].status = kFalse; }), 1);
  EXPECT_EQ(items_with([](Pod& pod) { pod.status.container_statuses[0].restart_count = 1; }), 1);
  EXPECT_EQ(items_with([](Pod& pod) {
              pod.status.container_statuses[0].state.waiting->reason = "ErrImagePull";
            }),
            1);
  EXPECT_EQ(items_with([](Pod& pod) {
              pod.metadata.labels.emplace(kinds::kComponentTypeLabel, "prefill");
            }),
            1);
  readings[{"ns", "new"}].engine = {.is_down = true};
  EXPECT_EQ(items_with([](Pod&) {}), 0);
  EXPECT_EQ(items_with([](Pod& pod) { pod.status.container_statuses[0].restart_count = 1; }), 1);
}

TEST_F(BuildView, APodThatWaitsForAGpuNeedsAttentionOnlyIfItsGraphStandsStill) {
  using namespace std::chrono_literals;
  add_worker("ready", "");
  observation.time = WallTime() + 1h;
  kube::Pod ready = *observation.workers->front();
  ready.metadata.labels.emplace(kinds::kGraphDeploymentLabel, "g");
  kube::Pod waiting = ready;
  waiting.metadata.name = "waiting";
  waiting.status = {.conditions = {{"PodScheduled", kFalse}}};
  const auto is_named_beside = [&](WallTime grace_ends) {
    kube::Pod stopping = ready;
    stopping.metadata.name = "stopping";
    stopping.metadata.deletion_timestamp = grace_ends;
    observation.workers = Pods();
    for (const kube::Pod& pod : {ready, waiting, stopping})
      observation.workers->push_back(std::make_shared<kube::Pod>(pod));
    return std::ranges::count(build().attention, "waiting", &Attention::name) > 0;
  };
  EXPECT_FALSE(is_named_beside(observation.time + 1min));
  EXPECT_TRUE(is_named_beside(observation.time - 1min));
}

TEST_F(BuildView, HoldsTenThousandModelsOnTwoHundredWorkers) {
  for (int i = 0; i < 10'000; ++i) add_model(adapter(fmt::format("m{:04}", i), {"NoEffect"}));
  for (int worker = 0; worker < 200; ++worker) {
    Lines resident;
    for (int i = 0; i < 32; ++i)
      resident.push_back(fmt::format(R"({{"uid":"uid-m{:04}"}})", (worker * 32) + i));
    add_worker(fmt::format("w{}", worker),
               fmt::format(R"({{"loras":{{}},"resident":[{}]}})", fmt::join(resident, ",")));
  }
  const View view = build();
  EXPECT_EQ(view.bases.at(0).slots_used, 6400);
  EXPECT_EQ(view.attention.size(), kAttentionMax);
  EXPECT_EQ(view.attention_total, 10'000);
  EXPECT_EQ(view.find_model("ns", "m6399")->copies.at(1).worker, "w199");
  EXPECT_EQ(view.find_model("ns", "m"), nullptr);
}

}  // namespace

}  // namespace dynamod::view
