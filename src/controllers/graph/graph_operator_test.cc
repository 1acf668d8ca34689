// Graphs from their manifest to pods that serve, against the embedded API server.
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/system/files.h"
#include "controllers/graph/apply/documents.h"
#include "controllers/graph/operator_fixture.h"
#include "controllers/graph/render/render_fixture.h"

namespace dynamod::controllers::graph {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// The page's example.
constexpr const char* kGraph = R"(
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {name: g, namespace: default}
spec:
  backendFramework: vllm
  components:
  - name: Frontend
    type: frontend
    replicas: 1
    podTemplate: {spec: {containers: [{name: main, image: "x/vllm-runtime:latest"}]}}
  - name: Worker
    type: worker
    replicas: 2
    modelRef: {name: Qwen/Qwen3-0.6B}
    podTemplate:
      spec:
        containers:
        - name: main
          image: x/vllm-runtime:latest
          args: [--model, Qwen/Qwen3-0.6B]
          resources: {limits: {nvidia.com/gpu: "1"}}
)";

const auto kObjects = ElementsAre(
    "deployments/g-frontend", "deployments/g-worker", "dynamocomponentdeployments/g-frontend",
    "dynamocomponentdeployments/g-worker", "rolebindings/g-k8s-service-discovery-binding",
    "roles/g-k8s-service-discovery-role", "serviceaccounts/g-k8s-service-discovery",
    "services/g-frontend", "services/g-worker");

std::string edited(std::string from, std::string_view what, std::string_view into) {
  const auto at = from.find(what);
  EXPECT_NE(at, std::string::npos);
  return from.replace(at, what.size(), into);
}

TEST_F(GraphOperatorTest, MakesEachObjectWithOneWriteAndThenNone) {
  install_kinds();
  const OperatorLife& life = start();
  apply(kGraph);
  run();
  EXPECT_THAT(objects(), kObjects);
  // Nothing but one create for each object, and one status for each that has one.
  for (const auto& [write, times] : life.writes.times) EXPECT_EQ(times, 1U) << write;
  EXPECT_EQ(life.writes.count(), 9U + 3U);
  serve_pods();
  EXPECT_EQ(string_at(get(graph_path("g")), "status.state"), "successful");
  const std::size_t writes = life.writes.count();
  patch(graph_path("g"), R"({"metadata":{"labels":{"touched":"yes"}}})");
  run(std::chrono::minutes(2));
  EXPECT_EQ(life.writes.count(), writes);
  EXPECT_THAT(events(), ElementsAre("CommandAdded g", "LoRAEnabled g", "LoRAEnabled g", "Ready g"));
}

TEST_F(GraphOperatorTest, WarnsOfDownloadsOnceAndRepeatsNoEventAtAStop) {
  install_kinds();
  start({.agent_image = "x/dynamod:1"});
  apply(edited(kGraph, "namespace: default",
               "namespace: default, annotations: {dynamod.dev/gateway: 'true'}"));
  run();
  serve_pods();
  patch(graph_path("g"), R"({"metadata":{"annotations":{"dynamod.dev/idle-after":"15m"}}})");
  run();
  EXPECT_THAT(events(), Contains("CheckIdling g"));

  ask("DELETE", path_of("events.k8s.io/v1", "events"));
  const std::string worker = path_of("nvidia.com/v1beta1", "dynamocomponentdeployments/g-worker");
  rewrite_annotation(worker, "dynamod.dev/idle-state", "Idle");
  patch(graph_path("g"), R"({"metadata":{"annotations":{"dynamod.dev/idle-after":"never"}}})");
  run(std::chrono::minutes(10));
  EXPECT_THAT(events(), Contains("Waking g"));
  EXPECT_THAT(events(), Not(Contains(::testing::AnyOf("CheckIdling g", "LoRAEnabled g"))));
}

