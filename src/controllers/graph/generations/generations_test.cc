// Runs the operator on the API server. The tests start and stop the pods themselves.
#include <gmock/gmock.h>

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
                             {"kind", "Deployment"},
                             {"name", "g-" + role},
                             {"uid", string_at(get(deployment_path("g-" + role)), "metadata.uid")},
                             {"controller", true}};
    make_object(pod, "metadata")["ownerReferences"] = json::array(1, json::value(owner));
    ASSERT_EQ(ask("POST", path_of("v1", "pods"), encode_json(pod)).status, 201);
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

  stop_pod("prefill", "old");
  stop_pod("decode", "old");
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

TEST_F(GenerationsTest, WorkersWithScarceCopiesStopOneAtATime) {
  start({.copy_supply = [](const kube::Pod& pod) {
    return pod.metadata.name == "decode0" ? kinds::CopySupply::kScarce : kinds::CopySupply::kAmple;
  }});
  TwoRoles graph{.version = "1.4.2", .replicas = 8};
  create_fleet(graph);
  graph.decode_flags = "--x";
  store(graph);
  EXPECT_EQ(released("prefill"), "2");
  EXPECT_EQ(released("decode"), "1");
}

TEST_F(GenerationsTest, ARestartOfWorkersThatFallBackWaitsForTheCopies) {
  auto supply = kinds::CopySupply::kScarce;
  start({.copy_supply = [&](const kube::Pod&) { return supply; }});
  create_fleet({.version = "1.4.2", .replicas = 4, .takes_adapters = true});
  EXPECT_FALSE(is_paced("decode"));
  patch(graph_path("g"),
        R"({"spec":{"restart":{"id":"1","strategy":{"order":["decode","prefill","frontend"]}}}})");
  run();
  EXPECT_FALSE(is_paced("prefill"));
  start_pod("decode", "new");
  run(std::chrono::minutes(1));
  EXPECT_EQ(released("decode"), "1");

  supply = kinds::CopySupply::kRefilling;
  stop_pod("decode", "0");
  EXPECT_EQ(released("decode"), "1");
  supply = kinds::CopySupply::kScarce;
  run();
  EXPECT_EQ(released("decode"), "2");

  for (const std::string name : {"1", "2", "3"}) stop_pod("decode", name);
  EXPECT_FALSE(is_paced("decode"));
}

TEST_F(GenerationsTest, AnEditWithoutAGenerationIsPacedOnlyWhereTheBaseModelCouldAnswer) {
  struct Case {
    TwoRoles graph;
    std::string next_version;
    bool is_paced;
  };

  const std::string with_gateway = std::string(kNoGenerations) + R"(, dynamod.dev/gateway: "true")";
  const TwoRoles old{.version = "1.4.2", .annotations = kNoGenerations, .takes_adapters = true};
  std::vector<Case> cases = {{old, "1.4.2", true},  {old, "1.6.1", true},  {old, "1.5.1", false},
                             {old, "1.4.2", false}, {old, "1.4.2", false}, {old, "1.4.2", false}};
  cases[2].graph.version = "1.5.1";
  cases[3].graph.annotations = with_gateway;
  cases[4].graph.takes_adapters = false;
  cases[5].graph.decode_annotations = "nvidia.com/deployment-strategy: Recreate";
  for (std::size_t i = 0; i < cases.size(); ++i) {
    TwoRoles& graph = cases[i].graph;
    store(graph);
    start_pod("decode", "old");
    EXPECT_FALSE(is_paced("decode")) << i;
    graph.version = cases[i].next_version;
    graph.decode_flags = "--x";
    store(graph);
    EXPECT_EQ(is_paced("decode"), cases[i].is_paced) << i;
    start_pod("decode", "new");
    stop_pod("decode", "old");
    EXPECT_FALSE(is_paced("decode")) << i;
    stop_pod("decode", "new");
  }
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
  start_pod("decode", "old");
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

TEST_F(GenerationsTest, OnlyANameThatAFrontendMatchesGetsAWarning) {
  create({});
  store({.name = "g-staging"});
  store({.version = "latest", .name = "g-20260101"});
  EXPECT_THAT(events(),
              ::testing::Contains(::testing::StartsWith("OverlappingNamespace")).Times(1));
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
