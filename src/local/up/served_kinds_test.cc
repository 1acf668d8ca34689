// Graphs in the API server of this program: both versions, judged and converted without a webhook.
#include "local/up/served_kinds.h"

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/files.h"
#include "local/apiserver/api_server_fixture.h"

namespace dynamod::cli {

namespace {

using ::testing::HasSubstr;

constexpr std::string_view kDefinitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

std::string graphs(std::string_view version, std::string_view name = "") {
  std::string path =
      "/apis/nvidia.com/" + std::string(version) + "/namespaces/default/dynamographdeployments";
  return name.empty() ? path : path.append("/").append(name);
}

class ServedKindsTest : public apiserver::ApiServerTest {
 protected:
  ServedKindsTest() {
    loop_.await(server_->stop());
    apiserver::ApiServerOptions options;
    options.tokens.add(apiserver::kAdminToken,
                       {.name = "admin", .groups = {std::string(apiserver::kMastersGroup)}});
    options.admissions = server_admissions();
    options.completions = served_completions();
    options.conversions = served_conversions();
    server_ = std::make_unique<apiserver::ApiServer>(
        apiserver::ApiServer::Doors{loop_.executor(), *store_, loop_, loop_.rng(), loop_, log_,
                                    metrics_, *accounts_},
        std::move(options));
    EXPECT_TRUE(loop_.await(server_->start()));
    for (const auto& definition : served_definitions()) {
      const auto made = ask("POST", std::string(kDefinitions), encode_json(definition));
      EXPECT_EQ(made.status, 201) << made.text;
    }
    settle();
  }
};

TEST_F(ServedKindsTest, ServeThePagesExampleInBothVersions) {
  const auto page =
      decode_yaml(make_real_files()->read("../../kinds/testdata/graphs/page.yaml").value());
  const auto made = ask("POST", graphs("v1alpha1"), encode_json(*page));
  ASSERT_EQ(made.status, 201) << made.text;
  EXPECT_THAT(made.text, HasSubstr(R"("dynamoNamespace":"my-app")"));

  const auto alpha = ask("GET", graphs("v1alpha1", "my-deployment")).body();
  EXPECT_TRUE(equal_json(alpha.at("spec"), page->at("spec"))) << encode_json(alpha.at("spec"));
  const json::value added{{"nvidia.com/workload-provider", "component"},
                          {"nvidia.com/dynamo-operator-origin-version", "1.5.0"}};
  EXPECT_TRUE(equal_json(*find_in(alpha, "metadata.annotations"), added)) << encode_json(alpha);

  const auto beta = ask("GET", graphs("v1beta1", "my-deployment"));
  EXPECT_EQ(beta.at("spec.components[1].podTemplate.spec.containers[0].args[1]"),
            "Qwen/Qwen3-0.6B");
  const auto scaled = ask("PATCH", graphs("v1alpha1", "my-deployment"),
                          R"({"spec":{"services":{"Worker":{"replicas":3}}}})",
                          {{"Content-Type", "application/merge-patch+json"}});
  EXPECT_EQ(scaled.status, 200) << scaled.text;
  EXPECT_EQ(text_in(scaled.body(), "kind"), "DynamoGraphDeployment");
  EXPECT_THAT(ask("GET", graphs("v1beta1")).text, HasSubstr(R"("replicas":3)"));
}

TEST_F(ServedKindsTest, LetTheOperatorScaleForAnAdapter) {
  const std::string main =
      R"("podTemplate":{"spec":{"containers":[{"name":"main","image":"x:1.0.0"}]}})";
  const auto with_replicas = [&](int count) {
    return R"({"spec":{"components":[{"name":"W","scalingAdapter":{},"replicas":)" +
           std::to_string(count) + "," + main + "}]}}";
  };
  json::object graph = decode_json(with_replicas(1))->as_object();
  graph["apiVersion"] = "nvidia.com/v1beta1";
  graph["kind"] = "DynamoGraphDeployment";
  graph["metadata"] = json::object{{"name", "g"}};
  ASSERT_EQ(ask("POST", graphs("v1beta1"), encode_json(graph)).status, 201);
  const auto scaled = ask("PATCH", graphs("v1beta1", "g"), with_replicas(3),
                          {{"Content-Type", "application/merge-patch+json"}});
  EXPECT_EQ(scaled.status, 200) << scaled.text;
}

TEST_F(ServedKindsTest, RefuseWhatMakesNoSense) {
  const auto refused =
      ask("POST", graphs("v1alpha1"),
          R"({"apiVersion":"nvidia.com/v1alpha1","kind":"DynamoGraphDeployment",)"
          R"("metadata":{"name":"x"},"spec":{"services":{"W":{"componentType":"worker"}}}})");
  EXPECT_EQ(refused.status, 422);
  EXPECT_THAT(refused.at("message"),
              HasSubstr("spec.services[W].extraPodSpec.mainContainer: Required value"));
}

TEST_F(ServedKindsTest, RefuseAGraphWhoseDeploymentWouldBeInvalid) {
  const auto refused =
      ask("POST", graphs("v1alpha1"),
          R"({"apiVersion":"nvidia.com/v1alpha1","kind":"DynamoGraphDeployment",)"
          R"("metadata":{"name":"x"},"spec":{"services":{"W":{"labels":{"model":"Qwen/Qwen3"},)"
          R"("extraPodSpec":{"mainContainer":{"image":"x"}}}}}})");
  EXPECT_EQ(refused.status, 422);
  EXPECT_THAT(refused.at("message"),
              HasSubstr("spec.services[W]: Forbidden: Kubernetes refuses its Deployment x-w"));
}

TEST_F(ServedKindsTest, JudgeAModelByMoreThanItsSchema) {
  const auto refused =
      ask("POST", "/apis/nvidia.com/v1alpha1/namespaces/default/dynamomodels",
          R"({"apiVersion":"nvidia.com/v1alpha1","kind":"DynamoModel","metadata":{"name":"m"},)"
          R"("spec":{"modelName":"a","baseModelName":"a","modelType":"lora",)"
          R"("source":{"uri":"s3://b/a"}}})");
  EXPECT_EQ(refused.status, 422);
  EXPECT_THAT(refused.at("message"), HasSubstr("must differ from spec.baseModelName"));
}

TEST_F(ServedKindsTest, WarnOfWhatIsKeptAndNotActedOn) {
  const auto warning = [&](const std::string& path, const std::string& rest) {
    const auto made = ask("POST", path, R"({"metadata":{"name":"v1.example.com"},)" + rest + "}");
    EXPECT_EQ(made.status, 201) << made.text;
    return made.headers.get("Warning");
  };
  const std::string webhooks = "/apis/admissionregistration.k8s.io/v1/";
  const std::string services = "/apis/apiregistration.k8s.io/v1/apiservices";
  const std::string group =
      R"("spec":{"group":"example.com","version":"v1","groupPriorityMinimum":1,"versionPriority":1)";
  EXPECT_THAT(warning(webhooks + "validatingwebhookconfigurations", R"("webhooks":[])"),
              HasSubstr("ValidatingWebhookConfiguration has no effect here"));
  EXPECT_THAT(warning(webhooks + "mutatingwebhookconfigurations", R"("webhooks":[])"),
              HasSubstr("MutatingWebhookConfiguration has no effect here"));
  EXPECT_THAT(warning("/api/v1/namespaces/default/limitranges", R"("spec":{"limits":[]})"),
              HasSubstr("LimitRange has no effect here"));
  EXPECT_THAT(warning("/api/v1/namespaces/default/resourcequotas", R"("spec":{})"),
              HasSubstr("ResourceQuota has no effect here"));
  EXPECT_EQ(warning(services, group + "}"), "");
  EXPECT_EQ(ask("DELETE", services + "/v1.example.com").status, 200);
  EXPECT_THAT(warning(services, group + R"(,"service":{"name":"s","namespace":"default"},)"
                                        R"("insecureSkipTLSVerify":true})"),
              HasSubstr("APIService has no effect here"));
}

}  // namespace

}  // namespace dynamod::cli