TEST_F(GraphOperatorTest, CountsThePodsOfGraphs) {
  install_kinds();
  const OperatorLife& life = start();
  const auto pods = [&](int count) {
    return HasSubstr(
        "dynamo_operator_managed_pods_total{component_type=\"worker\","
        "namespace=\"default\"} " +
        std::to_string(count));
  };
  for (const std::string name : {"a", "b"}) {
    const std::string pod =
        R"({"metadata":{"name":")" + name +
        R"(","labels":{"nvidia.com/selector":"g-worker","nvidia.com/dynamo-component-type":"worker"}},)"
        R"("spec":{"containers":[{"name":"main","image":"x"}]}})";
    EXPECT_EQ(ask("POST", "/api/v1/namespaces/default/pods", pod).status, 201);
  }
  run();
  EXPECT_THAT(life.metrics_text(), pods(2));
  ask("DELETE", "/api/v1/namespaces/default/pods/a?gracePeriodSeconds=0");
  run();
  EXPECT_THAT(life.metrics_text(), pods(1));
}

// Also what the API server completes or leaves out must not look like a difference.
TEST_F(GraphOperatorTest, MakesWhatStockManifestsNeedAndThenWritesNothing) {
  install_kinds();
  const OperatorLife& life = start();
  std::vector<Wanted> wanted;
  for (const std::string name : kStockManifests) {
    const std::string manifest = "stock/" + name + "/v1beta1.yaml";
    apply(make_real_files()->read("testdata/" + manifest).value());
    kinds::DynamoGraphDeployment graph = graph_of(manifest);
    graph.metadata.ns = "default";
    for (Wanted& object : objects_of_new_graph(graph)) wanted.push_back(std::move(object));
  }
  run(std::chrono::seconds(30));
  for (const Wanted& object : wanted) {
    const json::object live =
        get(path_of(object.type.api_version(), std::string(object.type.plural), object.key().name));
    for (const char* part : {"spec", "rules", "subjects"}) {
      const json::value* expected = value_in(object.object, part);
      EXPECT_TRUE(expected == nullptr || covers(live.at(part), *expected))
          << object.type.kind << " " << object.key().name;
    }
  }
  const std::size_t writes = life.writes.count();
  for (const std::string name : kStockManifests) {
    const std::string graph = graph_of("stock/" + name + "/v1beta1.yaml").metadata.name;
    patch(graph_path(graph), R"({"metadata":{"labels":{"touched":"yes"}}})");
  }
  run(std::chrono::minutes(1));
  EXPECT_EQ(life.writes.count(), writes);
}

TEST_F(GraphOperatorTest, SaysSuccessfulOnlyWhenTheNewGenerationServes) {
  install_kinds();
  start();
  apply(kGraph);
  run();
  EXPECT_EQ(string_at(get(graph_path("g")), "status.state"), "pending");
  serve_pods();
  apply(edited(kGraph, "args: [--model", "args: [--seed, \"1\", --model"));
  run();
  const json::object graph = get(graph_path("g"));
  EXPECT_EQ(string_at(graph, "status.state"), "pending");
  EXPECT_THAT(string_at(graph, "status.conditions[0].message"), HasSubstr("g-worker"));
  EXPECT_THAT(string_at(graph, "status.conditions[0].message"), Not(HasSubstr("g-frontend")));
  serve_pods();
  EXPECT_EQ(string_at(get(graph_path("g")), "status.state"), "successful");
}

// After each write, one run after the other.
TEST_F(GraphOperatorTest, IsFinishedByAnotherWhereverItDies) {
  install_kinds();
  for (std::size_t place = 2; place < 60; place += 2) {
    OperatorLife& life = start();
    life.writes.deadly = place;
    apply(kGraph);
    run();
    const bool died = life.dead();
    start();
    run();
    EXPECT_THAT(objects(), kObjects) << "died at place " << place;
    stop();
    remove_all();
    if (!died) {
      EXPECT_GT(place, 2 * 12U);
      return;
    }
  }
  FAIL() << "more writes than there are objects";
}

