// What an installation holds and what it may do; deploy/ is compared with the generator.
#include "install/manifests.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "install/manifests_rbac.h"
#include "install/version.h"
#include "testing/golden.h"

namespace dynamod::cli {

namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;

std::vector<std::string> kinds_in(const std::vector<json::value>& manifests) {
  std::vector<std::string> kinds;
  for (const auto& manifest : manifests) kinds.push_back(string_at(manifest, "kind"));
  return kinds;
}

const json::value& the(std::string_view kind, const std::vector<json::value>& manifests) {
  return *std::ranges::find(
      manifests, kind, [](const json::value& manifest) { return string_at(manifest, "kind"); });
}

// Each right as "group/resource verb".
std::set<std::string> rights_of(const json::array& rules) {
  std::set<std::string> rights;
  for (const auto& rule : rules)
    for (const auto& verb : rule.at("verbs").as_array())
      rights.insert(fmt::format("{}/{} {}", string_at(rule, "apiGroups[0]"),
                                string_at(rule, "resources[0]"),
                                std::string_view(verb.as_string())));
  return rights;
}

// Of all roles.
std::set<std::string> rights_in(const std::vector<json::value>& manifests) {
  std::set<std::string> rights;
  for (const auto& manifest : manifests) {
    if (const auto* rules = manifest.as_object().if_contains("rules"))
      rights.merge(rights_of(rules->as_array()));
  }
  return rights;
}

TEST(Manifests, ForModelsAloneMentionNothingOfGraphs) {
  for (const InstallScope scope : {InstallScope::kCluster, InstallScope::kNamespace}) {
    const std::string text =
        manifests_text(render_manifests({.scope = scope, .controllers = ControllerSet::kModel}));
    EXPECT_THAT(text, ::testing::HasSubstr("--controllers=model"));
    for (const char* word : {"dynamographdeployments", "dynamocomponentdeployments", "Mutating"})
      EXPECT_FALSE(text.contains(word)) << word;
  }
}

TEST(Manifests, InstallEverythingInAnOrderThatWorks) {
  EXPECT_THAT(
      kinds_in(render_manifests({})),
      ElementsAre("CustomResourceDefinition", "CustomResourceDefinition",
                  "CustomResourceDefinition", "CustomResourceDefinition",
                  "CustomResourceDefinition", "Namespace", "ClusterRole", "ClusterRoleBinding",
                  "ValidatingWebhookConfiguration", "MutatingWebhookConfiguration",
                  "ServiceAccount", "Role", "RoleBinding", "Service", "ConfigMap", "Deployment"));
}

TEST(Manifests, NeedNoClusterRightInNamespacedMode) {
  const ManifestOptions cluster{.scope = InstallScope::kNamespace, .part = InstallPart::kCluster};
  EXPECT_THAT(kinds_in(render_manifests(cluster)),
              ElementsAre("CustomResourceDefinition", "CustomResourceDefinition",
                          "CustomResourceDefinition", "CustomResourceDefinition",
                          "CustomResourceDefinition", "Namespace"));

  const ManifestOptions own{
      .ns = "team-a", .scope = InstallScope::kNamespace, .part = InstallPart::kNamespace};
  const auto manifests = render_manifests(own);
  EXPECT_THAT(kinds_in(manifests),
              ElementsAre("ServiceAccount", "Role", "RoleBinding", "ConfigMap", "Deployment"));
  for (const auto& manifest : manifests)
    EXPECT_EQ(string_at(manifest, "metadata.namespace"), "team-a");
  EXPECT_EQ(
      encode_json(
          *find_json(the("Deployment", manifests), "spec.template.spec.containers[0].args")),
      R"(["operator","--leader-elect","--metrics-bind-address=:8080","--health-probe-bind-address=:8081",)"
      R"("--agent-image=)" +
          default_image() +
          R"(","--service-account=dynamo-operator",)"
          R"("--webhook-bind-address=0","--namespace=team-a",)"
          R"("--source-policy=/dynamod/source-policy/policy.yaml"])");
}

TEST(Manifests, GiveTheRightsThatGraphsNeed) {
  const std::set<std::string> rights = rights_of(graph_rules());
  const auto verbs_of = [&](const std::string& resource) {
    std::string verbs;
    for (const std::string& right : rights)
      if (right.starts_with(resource + " ")) verbs += right.substr(resource.size());
    return verbs;
  };
  EXPECT_EQ(verbs_of("nvidia.com/dynamographdeployments"), " get list patch update watch");
  EXPECT_EQ(verbs_of("nvidia.com/dynamocomponentdeployments"),
            " create delete get list patch watch");
  EXPECT_EQ(verbs_of("apps/deployments"), " create delete get list patch watch");
  EXPECT_EQ(verbs_of("rbac.authorization.k8s.io/roles"), " create delete get list patch watch");
  EXPECT_EQ(verbs_of("/persistentvolumeclaims"), " create get patch");
  EXPECT_EQ(verbs_of("/pods"), " get list watch");
  EXPECT_EQ(verbs_of("/secrets"), "");
}

