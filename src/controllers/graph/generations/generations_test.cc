// Runs the operator on the API server. The tests start and stop the pods themselves.
#include <gmock/gmock.h>

#include "controllers/graph/apply/documents.h"
#include "controllers/graph/generations/graph_fixture.h"
#include "controllers/graph/operator_fixture.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"

namespace dynamod::controllers::graph {
namespace {

class GenerationsTest : public GraphOperatorTest {
 protected:
  GenerationsTest() {
    install_kinds();
    start();
  }

  void store(const TwoRoles& graph) {
    apply(graph.yaml());
    run();
  }

  void create(const TwoRoles& graph) {
    store(graph);
    for (const std::string role : {"frontend", "prefill", "decode"}) start_pod(role, "old");
  }

  void create_fleet(const TwoRoles& graph) {
    store(graph);
    start_pod("frontend", "0");
    for (const std::string role : {"prefill", "decode"}) {
      for (int number = 0; number < graph.replicas; ++number)
        start_pod(role, std::to_string(number));
    }
  }

  // The stored objects are then those of release 0.3.0, which had no suffix.
  void create_without_suffix(const std::string& version = "1.6.1") {
    create({.version = version, .annotations = kNoGenerations});
    patch(graph_path("g"), R"({"metadata":{"annotations":null}})");
    run();
  }

  void start_pod(const std::string& role, const std::string& name) {
    json::object pod = object_in(spec(role), "template");
    pod["apiVersion"] = "v1";
    pod["kind"] = "Pod";
    make_object(pod, "metadata")["name"] = role + name;
    const json::object owner{{"apiVersion", "apps/v1"},
                             {"kind", "ReplicaSet"},
                             {"name", fingerprint(spec(role).at("template"))},
                             {"uid", string_at(get(deployment_path("g-" + role)), "metadata.uid")},
                             {"controller", true}};
    make_object(pod, "metadata")["ownerReferences"] = json::array(1, json::value(owner));
    const auto created = ask("POST", path_of("v1", "pods"), encode_json(pod));
    ASSERT_EQ(created.status, 201) << encode_json(created.body());
    patch(path_of("v1", "pods", role + name) + "/status",
          R"({"status":{"conditions":[{"type":"Ready","status":"True"}]}})");
    run();
  }

  void stop_pod(const std::string& role, const std::string& name) {
    ask("DELETE", path_of("v1", "pods", role + name) + "?gracePeriodSeconds=0");
    run();
  }

  json::object spec(const std::string& role) {
    return object_in(get(deployment_path("g-" + role)), "spec");
  }

  std::string variable(const std::string& role, std::string_view name) {
    return literal_env(array_in(kinds::main_container(spec(role).at("template")), "env"), name)
        .value_or("");
  }

  std::string suffix() {
    std::string found = variable("prefill", "DYN_NAMESPACE_WORKER_SUFFIX");
    EXPECT_EQ(variable("decode", "DYN_NAMESPACE_WORKER_SUFFIX"), found);
    return found;
  }

  std::string released(const std::string& role) {
    return encode_json(object_at(spec(role), "strategy.rollingUpdate").at("maxUnavailable"));
  }

  bool is_paced(const std::string& role) { return spec(role).contains("minReadySeconds"); }