TEST_F(GraphOperatorTest, RepairsWhatSomebodyEditsOrDeletes) {
  install_kinds();
  start();
  apply(kGraph);
  run();
  serve_pods();
  const json::object before = get(deployment_path("g-worker"));
  patch(deployment_path("g-worker"), R"({"spec":{"replicas":7}})");
  patch(path_of("v1", "services", "g-worker"), R"({"spec":{"selector":{"app":"else"}}})");
  ask("DELETE", path_of("v1", "serviceaccounts", "g-k8s-service-discovery"));
  ask("DELETE", deployment_path("g-frontend"));
  ask("DELETE", component_path("g-frontend"));
  run();
  EXPECT_THAT(objects(), kObjects);
  EXPECT_EQ(find_json(get(deployment_path("g-worker")), "spec.replicas")->as_int64(), 2);
  EXPECT_TRUE(equal_json(*find_json(get(deployment_path("g-worker")), "spec.template"),
                         *find_json(before, "spec.template")));
  EXPECT_EQ(find_json(get(path_of("v1", "services", "g-worker")), "spec.selector.app"), nullptr);
}

// Where an object of kObjects is served.
std::string object_path(const std::string& object) {
  const std::string resource = object.substr(0, object.find('/'));
  const std::string group = resource == "deployments"        ? "apps/v1"
                            : resource.starts_with("dynamo") ? "nvidia.com/v1beta1"
                            : resource.starts_with("role")   ? "rbac.authorization.k8s.io/v1"
                                                             : "v1";
  return path_of(group, resource, object.substr(object.find('/') + 1));
}

TEST_F(GraphOperatorTest, MakesEachObjectAgainThatSomebodyDeletes) {
  install_kinds();
  start();
  apply(kGraph);
  run();
  for (const std::string& object : objects()) {
    EXPECT_EQ(ask("DELETE", object_path(object)).status, 200) << object;
    run();
    EXPECT_TRUE(exists(object_path(object))) << object;
  }
  EXPECT_THAT(objects(), kObjects);
}

// What we write is set right; what only they have said stays.
TEST_F(GraphOperatorTest, RepairsEachObjectThatSomebodyEditsAndKeepsWhatIsTheirs) {
  install_kinds();
  start();
  apply(kGraph);
  run();
  const std::pair<const char*, const char*> edits[] = {
      {"dynamocomponentdeployments/g-worker", R"({"spec":{"replicas":9}})"},
      {"deployments/g-worker", R"({"spec":{"template":{"spec":{"serviceAccountName":"x"}}}})"},
      {"services/g-frontend", R"({"spec":{"selector":{"nvidia.com/dynamo-component":"x"}}})"},
      {"roles/g-k8s-service-discovery-role", R"({"rules":[]})"},
      {"rolebindings/g-k8s-service-discovery-binding", R"({"subjects":[]})"},
      {"serviceaccounts/g-k8s-service-discovery",
       R"({"metadata":{"labels":{"app.kubernetes.io/name":"x"}}})"}};
  const auto content = [&](const std::string& object) {
    json::object live = get(object_path(object));
    live.erase("status");
    live["labels"] = *find_json(live, "metadata.labels");
    live.erase("metadata");
    return live;
  };
  for (const auto& [object, edit] : edits) {
    patch(object_path(object), R"({"metadata":{"labels":{"theirs":"yes"}}})");
    run();
    const json::object before = content(object);
    patch(object_path(object), edit);
    EXPECT_FALSE(equal_json(content(object), before)) << object;
    run();
    EXPECT_TRUE(equal_json(content(object), before))
        << object << encode_json(before) << encode_json(content(object));
    EXPECT_EQ(string_at(content(object), "labels.theirs"), "yes") << object;
  }
}

