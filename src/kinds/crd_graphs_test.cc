// The CRDs of graphs as the embedded API server takes them, and the manifests they must take.
#include <sstream>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/files.h"
#include "kinds/crd.h"
#include "kube/schema/defaults.h"
#include "kube/schema/prune.h"
#include "local/apiserver/validation/crd_object.h"
#include "local/apiserver/validation/custom_resource.h"

namespace dynamod::kinds {

namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// `kubectl apply` keeps the whole object in an annotation, and annotations end here.
constexpr std::size_t kAppliedMax = std::size_t{256} << 10;

std::vector<std::string> texts(const std::vector<kube::Problem>& problems) {
  std::vector<std::string> out;
  for (const auto& problem : problems) out.push_back(problem.text());
  return out;
}

json::object defaulted(const json::value& crd) {
  json::object object = crd.as_object();
  apiserver::default_crd(object);
  return object;
}

TEST(GraphCrds, AreAcceptedByAnApiServer) {
  for (const auto conversion : {GraphConversion::kNone, GraphConversion::kWebhook}) {
    for (const auto& crd : graph_crds(conversion, {"service", "ns"})) {
      const std::string name = string_at(crd, "metadata.name");
      const auto verdict = apiserver::validate_crd(defaulted(crd));
      EXPECT_THAT(texts(verdict.problems), IsEmpty()) << name;
      EXPECT_THAT(verdict.warnings, IsEmpty()) << name;
      EXPECT_LT(encode_json(crd).size(), kAppliedMax) << name;
    }
  }
}

TEST(GraphCrds, ServeTheOldVersionOnlyWhereItIsConverted) {
  const auto versions = [](GraphConversion conversion) {
    std::vector<std::string> names;
    const auto crds = graph_crds(conversion);
    for (const auto& version : array_at(crds[0].as_object(), "spec.versions"))
      names.push_back(string_at(version, "name"));
    return names;
  };
  EXPECT_THAT(versions(GraphConversion::kNone), ElementsAre("v1beta1"));
  EXPECT_THAT(versions(GraphConversion::kWebhook), ElementsAre("v1alpha1", "v1beta1"));
  EXPECT_THAT(versions(GraphConversion::kInProcess), ElementsAre("v1alpha1", "v1beta1"));
}

TEST(GraphCrds, NameTheServiceThatConverts) {
  for (const auto& crd : graph_crds(GraphConversion::kWebhook, {"hooks", "ops"})) {
    if (string_at(crd, "spec.names.kind") == "DynamoWorkerMetadata") continue;
    EXPECT_EQ(encode_json(*find_json(crd, "spec.conversion.webhook.clientConfig.service")),
              R"({"name":"hooks","namespace":"ops","path":"/convert","port":443})");
  }
}

// Whether the schema keeps the field at `path`, as in "spec.services.*.replicas".
bool keeps_field(const json::object& schema, std::string_view path) {
  if (path.empty()) return !schema.empty();
  const std::string_view step = path.substr(0, path.find('.'));
  const json::object& below =
      step != "*" ? object_in(object_in(schema, "properties"), step)
                  : object_in(schema, schema.contains("items") ? "items" : "additionalProperties");
  if (below.empty()) return true_in(schema, "x-kubernetes-preserve-unknown-fields");
  return keeps_field(below, path.substr(std::min(path.size(), step.size() + 1)));
}

TEST(GraphCrds, HaveEveryFieldOfDynamosV1alpha1) {
  const auto crds = graph_crds(GraphConversion::kInProcess);
  const json::object& alpha = array_at(crds[0].as_object(), "spec.versions").front().as_object();
  const json::object& schema = object_at(alpha, "schema.openAPIV3Schema");
  std::istringstream lines(
      make_real_files()->read("testdata/graphs/dynamo_v1alpha1_fields.txt").value());
  int fields = 0;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('#')) continue;
    const std::string parent = line.substr(0, line.find(':'));
    std::istringstream names(line.substr(parent.size() + 1));
    for (std::string name; names >> name; ++fields)
      EXPECT_TRUE(keeps_field(schema, parent + "." + name)) << parent << "." << name;
  }
  EXPECT_GT(fields, 150);
  EXPECT_FALSE(keeps_field(schema, "spec.services.*.failover.other"));
}

class Manifests : public ::testing::Test {
 protected:
  Manifests() {
    for (const auto& crd : graph_crds(GraphConversion::kInProcess)) {
      auto read = apiserver::read_custom_resource(defaulted(crd));
      kinds_.emplace(string_at(crd, "spec.names.kind"), *std::move(read));
    }
  }

  // What an API server would say of a new object, fields it does not know included.
  [[nodiscard]] std::vector<std::string> problems_of(json::object object) const {
    const auto& resource = *kinds_.at(std::string(text_in(object, "kind")));
    const std::string_view api_version = text_in(object, "apiVersion");
    const auto* version = resource.version(api_version.substr(api_version.find('/') + 1));
    std::vector<std::string> problems = kube::unknown_fields(object, *version->schema);
    kube::apply_defaults(object, *version->schema);
    object["metadata"].as_object()["namespace"] = "demo";
    for (auto& text : texts(version->validator->validate_create(object).problems))
      problems.push_back(std::move(text));
    return problems;
  }

  std::map<std::string, std::shared_ptr<const apiserver::CustomResource>> kinds_;
};

TEST_F(Manifests, OfTheReferencesAreAcceptedUnchanged) {
  for (const std::string file : {"page", "v1alpha1", "v1beta1"}) {
    const auto text = make_real_files()->read(fmt::format("testdata/graphs/{}.yaml", file));
    ASSERT_TRUE(text) << text.error().message;
    const auto objects = decode_yaml_stream(*text);
    ASSERT_TRUE(objects) << objects.error().message;
    for (const auto& object : *objects)
      EXPECT_THAT(problems_of(object.as_object()), IsEmpty())
          << file << ": " << string_at(object, "metadata.name");
  }
}

TEST_F(Manifests, WithAMistakeAreRefused) {
  const auto refusal = [&](std::string_view spec) {
    const std::string text = fmt::format(
        R"({{"apiVersion":"nvidia.com/v1beta1","kind":"DynamoGraphDeployment","metadata":{{"name":"x"}},"spec":{}}})",
        spec);
    return problems_of(decode_json(text)->as_object());
  };
  EXPECT_THAT(refusal(R"({"restart":{"id":"1"}})"),
              ElementsAre(::testing::HasSubstr("spec.restart must be unset on create")));
  EXPECT_THAT(refusal(R"({"components":[{"name":"A"},{"name":"a"}]})"),
              ElementsAre(::testing::HasSubstr("component names must be unique")));
  EXPECT_THAT(refusal(R"({"components":[{"type":"worker"}]})"),
              ::testing::Contains("spec.components[0].name: Required value"));
  EXPECT_THAT(
      refusal(
          R"({"components":[{"name":"a","podTemplate":{"spec":{"containers":[{"name":"x"}]}}}]})"),
      ElementsAre(::testing::HasSubstr("sidecar containers must specify a non-empty image")));
}

}  // namespace

}  // namespace dynamod::kinds
