// Uninstalling against a scripted API server, in virtual time.
#include "install/uninstall.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/yaml.h"
#include "http/client/handler_transport.h"
#include "testing/scripted_api.h"
#include "testing/sim_loop.h"

namespace dynamod::install {
namespace {

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr const char* kDeployment = R"(
{apiVersion: apps/v1, kind: Deployment, metadata: {name: operator, namespace: ops},
 spec: {template: {spec: {containers: [{args: [operator]}]}}}, status: {availableReplicas: 1}})";
constexpr const char* kBinding = R"(
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: operator},
 subjects: [{namespace: ops}]})";
constexpr const char* kDefinition = R"(
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: graphs},
 spec: {conversion: {strategy: Webhook, webhook: {clientConfig: {}}},
        versions: [{name: old, served: true}, {name: new, served: true, storage: true}]},
 status: {storedVersions: [new]}})";

class UninstallTest : public ::testing::Test {
 protected:
  UninstallTest() {
    api.serve_builtin_types();
    api.serve({"apps", "v1", "deployments", "Deployment"});
    api.serve(
        {"rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding", false});
    api.serve({"apiextensions.k8s.io", "v1", "customresourcedefinitions",
               "CustomResourceDefinition", false});
    api.serve({"nvidia.com", "v1alpha1", "dynamomodels", "DynamoModel"});
    for (const char* yaml : {kDeployment, kBinding, kDefinition}) {
      installation.manifests.push_back(*decode_yaml(yaml));
      api.put(installation.manifests.back());
    }
  }

  void add_model(const std::string& ns, const json::array& finalizers = {"nvidia.com/finalizer"}) {
    api.put({{"apiVersion", "nvidia.com/v1alpha1"},
             {"kind", "DynamoModel"},
             {"metadata", {{"name", "m"}, {"namespace", ns}, {"finalizers", finalizers}}}});
  }

  void set_arguments(const json::array& arguments) {
    json::value deployment = *decode_yaml(kDeployment);
    deployment.at_pointer("/spec/template/spec/containers/0/args") = arguments;
    api.put(deployment);
  }

  Result<Inventory> inventory(OnForbidden on_forbidden = OnForbidden::kFail) {
    return loop.await(take_inventory(client, loop, installation, on_forbidden));
  }

  Uninstaller uninstaller() {
    return {client, loop, installation, [this](const std::string& line) { lines.push_back(line); }};
  }

  Result<> remove_all() { return loop.await(uninstaller().remove_all(*inventory(), kUnloadLimit)); }

  testing::SimLoop loop;
  testing::ScriptedApi api{loop.executor(), loop};
  http::HandlerTransport transport{loop, api};
  client::KubeClient client{
      transport,
      loop,
      {.server = {"http", "api", 80, "/"}, .credentials = client::no_credentials()}};
  Installation installation{
      .ns = "ops", .lease = {"ops", "lease"}, .webhook_secret = {"ops", "ca"}};
  std::vector<std::string> lines;
};

TEST_F(UninstallTest, FindsTheChartsGatewayInAnyNamespaceEvenWithoutARelease) {
  for (const auto& [ns, owner] : {std::pair("team", "ops"), std::pair("other", "other")}) {
    const json::object labels{{"app.kubernetes.io/name", "dynamod-gateway"},
                              {"dynamod.dev/operator-namespace", owner}};
    api.put({{"apiVersion", "apps/v1"},
             {"kind", "Deployment"},
             {"metadata", {{"name", "dynamod-gateway"}, {"namespace", ns}, {"labels", labels}}}});
  }
  const std::string found = objects_text(inventory().value().operator_objects);
  EXPECT_THAT(found, HasSubstr("Deployment team/dynamod-gateway"));
  EXPECT_THAT(found, Not(HasSubstr("other/")));
}

TEST_F(UninstallTest, DeletesWhatGraphsOwnedWithoutTheGarbageCollector) {
  const auto put = [this](const char* name, const std::string& owners) {
    api.put(*decode_yaml(fmt::format(
        "{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: {}, namespace: team, labels: "
        "{{nvidia.com/dynamo-component: c}}, ownerReferences: [{}]}}}}",
        name, owners)));
  };
  const std::string graph =
      "{apiVersion: nvidia.com/v1beta1, kind: DynamoGraphDeployment, name: g, uid: g}";
  put("gateway", graph);
  put("worker",
      "{apiVersion: nvidia.com/v1beta1, kind: DynamoComponentDeployment, name: w, uid: w}");
  put("shared",
      graph + ", {apiVersion: other.io/v1, kind: DynamoGraphDeployment, name: o, uid: o}");
  put("ownerless", "");
  ASSERT_TRUE(remove_all());
  for (const char* name : {"gateway", "worker"})
    EXPECT_FALSE(api.find("deployments", "team", name)) << name;
  for (const char* name : {"shared", "ownerless"})
    EXPECT_TRUE(api.find("deployments", "team", name)) << name;
}

TEST_F(UninstallTest, KeepsTheOperatorUntilItHasUnloadedTheModels) {
  add_model("team");
  bool operator_was_there = false;
  loop.at(loop.now() + 4min, [&] {
    operator_was_there = api.find("deployments", "ops", "operator").has_value() &&
                         api.find("clusterrolebindings", "", "operator").has_value();
    api.patch("dynamomodels", "team", "m", {{"metadata", {{"finalizers", nullptr}}}});
  });
  ASSERT_TRUE(remove_all());
  EXPECT_TRUE(operator_was_there);
  EXPECT_THAT(lines, Not(Contains(HasSubstr("warning"))));
  EXPECT_TRUE(inventory()->empty());
}