TEST_F(GraphOperatorTest, NamesARefusedObjectAndMakesTheRest) {
  install_kinds();
  for (const std::string refused : {"services/g-worker", "roles/g-k8s-service-discovery-role"}) {
    OperatorLife& life = start();
    life.writes.refused = "POST " + refused;
    apply(kGraph);
    run(std::chrono::seconds(5));
    EXPECT_THAT(objects(), Contains("deployments/g-worker"));
    EXPECT_THAT(objects(), Not(Contains(refused)));
    const std::string message = string_at(get(graph_path("g")), "status.conditions[0].message");
    EXPECT_THAT(message, HasSubstr(refused.substr(refused.find('/') + 1)));
    EXPECT_THAT(message, HasSubstr("exceeded quota"));
    life.writes.refused.clear();
    run(std::chrono::minutes(1));
    EXPECT_THAT(objects(), kObjects);
    serve_pods();
    EXPECT_EQ(string_at(get(graph_path("g")), "status.state"), "successful");
    stop();
    remove_all();
  }
}

TEST_F(GraphOperatorTest, LeavesObjectsOfOthersAlone) {
  install_kinds();
  const auto made = ask("POST", path_of("v1", "services"),
                        R"({"metadata":{"name":"g-worker"},"spec":{"ports":[{"port":1}]}})");
  ASSERT_EQ(made.status, 201);
  start();
  apply(kGraph);
  run();
  const json::object component = get(component_path("g-worker"));
  EXPECT_THAT(encode_json(*find_json(component, "status.conditions")),
              HasSubstr("Service g-worker belongs to another controller"));
  const json::object service = get(path_of("v1", "services", "g-worker"));
  EXPECT_EQ(find_json(service, "metadata.ownerReferences"), nullptr);
  EXPECT_THAT(events(), Contains("OwnershipConflict g"));
}

TEST_F(GraphOperatorTest, MakesNothingAgainForWhatIsBeingDeleted) {
  install_kinds();
  start();
  apply(kGraph);
  run();
  // As garbage collection in the foreground does it: the owner waits for what it owns.
  ask("DELETE", graph_path("g") + "?propagationPolicy=Foreground");
  run();
  ASSERT_TRUE(exists(graph_path("g")));
  ask("DELETE", deployment_path("g-worker"));
  ask("DELETE", path_of("v1", "services", "g-worker"));
  ask("DELETE", component_path("g-frontend"));
  run();
  EXPECT_FALSE(exists(deployment_path("g-worker")));
  EXPECT_FALSE(exists(path_of("v1", "services", "g-worker")));
  EXPECT_FALSE(exists(component_path("g-frontend")));
}

TEST_F(GraphOperatorTest, WaitsForTheKindsToBeInstalled) {
  const OperatorLife& life = start();
  run();
  EXPECT_TRUE(life.ready());
  install_kinds();
  apply(kGraph);
  run(std::chrono::minutes(2));
  EXPECT_THAT(objects(), kObjects);
}

TEST_F(GraphOperatorTest, KeepsPodsWhenAnotherVersionWouldMakeThemOtherwise) {
  install_kinds();
  start();
  apply(kGraph);
  run();
  serve_pods();
  const std::string before = encode_json(*find_json(get(deployment_path("g-worker")), "spec"));
  // Another installation: every pod would get another environment.
  start({.infrastructure = {.nats_server = "nats://n:4222"}});
  run();
  EXPECT_EQ(encode_json(*find_json(get(deployment_path("g-worker")), "spec")), before);
  EXPECT_THAT(events(), Contains("RenderingOutdated g"));
  patch(graph_path("g"), R"({"spec":{"restart":{"id":"1","strategy":{"type":"Parallel"}}}})");
  run();
  EXPECT_THAT(encode_json(*find_json(get(deployment_path("g-worker")), "spec")),
              HasSubstr("nats://n:4222"));
}