  std::string reported() {
    return string_at(get(graph_path("g")), "status.components.decode.runtimeNamespace");
  }
};

TEST_F(GenerationsTest, AnEditOfOneRoleIsPacedThroughBoth) {
  create({});
  start_pod("prefill", "old2");
  start_pod("decode", "old2");
  const std::string first = suffix();
  const json::object frontend = spec("frontend");
  store({.decode_flags = "--x"});
  EXPECT_NE(suffix(), first);
  EXPECT_TRUE(is_paced("prefill"));
  start_pod("prefill", "new");
  EXPECT_EQ(released("prefill"), "0");
  start_pod("decode", "new");
  EXPECT_EQ(released("prefill"), "1");
  EXPECT_EQ(reported(), "default-g-" + first);

  patch(graph_path("g"),
        R"({"spec":{"restart":{"id":"1","strategy":{"order":["decode","prefill","frontend"]}}}})");
  run();
  EXPECT_EQ(released("decode"), "0");

  for (const std::string role : {"prefill", "decode"}) {
    for (const std::string name : {"old", "old2", "new"}) stop_pod(role, name);
  }
  EXPECT_EQ(released("prefill"), R"("25%")");
  EXPECT_FALSE(is_paced("prefill"));
  EXPECT_EQ(reported(), "default-g-" + suffix());
  EXPECT_EQ(spec("frontend"), frontend);
  store({});
  EXPECT_EQ(suffix(), first);
}

TEST_F(GenerationsTest, TheLastDecodePodWaitsForThePrefillPodUntilItsGracePeriodEnds) {
  create({.replicas = 1});
  store({.decode_flags = "--x", .replicas = 1});
  start_pod("prefill", "new");
  start_pod("decode", "new");
  EXPECT_EQ(released("prefill"), "1");
  EXPECT_EQ(released("decode"), "0");

  // No kubelet ends the pod, as on a lost node.
  const std::string pod = path_of("v1", "pods", "prefillold");
  ask("POST", pod + "/binding", R"({"metadata":{"name":"prefillold"},"target":{"name":"node"}})");
  ask("DELETE", pod + "?gracePeriodSeconds=600");
  run();
  EXPECT_EQ(released("decode"), "0");
  run(std::chrono::minutes(10));
  run();
  EXPECT_EQ(released("decode"), "1");
}

TEST_F(GenerationsTest, ARestartIsHeldUntilASingleCopyHasMoved) {
  kinds::ServedAdapter adapter{
      .name = "a", .base = "a/b", .is_placed = true, .holders = {"decode0"}};
  start({.serving_facts = {[&](const Pods&) { return kinds::AdapterFacts{true, {adapter}}; }}});
  create_fleet({.replicas = 4, .takes_adapters = true});
  EXPECT_FALSE(is_paced("decode"));
  patch(graph_path("g"),
        R"({"spec":{"restart":{"id":"1","strategy":{"order":["decode","prefill","frontend"]}}}})");
  run();
  EXPECT_FALSE(is_paced("prefill"));
  EXPECT_EQ(released("decode"), "0");
  EXPECT_THAT(encode_json(get(path_of("v1", "pods", "decode0"))),
              ::testing::HasSubstr(R"(pod-deletion-cost":"-2147483647")"));
  adapter.holders.insert("decode3");
  run();
  EXPECT_EQ(released("decode"), "1");

  for (const std::string name : {"0", "1", "2", "3"}) stop_pod("decode", name);
  EXPECT_FALSE(is_paced("decode"));
}

TEST_F(GenerationsTest, APauseIsInTheStatusAndInOneEventUntilItsCauseIsGone) {
  kinds::ServedAdapter adapter{
      .name = "a", .model = "big", .base = "a/b", .holders = {"prefillold", "decodeold"}};
  adapter.missing["decodenew"] = {kinds::MissingCopy::Cause::kWorker, "RankTooHigh"};
  kinds::AdapterFacts facts{true, {adapter}};
  start({.serving_facts = {[&](const Pods&) { return facts; }}});
  create({.replicas = 1, .takes_adapters = true});
  store({.decode_flags = "--x", .replicas = 1, .takes_adapters = true});
  start_pod("prefill", "new");
  start_pod("decode", "new");
  run(std::chrono::minutes(7));
  EXPECT_EQ(released("prefill") + released("decode"), "00");
  EXPECT_EQ(array_at(get(graph_path("g")), "status.pausedBy"), json::array{"big"});
  EXPECT_THAT(events(), ::testing::Contains("UpdatePaused g").Times(1));

  facts.adapters.clear();
  run();
  EXPECT_EQ(released("prefill"), "1");
  EXPECT_FALSE(encode_json(get(graph_path("g")).at("status")).contains("aused"));
}

TEST_F(GenerationsTest, AnEditWithoutAGenerationIsHeldOnEveryVersion) {
  for (const std::string version : {"1.4.2", "1.6.1", "latest"}) {
    TwoRoles graph{.version = version, .annotations = kNoGenerations};
    store(graph);
    start_pod("decode", "old");
    EXPECT_FALSE(is_paced("decode")) << version;
    graph.decode_flags = "--x";
    store(graph);
    EXPECT_TRUE(is_paced("decode")) << version;
    stop_pod("decode", "old");
    EXPECT_FALSE(is_paced("decode")) << version;
  }
}

TEST_F(GenerationsTest, PodsWithoutASourceAreToldApartAlsoAfterARevert) {
  TwoRoles graph{.annotations = kNoGenerations};
  create_fleet(graph);
  ASSERT_FALSE(object_at(spec("decode"), "template.metadata.annotations").contains(kSource));
  graph.decode_flags = "--x";
  store(graph);
  EXPECT_EQ(released("decode"), "0");
  start_pod("decode", "new");
  EXPECT_EQ(released("decode"), "1");
  graph.decode_flags = "";
  store(graph);
  EXPECT_EQ(released("decode"), "2");
  stop_pod("decode", "new");
  EXPECT_FALSE(is_paced("decode"));
  EXPECT_FALSE(encode_json(get(component_path("g-decode"))).contains(kEarlierSets));
}

TEST_F(GenerationsTest, AnEditThatKubernetesTakesForNoChangeEnds) {
  TwoRoles graph{.annotations = kNoGenerations};
  create_fleet(graph);
  graph.decode_flags = "--x";
  store(graph);
  ASSERT_TRUE(is_paced("decode"));
  patch(deployment_path("g-decode") + "/status",
        R"({"status":{"observedGeneration":2,"replicas":2,"updatedReplicas":2}})");
  run();
  EXPECT_FALSE(is_paced("decode"));
}

TEST_F(GenerationsTest, AFurtherEditWaitsUntilTheUnpairedDecodePodIsReleased) {
  create({.replicas = 1});
  store({.decode_flags = "--x", .replicas = 1});
  start_pod("prefill", "new");
  start_pod("decode", "new");
  ASSERT_EQ(released("prefill") + released("decode"), "10");
  const std::string second = suffix();
  store({.decode_flags = "--y", .replicas = 1});
  EXPECT_EQ(suffix(), second);
  EXPECT_EQ(released("decode"), "1");
  stop_pod("decode", "old");
  EXPECT_NE(suffix(), second);
}

TEST_F(GenerationsTest, TheEvictionOfTheLastOldPodDoesNotEndTheHold) {
  TwoRoles graph{.annotations = kNoGenerations, .replicas = 1};
  create(graph);
  graph.decode_flags = "--x";
  store(graph);
  const std::string pod = path_of("v1", "pods", "decodeold");
  ask("POST", pod + "/binding", R"({"metadata":{"name":"decodeold"},"target":{"name":"node"}})");
  ask("DELETE", pod + "?gracePeriodSeconds=60");
  run();
  EXPECT_EQ(released("decode"), "0");
}

TEST_F(GenerationsTest, AnUnknownVersionIsAnObstacleOnlyInAGraphThatBeganWithoutGenerations) {
  create({.version = "latest"});
  const std::string first = suffix();
  EXPECT_TRUE(first.starts_with("d0d0"));
  store({.version = "latest", .decode_flags = "--x"});
  EXPECT_NE(suffix(), first);
  for (const std::string role : {"frontend", "prefill", "decode"}) stop_pod(role, "old");
  remove_all();

  create_without_suffix("latest");
  store({.version = "latest", .decode_flags = "--max-model-len 9"});
  EXPECT_EQ(suffix(), "");
}

TEST_F(GenerationsTest, AMistypedModuleKeepsTheRuleAndAProgramThatRunsEndsTheSuffix) {
  create({});
  const json::object decode = spec("decode");
  store({.decode_module = "dynamo.vlm"});
  EXPECT_TRUE(suffix().starts_with("d0d0"));
  store({});
  EXPECT_EQ(spec("decode"), decode);

  store({.decode_module = "my.worker"});
  start_pod("decode", "new");
  EXPECT_EQ(suffix(), "");
  stop_pod("decode", "new");
  store({.decode_flags = "--x"});
  EXPECT_TRUE(suffix().starts_with("d0d0"));
}

TEST_F(GenerationsTest, AGraphThatIsCreatedWithATypoGetsGenerationsOnceItIsCorrected) {
  store({.decode_module = "dynamo.vlm"});
  EXPECT_EQ(suffix(), "");
  store({});
  EXPECT_TRUE(suffix().starts_with("d0d0"));
}

TEST_F(GenerationsTest, TheGatewayFollowsTheOldestDynamoThatStillRuns) {
  const auto version = [&] {
    const json::object deployment = spec("gateway");
    const json::object& gateway = fields_of(array_at(deployment, "template.spec.containers").at(0));
    return literal_env(array_in(gateway, "env"), "DYNAMOD_FRONTEND_VERSION").value_or("");
  };
  TwoRoles graph{
      .version = "1.3.1", .annotations = R"(dynamod.dev/gateway: "true")", .takes_adapters = true};
  start({.agent_image = "dynamod:test"});
  create(graph);
  graph.version = "1.6.1";
  store(graph);
  for (const std::string role : {"prefill", "decode", "frontend"}) {
    EXPECT_EQ(version(), "1.3") << role;
    stop_pod(role, "old");
  }
  EXPECT_EQ(version(), "1.6");
}

TEST_F(GenerationsTest, AFrontendOnALostNodeDelaysAnEditOnlyForItsGracePeriod) {
  create_without_suffix();
  store({.decode_flags = "--max-model-len 9"});
  const std::string pod = path_of("v1", "pods", "frontendold");
  ask("POST", pod + "/binding", R"({"metadata":{"name":"frontendold"},"target":{"name":"node"}})");
  ask("DELETE", pod + "?gracePeriodSeconds=60");
  run();
  EXPECT_EQ(suffix(), "");
  run(std::chrono::minutes(1));
  EXPECT_NE(suffix(), "");
}

TEST_F(GenerationsTest, AnAddedRoleWaitsForTheFrontendsWithTheOthers) {
  std::string yaml = TwoRoles{.annotations = kNoGenerations}.yaml();
  const std::size_t prefill = yaml.find("  - name: prefill");
  apply(yaml.erase(prefill, yaml.find("  - name: decode") - prefill));
  run();
  start_pod("frontend", "old");
  start_pod("decode", "old");
  store({.annotations = "a: b", .decode_flags = "--dtype half"});
  EXPECT_FALSE(exists(deployment_path("g-prefill")));
  EXPECT_FALSE(encode_json(spec("decode")).contains("--dtype"));
  stop_pod("frontend", "old");
  EXPECT_TRUE(suffix().starts_with("d0d1"));
}

TEST_F(GenerationsTest, PodsOfAnEarlierReleaseAreOldOnlyAfterAnEdit) {
  TwoRoles graph{.version = "1.4.2", .annotations = kNoGenerations, .takes_adapters = true};
  store(graph);
  json::value pods = spec("decode").at("template");
  ASSERT_TRUE(object_at(pods.get_object(), "metadata.annotations").contains(kSource));
  erase_metadata(pods.get_object(), "annotations", kSource);
  rewrite_annotation(deployment_path("g-decode"), kTemplate, encode_json(pods));
  run();
  ASSERT_FALSE(object_at(spec("decode"), "template.metadata.annotations").contains(kSource));
  for (const std::string name : {"old", "old2"}) start_pod("decode", name);
  start_pod("frontend", "old");
  EXPECT_FALSE(is_paced("decode"));

  graph.version = "latest";
  store(graph);
  EXPECT_EQ(released("decode"), "0");
  start_pod("decode", "new");
  run(std::chrono::minutes(1));
  EXPECT_EQ(released("decode"), "1");
}

TEST_F(GenerationsTest, ARevertToTheSpecOfATakeoverIsPacedFromTheFirstWrite) {
  const TwoRoles first{.version = "1.4.2", .annotations = kNoGenerations, .takes_adapters = true};
  store(first);
  const std::string component = component_path("g-decode");
  rewrite_annotation(component, kAdopted,
                     text_in(object_at(get(component), "metadata.annotations"), kSource));
  TwoRoles second = first;
  second.decode_flags = "--x";
  store(second);
  start_pod("decode", "old");

  const auto spec_changes = [&] {
    return integer_in(object_in(get(deployment_path("g-decode")), "metadata"), "generation");
  };
  const std::int64_t before = spec_changes();
  store(first);
  EXPECT_TRUE(is_paced("decode"));
  EXPECT_EQ(spec_changes(), before + 1);
}

TEST_F(GenerationsTest, ADetachedPodHoldsUpNoUpdate) {
  create({});
  store({.decode_flags = "--x"});
  stop_pod("prefill", "old");
  EXPECT_TRUE(is_paced("decode"));
  patch(path_of("v1", "pods", "decodeold"), R"({"metadata":{"ownerReferences":null}})");
  run();
  EXPECT_FALSE(is_paced("decode"));
}

TEST_F(GenerationsTest, ScalingAStrategyARestartAndAFrozenEditKeepTheSuffix) {
  create({});
  const std::string first = suffix();
  store({.decode_annotations = R"(nvidia.com/deployment-rolling-update-max-surge: "0")",
         .replicas = 3});
  EXPECT_EQ(suffix(), first);
  patch(graph_path("g"), R"({"spec":{"restart":{"id":"1"}}})");
  store({});
  EXPECT_EQ(suffix(), first);
  store({.annotations = kNoGenerations, .decode_flags = "--x"});
  store({.annotations = "a: b", .decode_flags = "--x"});
  EXPECT_EQ(suffix(), first);
}

TEST_F(GenerationsTest, AnOlderGraphGetsASuffixOnlyForAnIncompatibleEditAndAfterItsFrontends) {
  create_without_suffix();
  store({.decode_flags = "--x"});
  EXPECT_EQ(suffix() + variable("frontend", "DYN_NAMESPACE_PREFIX"), "");

  store({.decode_flags = "--max-model-len 9", .replicas = 3});
  start_pod("frontend", "new");
  EXPECT_EQ(variable("frontend", "DYN_NAMESPACE_PREFIX"), "default-g");
  EXPECT_FALSE(encode_json(spec("decode")).contains("--max-model-len"));
  EXPECT_EQ(spec("decode").at("replicas"), 3);
  EXPECT_TRUE(encode_json(get(graph_path("g"))).contains("waits until every frontend"));
  const std::size_t writes = life_->writes.count();
  run();
  EXPECT_EQ(life_->writes.count(), writes);

  stop_pod("frontend", "old");
  const std::string minted = suffix();
  EXPECT_TRUE(minted.starts_with("d0d1"));
  store({.decode_flags = "--max-model-len 9 --x"});
  EXPECT_EQ(suffix(), minted);
}

TEST_F(GenerationsTest, AFrontendWithoutTheStrictPrefixMatchesOnlyMintedSuffixes) {
  create({.version = "1.5.1"});
  EXPECT_EQ(variable("frontend", "DYN_NAMESPACE_PREFIX"), "default-g-d0d0");
  store({.version = "1.5.1", .decode_flags = "--namespace default-g"});
  EXPECT_EQ(variable("frontend", "DYN_NAMESPACE_PREFIX"), "default-g");
  stop_pod("frontend", "old");
  EXPECT_EQ(suffix(), "");
}

TEST_F(GenerationsTest, SuchAFrontendFreezesAnOlderGraph) {
  create_without_suffix("1.5.1");
  store({.version = "1.5.1", .decode_flags = "--max-model-len 9"});
  EXPECT_EQ(suffix() + variable("frontend", "DYN_NAMESPACE_PREFIX"), "");
}

TEST_F(GenerationsTest, AGraphThatAnotherResemblesStartsWithoutAPrefix) {
  store({.version = "latest", .name = "g-20260101"});
  create({});
  EXPECT_EQ(suffix() + variable("frontend", "DYN_NAMESPACE_PREFIX"), "");
}

constexpr const char* kOwnNamespace = "--namespace default-g";

TEST_F(GenerationsTest, GraphsWhoseNamesStartAlikeRunSideBySide) {
  create({});
  store({.name = "g-staging"});
  store({.version = "latest", .name = "g-20260101"});
  store({.decode_flags = "--x"});
  EXPECT_THAT(encode_json(spec("decode")), ::testing::HasSubstr("--x"));
  EXPECT_TRUE(exists(deployment_path("g-staging-decode")));
  EXPECT_TRUE(exists(deployment_path("g-20260101-decode")));
}

TEST_F(GenerationsTest, AGraphThatAFrontendWouldUseIsRefusedUntilThatGraphIsGone) {
  store({.decode_flags = kOwnNamespace});
  store({.name = "g-staging"});
  EXPECT_THAT(encode_json(get(graph_path("g-staging"))),
              ::testing::HasSubstr("the frontend of graph g would also use this graph's workers"));
  EXPECT_FALSE(exists(component_path("g-staging-decode")));
  store({.decode_flags = std::string(kOwnNamespace) + " --x"});
  EXPECT_THAT(encode_json(spec("decode")), ::testing::HasSubstr("--x"));

  ask("DELETE", graph_path("g"));
  run(std::chrono::seconds(10));
  EXPECT_TRUE(exists(deployment_path("g-staging-decode")));
}

TEST_F(GenerationsTest, AFrontendThatWouldUseAnotherGraphIsRefusedAlsoInAnEdit) {
  store({.name = "g-staging"});
  store({.decode_flags = kOwnNamespace});
  const auto is_refused = [this] {
    return encode_json(get(graph_path("g"))).contains("also use the workers of graph g-staging");
  };
  EXPECT_TRUE(is_refused());
  EXPECT_FALSE(exists(component_path("g-frontend")));
  store({});
  EXPECT_FALSE(is_refused());
  const json::object frontend = spec("frontend");
  store({.decode_flags = kOwnNamespace});
  run(std::chrono::seconds(10));
  EXPECT_TRUE(is_refused());
  EXPECT_EQ(spec("frontend"), frontend);
}

TEST_F(GenerationsTest, OfTwoOverlappingGraphsThatArriveTogetherOnlyOneRuns) {
  constexpr const char* kEndpoint = "--endpoint dyn://$(DYN_NAMESPACE).backend.generate";
  stop();
  apply(TwoRoles{.decode_flags = kEndpoint}.yaml());
  apply(TwoRoles{.decode_flags = kEndpoint, .name = "g-staging"}.yaml());
  start();
  run(std::chrono::seconds(20));
  EXPECT_NE(exists(component_path("g-decode")), exists(component_path("g-staging-decode")));
}

TEST_F(GenerationsTest, TheRolesAgreeAfterADeathAtAnyWrite) {
  create({});
  for (std::size_t moment = 1; moment <= 12; ++moment) {
    const std::string before = suffix();
    start().writes.deadly = moment;
    store({.decode_flags = fmt::format("--x {}", moment)});
    start();
    run();
    EXPECT_NE(suffix(), before) << moment;
    EXPECT_EQ(released("prefill") + released("decode"), "00") << moment;
  }
}

TEST_F(GenerationsTest, GatesOnlyThePrefillWorkersThatWouldUseTheBaseModel) {
  for (const std::string version : {"1.4.2", "1.5.1"}) {
    store({.version = version, .takes_adapters = true});
    EXPECT_EQ(encode_json(spec("prefill")).contains("readinessGates"), version == "1.4.2");
    EXPECT_FALSE(encode_json(spec("decode")).contains("readinessGates"));
  }
}

}  // namespace
}  // namespace dynamod::controllers::graph
