// Round trips between the versions, of manifests, of edited objects and of anything their schemas
// allow.
#include "kinds/conversion/conversion.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <rapidcheck/gtest.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/files.h"
#include "kinds/crd.h"
#include "kinds/graph/graph_admission.h"

namespace dynamod::kinds {

namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::string_view kAlpha = "nvidia.com/v1alpha1";
constexpr std::string_view kBeta = "nvidia.com/v1beta1";

json::object parsed(std::string_view yaml) {
  auto value = decode_yaml(yaml);
  EXPECT_TRUE(value) << value.error().message;
  return value ? value->as_object() : json::object();
}

json::object object_with(std::string_view api_version, std::string_view kind,
                         const json::value& spec) {
  return {{"apiVersion", api_version},
          {"kind", kind},
          {"metadata", json::object{{"name", "g"}}},
          {"spec", spec}};
}

json::object graph(std::string_view api_version, std::string_view spec) {
  return object_with(api_version, "DynamoGraphDeployment", parsed(spec));
}

json::object converted(json::object object, std::string_view api_version) {
  const auto done = convert_graph_object(object, api_version);
  EXPECT_TRUE(done) << done.error().message;
  return object;
}

json::object to_beta(const json::object& object) {
  return converted(object, kBeta);
}

json::object to_alpha(const json::object& object) {
  return converted(object, kAlpha);
}

std::string text(const json::value& value) {
  return encode_json(value);
}

// Keys may stand in another order.
// NOLINTNEXTLINE(readability-identifier-naming): matchers are named like types
MATCHER_P(SaysTheSameAs, wanted, "is " + encode_json(json::value(wanted))) {
  *result_listener << encode_json(json::value(arg));
  return equal_json(arg, wanted);
}

std::string spec_text(const json::object& object, std::string_view path = "spec") {
  const json::value* found = find_in(object, path);
  return found ? encode_json(*found) : "nothing";
}

// The component or service in question.
json::object& main_container_of(json::object& beta, std::size_t component) {
  return beta.at("spec")
      .at("components")
      .at(component)
      .at("podTemplate")
      .at("spec")
      .at("containers")
      .at(0)
      .as_object();
}

TEST(Conversion, KeepsEveryManifestAsItIs) {
  for (const std::string file : {"page", "v1alpha1", "v1beta1"}) {
    const auto objects = decode_yaml_stream(
        make_real_files()->read(fmt::format("testdata/graphs/{}.yaml", file)).value());
    for (const auto& value : *objects) {
      const json::object& object = value.as_object();
      if (text_in(object, "kind") == "DynamoWorkerMetadata") continue;
      const std::string_view own = text_in(object, "apiVersion");
      const json::object other = converted(object, own == kAlpha ? kBeta : kAlpha);
      EXPECT_THAT(converted(other, own), SaysTheSameAs(object)) << text(other);
    }
  }
}

TEST(Conversion, MakesThePagesExampleAGraphOfToday) {
  const auto page = make_real_files()->read("testdata/graphs/page.yaml").value();
  const json::object beta = to_beta(parsed(page));
  EXPECT_EQ(
      spec_text(beta),
      R"({"backendFramework":"vllm","components":[)"
      R"({"name":"Frontend","type":"frontend","replicas":1,"podTemplate":{"spec":{"containers":[)"
      R"({"name":"main","image":"nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest"}]}}},)"
      R"({"name":"Worker","type":"worker","replicas":2,"modelRef":{"name":"Qwen/Qwen3-0.6B"},)"
      R"("podTemplate":{"spec":{"containers":[{"name":"main",)"
      R"("image":"nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest",)"
      R"("args":["--model","Qwen/Qwen3-0.6B","--tensor-parallel-size","1"],)"
      R"("resources":{"limits":{"nvidia.com/gpu":"1"}}}]}}}]})");
  EXPECT_EQ(
      text(find_in(beta, "metadata.annotations")->at(kGraphSpecAnnotation)),
      R"("{\"patch\":true,\"spec\":{\"services\":{\"Frontend\":{\"dynamoNamespace\":\"my-app\"}}},\"version\":1}")");
}

TEST(Conversion, HasOneTypeForWorkersOfTwoKinds) {
  struct Case {
    std::string_view type;
    std::string_view sub_type;
    std::string_view beta;
  };

  for (const Case& c : {Case{"worker", "prefill", "prefill"}, Case{"worker", "decode", "decode"},
                        Case{"worker", "encode", "worker"}, Case{"decode", "", "decode"},
                        Case{"prefill", "x", "prefill"}, Case{"default", "", "default"}}) {
    json::object service{{"componentType", c.type}};
    if (!c.sub_type.empty()) service["subComponentType"] = c.sub_type;
    const json::object alpha =
        object_with(kAlpha, "DynamoGraphDeployment",
                    json::object{{"services", json::object{{"x", std::move(service)}}}});
    const json::object beta = to_beta(alpha);
    EXPECT_EQ(text_in(array_at(beta, "spec.components").at(0).as_object(), "type"), c.beta);
    EXPECT_THAT(to_alpha(beta), SaysTheSameAs(alpha));
  }
  const auto alpha = to_alpha(graph(kBeta, "components: [{name: x, type: decode}]"));
  EXPECT_EQ(spec_text(alpha, "spec.services.x"),
            R"({"componentType":"worker","subComponentType":"decode"})");
}

TEST(Conversion, LetsTheLiveObjectWin) {
  const json::object alpha = graph(kAlpha, R"(
services:
  W:
    componentType: worker
    dynamoNamespace: old
    sharedMemory: {size: 1Gi}
    envs: [{name: A, value: "1"}]
    extraPodSpec:
      mainContainer: {image: "x:1", env: [{name: B, value: "2"}], resources: {limits: {cpu: 1}}}
)");
  json::object beta = to_beta(alpha);
  json::object& component = beta.at("spec").at("components").at(0).as_object();
  component["type"] = "decode";
  component["sharedMemorySize"] = "2Gi";
  json::object& main = main_container_of(beta, 0);
  main["env"].at(1).as_object()["value"] = "changed";

  const json::object back = to_alpha(beta);
  const std::string service = spec_text(back, "spec.services.W");
  EXPECT_THAT(service, HasSubstr(R"("subComponentType":"decode")"));
  EXPECT_THAT(service, HasSubstr(R"("sharedMemory":{"size":"2Gi"})"));
  EXPECT_THAT(service, HasSubstr(R"("value":"changed")"));
  EXPECT_THAT(service, Not(HasSubstr(R"("value":"2")")));
  EXPECT_THAT(service, HasSubstr(R"("dynamoNamespace":"old")"));  // only v1alpha1 has it
  EXPECT_THAT(service, HasSubstr(R"("resources":{"limits":{"cpu":1}})"));
  EXPECT_THAT(to_beta(back).at("spec"), SaysTheSameAs(beta.at("spec")));
}

TEST(Conversion, KeepsWhatOnlyOneVersionHasThroughAnEditInTheOther) {
  json::object beta = graph(kBeta, R"(
components:
- name: B
  podTemplate:
    metadata: {name: kept}
    spec:
      containers:
      - {name: main, image: "x:1", volumeMounts: [{name: v, mountPath: /v, readOnly: true}]}
      - {name: side, image: "y:1"}
- {name: A, experimental: {grove: {forceScalingGroup: true}}}
)");
  json::object alpha = to_alpha(beta);
  alpha.at("spec").as_object()["pvcs"] = json::array{json::object{{"name", "p"}}};
  alpha.at("spec").at("services").at("B").as_object()["replicas"] = 3;
  const json::object edited = to_beta(alpha);
  beta.at("spec").at("components").at(0).as_object()["replicas"] = 3;
  EXPECT_THAT(edited.at("spec"), SaysTheSameAs(beta.at("spec")));
  EXPECT_EQ(text(to_alpha(edited).at("spec").at("pvcs")), R"([{"name":"p"}])");
}

TEST(Conversion, ForgetsWhatBelongsToSomethingDeleted) {
  const json::object alpha = graph(kAlpha, R"(
services:
  A: {dynamoNamespace: x}
  W:
    frontendSidecar: {image: "f:1"}
    volumeMounts: [{name: c, mountPoint: /c, useAsCompilationCache: true}, {name: d, mountPoint: /d}]
    extraPodSpec: {mainContainer: {image: "x:1"}}
)");
  json::object beta = to_beta(alpha);
  json::array& components = beta.at("spec").at("components").as_array();
  components.erase(components.begin());  // A
  components[0].as_object().erase("compilationCache");
  main_container_of(beta, 0).erase("volumeMounts");
  const std::string services = spec_text(to_alpha(beta), "spec.services");
  EXPECT_THAT(services, Not(HasSubstr("dynamoNamespace")));
  EXPECT_THAT(services, Not(HasSubstr("volumeMounts")));
  EXPECT_THAT(services, HasSubstr(R"("frontendSidecar":{"image":"f:1"})"));
}

TEST(Conversion, KeepsAFieldAddedToAGeneratedSidecar) {
  json::object beta = to_beta(graph(kAlpha, R"(
services: {W: {frontendSidecar: {image: "f:1"}, extraPodSpec: {mainContainer: {image: "x:1"}}}}
)"));
  json::array& containers = beta.at("spec")
                                .at("components")
                                .at(0)
                                .at("podTemplate")
                                .at("spec")
                                .at("containers")
                                .as_array();
  containers[1].as_object()["securityContext"] = json::object{{"runAsUser", 1}};
  json::object alpha = to_alpha(beta);
  EXPECT_THAT(to_beta(alpha).at("spec"), SaysTheSameAs(beta.at("spec")));
  alpha.at("spec").at("services").at("W").as_object().erase("frontendSidecar");
  EXPECT_THAT(spec_text(to_beta(alpha)), Not(HasSubstr("sidecar")));
}

TEST(Conversion, ReadsThePayloadsOfDynamosOperator) {
  json::object beta = graph(kBeta, R"(
components:
- name: decode
  podTemplate: {spec: {containers: [{name: main, envFrom: [{secretRef: {name: hf-token-secret}}]}]}}
)");
  const auto alpha_with = [&](std::string_view payload) {
    json::object object = beta;
    object["metadata"].as_object()["annotations"] = json::object{{kGraphSpecAnnotation, payload}};
    const json::object alpha = to_alpha(object);
    EXPECT_EQ(find_in(alpha, "metadata.annotations"), nullptr) << text(alpha);
    return spec_text(alpha);
  };
  EXPECT_EQ(
      alpha_with(
          R"({"version":1,"spec":{"pvcs":[{"name":"p"}],"services":{"gone":{"replicas":1},"nil":null}}})"),
      R"({"pvcs":[{"name":"p"}],"services":{"decode":{"envFromSecret":"hf-token-secret"},"nil":null}})");
  EXPECT_EQ(alpha_with(R"({"pvcs":[{"name":"p"}]})"),
            R"({"pvcs":[{"name":"p"}],"services":{"decode":{"envFromSecret":"hf-token-secret"}}})");
  for (const std::string_view junk :
       {"{", "", "1", "[]", R"({"spec":1})", R"({"spec":{"services":[]}})"})
    EXPECT_EQ(alpha_with(junk), R"({"services":{"decode":{"envFromSecret":"hf-token-secret"}}})")
        << junk;
}

TEST(Conversion, PutsWhatDynamosOperatorKeptInOnePlace) {
  json::object beta = graph(kBeta, R"(
components:
- name: W
  podTemplate:
    spec:
      containers:
      - {name: main, image: "x:1", env: [{name: A, value: "1"}], resources: {limits: {nvidia.com/gpu: "1"}}}
)");
  beta["metadata"].as_object()["annotations"] =
      json::object{{kGraphSpecAnnotation,
                    R"({"version":1,"spec":{"services":{"W":{"extraPodSpec":{"mainContainer":)"
                    R"({"name":"","resources":{},"env":[{"name":"A","value":"1"}]}}}}}})"}};
  EXPECT_THAT(to_alpha(beta).at("spec"), SaysTheSameAs(json::value(parsed(R"(
services:
  W:
    resources: {limits: {gpu: "1"}}
    extraPodSpec: {mainContainer: {image: "x:1", env: [{name: A, value: "1"}]}}
)"))));
}

TEST(Conversion, NamesAComponentDeploymentByItsObject) {
  const json::object alpha =
      object_with(kAlpha, "DynamoComponentDeployment", parsed("{componentType: worker}"));
  const json::object beta = to_beta(alpha);
  EXPECT_EQ(text_at(beta, "spec.name"), "g");
  EXPECT_THAT(to_alpha(beta), SaysTheSameAs(alpha));
  json::object theirs = beta;
  theirs["metadata"].at("annotations").as_object()[kComponentSpecAnnotation] =
      R"({"version":1,"spec":{},"rawJSON":[{"path":"serviceName","nil":true}]})";
  EXPECT_THAT(to_alpha(theirs), SaysTheSameAs(alpha));
}

TEST(Conversion, KeepsTheStatus) {
  json::object alpha = graph(kAlpha, "{}");
  alpha["status"] = parsed(R"(
state: pending
services:
  A: {componentKind: Deployment, componentName: a, replicas: 1, updatedReplicas: 1}
  B: {componentKind: Deployment, componentName: b2, componentNames: [b1, b2], replicas: 1, updatedReplicas: 1}
rollingUpdate: {phase: InProgress, updatedServices: [A]}
)");
  const json::object beta = to_beta(alpha);
  EXPECT_EQ(spec_text(beta, "status.components.A.componentNames"), R"(["a"])");
  EXPECT_EQ(spec_text(beta, "status.rollingUpdate"),
            R"({"phase":"InProgress","updatedComponents":["A"]})");
  EXPECT_THAT(to_alpha(beta), SaysTheSameAs(alpha));
}

TEST(Conversion, LeavesPartialObjectsPartial) {
  const json::object partial =
      parsed("{apiVersion: nvidia.com/v1alpha1, kind: DynamoGraphDeployment, metadata: {}}");
  EXPECT_EQ(text(to_beta(partial)),
            R"({"apiVersion":"nvidia.com/v1beta1","kind":"DynamoGraphDeployment","metadata":{}})");
}

TEST(Conversion, RefusesWhatCannotBe) {
  const auto refusal = [](json::object object, std::string_view api_version) {
    const auto done = convert_graph_object(object, api_version);
    return done ? "" : done.error().message;
  };
  EXPECT_EQ(refusal(graph(kBeta, "components: [{name: a}, {name: a}]"), kAlpha),
            R"(duplicate component name "a" in spec.components)");
  EXPECT_EQ(refusal(graph(kBeta, "components: [{}]"), kAlpha),
            "a component in spec.components has no name");
  EXPECT_EQ(refusal(object_with(kAlpha, "DynamoGraphDeployment", 1), kBeta),
            "spec must be an object");
  EXPECT_EQ(refusal(object_with(kAlpha, "DynamoModel", json::object()), kBeta),
            "DynamoModel has one version");
  EXPECT_THAT(refusal(graph(kBeta, "{}"), "nvidia.com/v1"), HasSubstr("only nvidia.com/v1alpha1"));
}

// --- anything the schemas allow ---

json::object schema_of_spec(std::size_t kind, std::size_t version) {
  static const auto crds = graph_crds(GraphConversion::kInProcess);
  return crds[kind]
      .at("spec")
      .at("versions")
      .at(version)
      .at("schema")
      .at("openAPIV3Schema")
      .at("properties")
      .at("spec")
      .as_object();
}

int choice(int count) {
  return *rc::gen::inRange(0, count);
}

json::value arbitrary(const json::object& schema, int depth);

json::array arbitrary_list(const json::object& schema, int depth) {
  json::array list;
  const json::array& keys = array_in(schema, "x-kubernetes-list-map-keys");
  const json::object& items = object_in(schema, "items");
  const int size = choice(3);
  for (int i = 0; i < size; ++i) {
    json::value element = arbitrary(items, depth);
    // No two elements of one key; some are called as components and containers are.
    constexpr std::string_view kNames[] = {"sidecar-frontend", "main", "a"};
    if (!keys.empty() && element.is_object()) {
      const std::string_view key = keys[0].as_string();
      const auto& field = object_in(object_in(items, "properties"), key);
      element.get_object()[key] =
          text_in(field, "type") == "integer"
              ? json::value(i)
              : json::value(
                    kNames[(static_cast<std::size_t>(i) + text_in(field, "type").size()) % 3]);
    }
    list.push_back(std::move(element));
  }
  if (choice(2) == 1) std::ranges::reverse(list);
  return list;
}

json::object arbitrary_object(const json::object& schema, int depth) {
  json::object object;
  for (const auto& [name, field] : object_in(schema, "properties"))
    if (choice(depth < 4 ? 3 : 8) == 0) object[name] = arbitrary(field.as_object(), depth + 1);
  if (const json::value* values = value_in(schema, "additionalProperties");
      values && values->is_object()) {
    const int size = choice(3);
    for (const std::string_view key : {"W", "nvidia.com/gpu"}) {
      if (size == 0) break;
      const bool nil = true_in(values->as_object(), "nullable") && choice(5) == 0;
      object[key] = nil ? json::value() : arbitrary(values->as_object(), depth + 1);
      if (size == 1) break;
    }
  }
  return object;
}

json::value arbitrary(const json::object& schema, int depth) {
  if (const json::array& names = array_in(schema, "enum"); !names.empty())
    return names[static_cast<std::size_t>(choice(static_cast<int>(names.size())))];
  const std::string_view type = text_in(schema, "type");
  if (type == "object") return arbitrary_object(schema, depth);
  if (type == "array") return arbitrary_list(schema, depth);
  if (type == "boolean") return choice(2) == 1;
  if (type == "integer" || type == "number") return choice(3);
  constexpr std::string_view kTexts[] = {"x", "0", "1Gi", "worker", "decode", ""};
  if (type == "string" || choice(4) != 0) return json::value(kTexts[choice(6)]);
  return choice(2);
}

void check_round_trip(std::size_t kind, std::string_view name, std::string_view api_version) {
  const bool is_alpha = api_version == kAlpha;
  const json::object object =
      object_with(api_version, name, arbitrary(schema_of_spec(kind, is_alpha ? 0 : 1), 0));
  const json::object other = converted(object, is_alpha ? kBeta : kAlpha);
  const json::object back = converted(other, api_version);
  if (!equal_json(back, object))
    RC_FAIL(text(object) + "\nbecame\n" + text(other) + "\nand came back as\n" + text(back));
}

RC_GTEST_PROP(ConversionOfAnyGraph, OfV1Alpha1IsLossless, ()) {
  check_round_trip(0, "DynamoGraphDeployment", kAlpha);
}

RC_GTEST_PROP(ConversionOfAnyGraph, OfV1Beta1IsLossless, ()) {
  check_round_trip(0, "DynamoGraphDeployment", kBeta);
}

RC_GTEST_PROP(ConversionOfAnyComponent, OfV1Alpha1IsLossless, ()) {
  check_round_trip(1, "DynamoComponentDeployment", kAlpha);
}

RC_GTEST_PROP(ConversionOfAnyComponent, OfV1Beta1IsLossless, ()) {
  check_round_trip(1, "DynamoComponentDeployment", kBeta);
}

// `value` with a node here and there of another type.
json::value confused(const json::value& value) {
  if (choice(12) == 0) {
    const json::value others[] = {nullptr, 1, "x", true, json::array{1, nullptr}, json::object()};
    return others[choice(6)];
  }
  if (const json::array* list = value.if_array()) {
    json::array out;
    for (const json::value& element : *list) out.push_back(confused(element));
    return out;
  }
  if (!value.is_object()) return value;
  json::object out;
  for (const auto& [name, field] : value.get_object()) out[name] = confused(field);
  return out;
}

// Objects of the wrong shape come from old stores and hostile clients: an answer, never an end.
RC_GTEST_PROP(ConversionOfAnyGraph, SurvivesWrongTypes, ()) {
  const bool is_alpha = choice(2) == 0;
  const std::string_view own = is_alpha ? kAlpha : kBeta;
  const auto spec = [](std::size_t version) {
    return confused(arbitrary(schema_of_spec(0, version), 0));
  };
  json::object object = object_with(own, "DynamoGraphDeployment", spec(is_alpha ? 0 : 1));
  object["metadata"].as_object()["annotations"] = json::object{
      {kGraphSpecAnnotation, encode_json(json::object{{"spec", spec(is_alpha ? 1 : 0)}})}};
  kube::AdmissionRequest request;
  request.object = object;
  (void)admit_graph_deployment(request);
  const auto done = convert_graph_object(object, is_alpha ? kBeta : kAlpha);
  if (!done) RC_ASSERT(!done.error().message.empty());
}

// An object of one version, seen and changed in the other: the change stays, whatever the
// annotation remembers.
RC_GTEST_PROP(ConversionOfAnyGraph, KeepsEdits, ()) {
  const auto original =
      object_with(kAlpha, "DynamoGraphDeployment", arbitrary(schema_of_spec(0, 0), 0));
  json::object edited = to_beta(original);
  edited["spec"] = arbitrary(schema_of_spec(0, 1), 0);
  const json::object alpha = to_alpha(edited);
  const json::object back = to_beta(alpha);
  if (!equal_json(back.at("spec"), edited.at("spec")))
    RC_FAIL(text(edited) + "\nbecame\n" + text(alpha) + "\nand came back as\n" + text(back));
}

}  // namespace

}  // namespace dynamod::kinds