TEST_F(GraphOperatorTest, KeepsThePodsThatAnEarlierReleaseRendered) {
  const auto files = make_real_files();
  install_kinds();
  start({.agent_image = "dynamod:new"});
  apply(files->read("testdata/c286421/graph.yaml").value());
  run();
  stop();
  const json::object recorded =
      decode_json(files->read("testdata/c286421/deployments.json").value()).value().as_object();
  std::map<std::string, json::value> specs;
  for (const auto& [name, annotations] : recorded) {
    json::object change;
    make_object(change, "metadata")["annotations"] = annotations;
    make_object(change, "spec")["template"] =
        decode_json(text_in(annotations.as_object(), kTemplate)).value();
    // A merge patch would keep the fields that only this release gives a pod.
    patch(deployment_path(name), R"({"spec":{"template":{"metadata":{"annotations":null},
                                     "spec":{"enableServiceLinks":null}}}})");
    patch(deployment_path(name), encode_json(change));
    specs[name] = get(deployment_path(name)).at("spec");
  }
  ASSERT_EQ(specs.size(), 4U);
  start({.agent_image = "dynamod:new"});
  run();
  for (const auto& [name, spec] : specs)
    EXPECT_EQ(get(deployment_path(name)).at("spec"), spec);
  EXPECT_THAT(events(), Contains("RenderingOutdated g"));
}

TEST_F(GraphOperatorTest, EditsAShellsTextOnlyForNewPods) {
  const auto pods = [this] { return encode_json(get(deployment_path("g-worker")).at("spec")); };
  install_kinds();
  start();
  apply(edited(kGraph, "[--model, Qwen/Qwen3-0.6B]", "[python3 -m dynamo.vllm --model m]"));
  run();
  EXPECT_THAT(events(), Contains("ShellCommandEdited g"));
  stop();
  // Both objects as a release left them that edited no shell's text.
  for (const std::string& path : {component_path("g-worker"), deployment_path("g-worker")}) {
    std::string object = encode_json(get(path));
    while (object.contains(" --enable-lora")) object = edited(object, " --enable-lora", "");
    patch(path, object);
  }
  start();
  run();
  EXPECT_THAT(pods(), HasSubstr("dynamo.vllm --model m"));
  patch(graph_path("g"), R"({"spec":{"restart":{"id":"1","strategy":{"type":"Parallel"}}}})");
  run();
  EXPECT_THAT(pods(), HasSubstr("dynamo.vllm --enable-lora --model m"));
}

TEST_F(GraphOperatorTest, ScalesByTheAdapterAlone) {
  install_kinds();
  start();
  apply(edited(kGraph, "replicas: 2", "replicas: 2\n    scalingAdapter: {}"));
  run();
  const std::string adapter =
      path_of("nvidia.com/v1beta1", "dynamographdeploymentscalingadapters", "g-worker");
  EXPECT_EQ(find_json(get(adapter), "spec.replicas")->as_int64(), 2);
  patch(adapter, R"({"spec":{"replicas":5}})");
  run();
  EXPECT_EQ(find_json(get(deployment_path("g-worker")), "spec.replicas")->as_int64(), 5);
  EXPECT_EQ(find_json(get(deployment_path("g-frontend")), "spec.replicas")->as_int64(), 1);
  serve_pods();
  EXPECT_EQ(find_json(get(adapter), "status.replicas")->as_int64(), 5);
  EXPECT_EQ(*find_json(get(adapter), "status.observedGeneration"),
            *find_json(get(adapter), "metadata.generation"));
  EXPECT_EQ(string_at(get(adapter), "status.selector"),
            "nvidia.com/dynamo-component=Worker,nvidia.com/dynamo-graph-deployment-name=g");
  // A graph that says otherwise does not win.
  patch(graph_path("g"), R"({"metadata":{"labels":{"touched":"yes"}}})");
  run();
  EXPECT_EQ(find_json(get(adapter), "spec.replicas")->as_int64(), 5);
}