TEST_F(UninstallTest, RemovesTheFinalizerSoonWhenNoOperatorRuns) {
  add_model("team");
  api.patch("deployments", "ops", "operator", {{"status", {{"availableReplicas", 0}}}});
  const SteadyTime start = loop.now();
  ASSERT_TRUE(remove_all());
  EXPECT_LT(loop.now() - start, 30s);
  EXPECT_THAT(lines, Contains(HasSubstr("DynamoModel team/m; removed its finalizer")));
  EXPECT_TRUE(inventory()->empty());
}

TEST_F(UninstallTest, RemovesTheFinalizerOfABaseModelThatAWorkloadStillNames) {
  add_model("team", {"dynamod.dev/weights"});
  api.patch("deployments", "ops", "operator", {{"status", {{"availableReplicas", 0}}}});
  const SteadyTime start = loop.now();
  ASSERT_TRUE(remove_all());
  EXPECT_LT(loop.now() - start, 30s);
  EXPECT_THAT(lines, Contains(HasSubstr("DynamoModel team/m; removed its finalizer")));
  EXPECT_TRUE(inventory()->empty());
}

TEST_F(UninstallTest, StopsAtTheFinalizerOfAnotherControllerAndKeepsTheOperator) {
  add_model("team", {"nvidia.com/finalizer", "backup.example.com/hold"});
  const Result<> removed = remove_all();
  ASSERT_FALSE(removed);
  EXPECT_THAT(removed.error().message,
              HasSubstr("team/m is held by the finalizers [backup.example.com/hold]"));
  EXPECT_TRUE(api.find("deployments", "ops", "operator"));
}

TEST_F(UninstallTest, DeletesTheModelServicesButNoOtherService) {
  for (const char* yaml :
       {R"({apiVersion: v1, kind: Service, metadata: {name: ours, namespace: team, labels:
             {nvidia.com/managed-by: dynamo-operator, nvidia.com/dynamo-base-model-hash: ab}}})",
        R"({apiVersion: v1, kind: Service, metadata: {name: theirs, namespace: team, labels:
             {nvidia.com/dynamo-base-model-hash: ab}}})"})
    api.put(*decode_yaml(yaml));
  ASSERT_TRUE(remove_all());
  EXPECT_FALSE(api.find("services", "team", "ours"));
  EXPECT_TRUE(api.find("services", "team", "theirs"));
}

TEST_F(UninstallTest, ANamespacedInstallationLeavesOtherNamespacesAndTheDefinitions) {
  installation.served_ns = "ops";
  set_arguments({"operator", "--namespace=ops"});
  add_model("ops", {});
  add_model("team");
  ASSERT_TRUE(remove_all());
  EXPECT_FALSE(api.find("dynamomodels", "ops", "m"));
  EXPECT_EQ(string_at(*api.find("dynamomodels", "team", "m"), "metadata.deletionTimestamp"), "");
  EXPECT_TRUE(api.find("customresourcedefinitions", "", "graphs"));
}

TEST_F(UninstallTest, RefusesADescriptionThatDoesNotMatchTheOperator) {
  set_arguments({"operator", "--namespace=ops"});
  EXPECT_THAT(inventory().error().message, HasSubstr("add --namespaced"));
  set_arguments({"operator", "--controllers=model"});
  EXPECT_THAT(inventory().error().message, HasSubstr("add --controllers=model"));
  set_arguments({"operator"});
  installation.ns = "elsewhere";
  EXPECT_THAT(inventory().error().message, HasSubstr("add --namespace ops"));
}

TEST_F(UninstallTest, KeptObjectsNeedNeitherTheFinalizerNorTheWebhook) {
  add_model("team", {"nvidia.com/finalizer", "dynamod.dev/weights", "other"});
  api.add_fault({.verb = "patch", .resource = "dynamomodels", .status = 409});
  ASSERT_TRUE(loop.await(uninstaller().remove_operator(*inventory())));
  EXPECT_THAT(api.all("deployments"), IsEmpty());
  EXPECT_EQ(encode_json(*find_json(*api.find("dynamomodels", "team", "m"), "metadata.finalizers")),
            R"(["other"])");
  EXPECT_TRUE(equal_json(api.find("customresourcedefinitions", "", "graphs")->at("spec"),
                         *decode_yaml(R"({conversion: {strategy: None}, versions:
                             [{name: old, served: false}, {name: new, served: true, storage: true}]})")));
}

TEST_F(UninstallTest, ConversionStaysWhileObjectsMayBeStoredInAnOlderVersion) {
  api.patch("customresourcedefinitions", "", "graphs",
            {{"status", {{"storedVersions", json::array{"old", "new"}}}}});
  ASSERT_TRUE(loop.await(uninstaller().remove_operator(*inventory())));
  EXPECT_EQ(
      string_at(*api.find("customresourcedefinitions", "", "graphs"), "spec.conversion.strategy"),
      "Webhook");
  EXPECT_THAT(lines, Contains(HasSubstr("keeps its conversion webhook")));
}

TEST_F(UninstallTest, AMissingPermissionIsAnErrorUnlessTheCallerSkipsIt) {
  api.add_fault({.resource = "deployments", .times = 2, .status = 403});
  EXPECT_EQ(inventory().error().kind, Error::Kind::kForbidden);
  EXPECT_EQ(objects_text(inventory(OnForbidden::kSkip)->operator_objects),
            "  ClusterRoleBinding operator\n");
}

TEST(ObjectsText, ShortensLongRunsOfOneKind) {
  std::vector<ObjectRef> objects(25, {{.kind = "A"}, {"ns", "a"}});
  objects.push_back({{.kind = "B"}, {"", "b"}});
  EXPECT_THAT(objects_text(objects),
              ::testing::EndsWith("  A ns/a\n  and 5 more of kind A\n  B b\n"));
}

}  // namespace
}  // namespace dynamod::install