TEST(Manifests, GiveTheLeastRights) {
  std::set<std::string> everywhere = {"nvidia.com/dynamomodels get",
                                      "nvidia.com/dynamomodels list",
                                      "nvidia.com/dynamomodels watch",
                                      "nvidia.com/dynamomodels patch",
                                      "nvidia.com/dynamomodels/status patch",
                                      "apps/controllerrevisions list",
                                      "apps/controllerrevisions create",
                                      "apps/controllerrevisions delete",
                                      "/pods get",
                                      "/pods list",
                                      "/pods watch",
                                      "/pods/status patch",
                                      "/services get",
                                      "/services list",
                                      "/services watch",
                                      "/services create",
                                      "/services patch",
                                      "/services delete",
                                      "discovery.k8s.io/endpointslices get",
                                      "discovery.k8s.io/endpointslices list",
                                      "discovery.k8s.io/endpointslices watch",
                                      "events.k8s.io/events create",
                                      "events.k8s.io/events patch"};
  everywhere.merge(rights_of(graph_rules()));  // its own test says what they are
  std::set<std::string> own = everywhere;
  own.insert({"coordination.k8s.io/leases create", "coordination.k8s.io/leases get",
              "coordination.k8s.io/leases patch", "/serviceaccounts/token create"});
  EXPECT_EQ(rights_in(render_manifests({.scope = InstallScope::kNamespace})), own);

  std::set<std::string> cluster = everywhere;
  cluster.insert({"apiextensions.k8s.io/customresourcedefinitions get",
                  "apiextensions.k8s.io/customresourcedefinitions patch",
                  "apiextensions.k8s.io/customresourcedefinitions list",
                  "apiextensions.k8s.io/customresourcedefinitions watch",
                  "admissionregistration.k8s.io/mutatingwebhookconfigurations list",
                  "admissionregistration.k8s.io/mutatingwebhookconfigurations watch",
                  "admissionregistration.k8s.io/validatingwebhookconfigurations list",
                  "admissionregistration.k8s.io/validatingwebhookconfigurations watch",
                  "admissionregistration.k8s.io/mutatingwebhookconfigurations get",
                  "admissionregistration.k8s.io/mutatingwebhookconfigurations patch",
                  "admissionregistration.k8s.io/validatingwebhookconfigurations get",
                  "admissionregistration.k8s.io/validatingwebhookconfigurations patch"});
  EXPECT_EQ(rights_in({the("ClusterRole", render_manifests({}))}), cluster);
}

TEST(Manifests, LimitSecretsLeasesAndWebhooksByName) {
  for (const auto& manifest : render_manifests({})) {
    const auto* rules = manifest.as_object().if_contains("rules");
    if (!rules) continue;
    for (const auto& rule : rules->as_array()) {
      const std::string resource = string_at(rule, "resources[0]");
      const bool creates = string_at(rule, "verbs[0]") == "create";
      const bool by_name = resource == "secrets" || resource == "leases" ||
                           resource.ends_with("webhookconfigurations") ||
                           resource == "customresourcedefinitions";
      if (by_name && !creates) EXPECT_NE(string_at(rule, "resourceNames[0]"), "") << resource;
    }
  }
}

TEST(Manifests, AllowTokensOnlyOfTheOperatorsOwnAccount) {
  for (const InstallScope scope : {InstallScope::kCluster, InstallScope::kNamespace}) {
    std::vector<std::string> found;
    for (const json::value& manifest : render_manifests({.scope = scope})) {
      for (const json::value& rule : array_in(manifest.as_object(), "rules")) {
        if (string_at(rule, "resources[0]") == "serviceaccounts/token")
          found.push_back(string_at(manifest, "kind") + encode_json(rule.at("resourceNames")));
      }
    }
    EXPECT_THAT(found, ElementsAre(R"(Role["dynamo-operator"])"));
  }
}

TEST(Manifests, AlwaysInstallASourcePolicy) {
  const std::string usual = encode_json(the("ConfigMap", render_manifests({})));
  EXPECT_TRUE(usual.contains("s3://") && !usual.contains("file://") && !usual.contains("http://"));
  const auto manifests = render_manifests({.source_policy = "allow: []\n"});
  EXPECT_EQ(encode_json(the("ConfigMap", manifests).at("data")),
            R"({"policy.yaml":"allow: []\n"})");
  const json::value pod = the("Deployment", manifests).at("spec").at("template").at("spec");
  EXPECT_EQ(string_at(pod, "volumes[0].configMap.name"), "dynamod-source-policy");
  const std::string directory = string_at(pod, "containers[0].volumeMounts[0].mountPath");
  EXPECT_THAT(texts_in(pod.at("containers").at(0).as_object(), "args"),
              ::testing::Contains("--source-policy=" + directory + "/policy.yaml"));
}