// As Dynamo's operator leaves them: a worker under a hashed name, written by updates of "manager".
TEST_F(GraphOperatorTest, TakesOverFromDynamosOperatorWithoutRestartingAPod) {
  install_kinds();
  apply(kGraph);
  patch(graph_path("g"), R"({"metadata":{"finalizers":["nvidia.com/finalizer"],
    "annotations":{"nvidia.com/current-worker-hash-v2":"54838f73"}}})");
  const std::string generation =
      std::to_string(find_json(get(graph_path("g")), "metadata.generation")->as_int64());
  patch(graph_path("g") + "/status",
        R"({"status":{"state":"successful","observedGeneration":)" + generation + "}}");
  const auto post = [&](const std::string& path, const std::string& body) {
    const auto answer = ask("POST", path + "?fieldManager=manager", body);
    EXPECT_EQ(answer.status, 201) << answer.text;
    return answer.at("metadata.uid");
  };
  const std::string component =
      post(component_path(""),
           R"({"apiVersion":"nvidia.com/v1beta1","kind":"DynamoComponentDeployment","metadata":{
      "name":"g-worker-54838f73","labels":{"nvidia.com/dynamo-component":"Worker",
      "nvidia.com/dynamo-graph-deployment-name":"g"},"ownerReferences":[{"controller":true,
      "apiVersion":"nvidia.com/v1beta1","kind":"DynamoGraphDeployment","name":"g","uid":")" +
               string_at(get(graph_path("g")), "metadata.uid") + R"("}]},"spec":{"name":"Worker",
      "type":"worker","replicas":2,"podTemplate":{"spec":{"containers":[{"name":"main",
      "image":"x/vllm-runtime:latest","env":[{"name":"THEIRS","value":"1"}]}]}}}})");
  post(deployment_path(""), R"({"apiVersion":"apps/v1","kind":"Deployment","metadata":{
      "name":"g-worker-54838f73","labels":{"nvidia.com/dynamo-component":"Worker"},
      "ownerReferences":[{"controller":true,"apiVersion":"nvidia.com/v1beta1",
      "kind":"DynamoComponentDeployment","name":"g-worker-54838f73","uid":")" +
                                component + R"("}]},"spec":{"replicas":2,
      "selector":{"matchLabels":{"nvidia.com/selector":"g-worker-54838f73"}},"template":{
      "metadata":{"labels":{"nvidia.com/selector":"g-worker-54838f73"}},"spec":{"containers":[
      {"name":"main","image":"x/vllm-runtime:latest","env":[{"name":"THEIRS","value":"1"}]}]}}}})");
  const json::object before = get(deployment_path("g-worker-54838f73"));

  start();
  run();
  EXPECT_FALSE(exists(deployment_path("g-worker")));
  json::object now = get(deployment_path("g-worker-54838f73"));
  EXPECT_TRUE(equal_json(*find_json(now, "spec.template"), *find_json(before, "spec.template")))
      << encode_json(*find_json(before, "spec")) << encode_json(*find_json(now, "spec"));
  serve_pods();
  EXPECT_EQ(string_at(get(graph_path("g")), "status.state"), "successful");

  // A change of the spec brings our own rendering, with nothing of theirs left.
  apply(edited(kGraph, "args: [--model", "args: [--seed, \"1\", --model"));
  run();
  now = get(deployment_path("g-worker-54838f73"));
  const std::string env = encode_json(*find_json(now, "spec.template.spec.containers[0].env"));
  EXPECT_THAT(env, HasSubstr("DYN_NAMESPACE"));
  EXPECT_THAT(env, Not(HasSubstr("THEIRS")));
  ask("DELETE", graph_path("g"));
  run();
  EXPECT_FALSE(exists(graph_path("g")));
}

}  // namespace
}  // namespace dynamod::controllers::graph