TEST(Manifests, KeepReadsOfSecretsOutOfTheClusterRole) {
  EXPECT_THAT(rights_in({the("ClusterRole", render_manifests({}))}),
              Each(Not(::testing::StartsWith("/secrets"))));
}

TEST(Manifests, HardenTheOperatorsPod) {
  const auto manifests = render_manifests({.image = "example/dynamod:1", .replicas = 2});
  const auto& deployment = the("Deployment", manifests);
  EXPECT_EQ(string_at(deployment, "metadata.name"), "dynamo-operator-controller-manager");
  EXPECT_EQ(string_at(deployment, "metadata.namespace"), "dynamo-system");
  EXPECT_EQ(find_json(deployment, "spec.replicas")->as_int64(), 2);
  const auto& pod = *find_json(deployment, "spec.template.spec");
  EXPECT_EQ(string_at(pod, "containers[0].image"), "example/dynamod:1");
  EXPECT_EQ(find_json(pod, "securityContext.runAsNonRoot")->as_bool(), true);
  EXPECT_EQ(
      encode_json(*find_json(pod, "containers[0].securityContext")),
      R"({"allowPrivilegeEscalation":false,"readOnlyRootFilesystem":true,"capabilities":{"drop":["ALL"]}})");
  EXPECT_EQ(encode_json(*find_json(deployment, "spec.selector.matchLabels")),
            encode_json(*find_json(deployment, "spec.template.metadata.labels")));
}

TEST(Manifests, SendAdmissionToTheOperatorAndLetUsersWorkWithoutIt) {
  const auto manifests = render_manifests({.ns = "ops"});
  const auto& webhook = *find_json(the("ValidatingWebhookConfiguration", manifests), "webhooks[0]");
  EXPECT_EQ(string_at(webhook, "name"), "vdynamomodel.kb.io");
  EXPECT_EQ(string_at(webhook, "failurePolicy"), "Ignore");
  EXPECT_EQ(encode_json(*find_json(webhook, "clientConfig")),
            R"({"service":{"name":"dynamo-operator-webhook-service","namespace":"ops",)"
            R"("path":"/validate-nvidia-com-v1alpha1-dynamomodel","port":443}})");
  const auto& graphs = *find_json(the("ValidatingWebhookConfiguration", manifests), "webhooks[1]");
  EXPECT_EQ(string_at(graphs, "name"), "vdynamographdeployment.kb.io");
  EXPECT_EQ(string_at(graphs, "failurePolicy"), "Fail");
  EXPECT_EQ(encode_json(*find_json(the("Service", manifests), "spec.selector")),
            encode_json(*find_json(the("Deployment", manifests), "spec.template.metadata.labels")));
}

TEST(ManifestsText, IsAStreamOfDocuments) {
  const auto manifests = render_manifests({});
  const auto read = decode_yaml_stream(manifests_text(manifests));
  ASSERT_TRUE(read) << read.error().message;
  ASSERT_EQ(read->size(), manifests.size());
  for (std::size_t i = 0; i < manifests.size(); ++i)
    EXPECT_TRUE(equal_json((*read)[i], manifests[i])) << i;
  EXPECT_THAT(manifests_text({}), IsEmpty());
}

TEST(Deploy, HoldsWhatIsGenerated) {
  const ManifestOptions everything;
  const ManifestOptions for_admins{.scope = InstallScope::kNamespace,
                                   .part = InstallPart::kCluster};
  const ManifestOptions for_owners{.scope = InstallScope::kNamespace,
                                   .part = InstallPart::kNamespace};
  std::vector<std::pair<std::string, std::vector<json::value>>> files = {
      {"operator.yaml", render_manifests(everything)},
      {"namespaced-cluster.yaml", render_manifests(for_admins)},
      {"namespaced.yaml", render_manifests(for_owners)},
  };
  // The chart has copies, because Flux drops symbolic links.
  for (const auto& manifest : render_manifests(everything)) {
    if (string_at(manifest, "kind") != "CustomResourceDefinition") continue;
    const std::string plural = string_at(manifest, "spec.names.plural");
    for (const char* directory : {"crds", "chart/definitions"})
      files.push_back({fmt::format("{}/nvidia.com_{}.yaml", directory, plural), {manifest}});
  }
  for (const auto& [file, manifests] : files) {
    const std::string text =
        "# Generated by `dynamod manifests`; do not edit.\n" + manifests_text(manifests);
    EXPECT_EQ(testing::differs_from_committed("../../deploy/" + file, text), "");
  }
}

}  // namespace

}  // namespace dynamod::cli
