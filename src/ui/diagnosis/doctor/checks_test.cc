// Starts from the objects that `dynamod manifests` prints, and breaks one thing at a time.
#include "ui/diagnosis/doctor/checks.h"

#include <functional>

#include <gmock/gmock.h>

#include "base/document/yaml.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "http/certificate.h"

namespace dynamod::diagnosis {

namespace {

using ::testing::HasSubstr;

constexpr WallTime kCheckedAt{std::chrono::seconds(1'800'000'000)};
constexpr const char* kModelCrd = "dynamomodels.nvidia.com";

struct Installed {
  InstallationFacts facts{.ns = "ops", .scope = "ops", .now = kCheckedAt};
  Listing deployments;
  Listing leases;

  explicit Installed(cli::ManifestOptions options) {
    options.ns = "ops";
    facts.version = json::object{{"gitVersion", "v1.34.3"}};
    for (json::value& manifest : cli::render_manifests(options)) {
      const std::string kind = string_at(manifest, "kind");
      manifest.as_object()["status"] =
          decode_yaml("{availableReplicas: 1, conditions: [{type: Established, status: 'True'}]}")
              .value();
      if (kind == "Deployment") deployments.items.push_back(manifest.as_object());
      if (kind.ends_with("Definition") || kind.ends_with("Configuration"))
        facts.objects.emplace(string_at(manifest, "metadata.name"), manifest);
    }
    set_authority(std::chrono::days(365));
    renew(std::chrono::seconds(2));
    facts.webhook_slices.items = {decode_yaml("endpoints: [{addresses: [a]}]")->as_object()};
    facts.invalid_model_dry_run = fail(Error::Kind::kInvalid, "denied: spec.source.uri: ...");
    for (const Permission& permission : operator_permissions(options))
      facts.operator_reviews.push_back({permission});
    for (const Permission& permission : user_permissions("ops"))
      facts.user_reviews.push_back({permission});
    facts.user = "me";
  }

  json::object& object(const std::string& name) { return facts.objects.at(name)->as_object(); }

  void set_authority(Duration left) {
    const Duration year = std::chrono::days(365);
    const std::string bundle =
        encode_base64(http::make_authority("ca", kCheckedAt - year, year + left)->certificate_pem);
    for (auto& [name, live] : facts.objects) {
      std::error_code absent;
      if (auto* config = live->find_pointer("/spec/conversion/webhook/clientConfig", absent))
        config->as_object()["caBundle"] = bundle;
      if (!live->as_object().contains("webhooks")) continue;
      for (json::value& webhook : live->at("webhooks").as_array())
        webhook.at("clientConfig").as_object()["caBundle"] = bundle;
    }
  }

  void renew(Duration age) {
    leases.items = {
        decode_yaml("{metadata: {namespace: ops}, spec: {holderIdentity: pod_1, renewTime: '" +
                    format_micro_time(kCheckedAt - age) + "'}}")
            ->as_object()};
  }

  void deny(const std::string& permission) {
    for (auto* reviews : {&facts.operator_reviews, &facts.user_reviews}) {
      for (Review& review : *reviews)
        if (review.permission.text() == permission) review.is_allowed = false;
    }
  }

  Report report() {
    facts.installation = describe_installation(deployments, leases, facts.ns);
    return diagnose_installation(facts, {.context = "c"});
  }
};

TEST(Doctor, PassesEachFormOfInstallation) {
  for (const cli::ManifestOptions& options :
       {cli::ManifestOptions{}, cli::ManifestOptions{.scope = cli::InstallScope::kNamespace},
        cli::ManifestOptions{.controllers = cli::ControllerSet::kModel}}) {
    const Report report = Installed(options).report();
    EXPECT_EQ(report.verdict(), Verdict::kOk) << report_text(report);
  }
}

TEST(Doctor, PassesWakingWorkersButNotAFailedWake) {
  Installed installed({});
  installed.facts.workers.pods = {{.pod = {"ops", "w"}, .unready = "it cannot be scheduled"}};
  EXPECT_EQ(installed.report().verdict(), Verdict::kWarning);
  installed.facts.waking_workers = {{"ops", "w"}};
  installed.facts.bases = {{.idle_state = kinds::IdleState::kWaking, .idle_text = "They wake."}};
  EXPECT_EQ(installed.report().verdict(), Verdict::kOk);
  EXPECT_THAT(report_text(installed.report()), HasSubstr("They wake."));
  installed.facts.attention = {{.reason = view::kWakeFailed}};
  EXPECT_EQ(installed.report().verdict(), Verdict::kBroken);
}

TEST(Doctor, GivesTheCommandThatEndsANamespaceWhoseOperatorIsGone) {
  Installed installed({.scope = cli::InstallScope::kNamespace});
  installed.deployments = installed.leases = {};
  installed.facts.is_namespace_terminating = true;
  EXPECT_THAT(report_text(installed.report()),
              HasSubstr("dynamod uninstall --keep-objects --namespaced"));
}

struct Fault {
  std::function<void(Installed&)> arrange;
  Verdict verdict;
  const char* reason;
  const char* shows;
};

// clang-format off
std::vector<Fault> installation_faults() {
  using enum Verdict;
  const auto missing = fail(Error::Kind::kNotFound, "not found");
  const auto forbidden = fail(Error::Kind::kForbidden, "forbidden");
  return {
      {[](Installed& i) { i.facts.version = fail(Error::Kind::kUnavailable, "refused"); }, kBroken, "ApiServerUnreachable", "refused"},
      {[](Installed& i) { i.facts.version = json::object{{"gitVersion", "v1.29.1-eks"}}; }, kBroken, "KubernetesTooOld", "1.30"},
      {[](Installed& i) { i.facts.is_namespace_terminating = true; }, kBroken, "NamespaceTerminating", "dynamod uninstall --keep-objects"},
      {[=](Installed& i) { i.facts.objects.at(kModelCrd) = missing; }, kBroken, "CRDOutdated",
       "dynamod manifests --namespace ops --part=cluster | kubectl apply --server-side --force-conflicts -f - --context c"},
      {[](Installed& i) { i.object(kModelCrd).erase("status"); }, kBroken, "CRDOutdated", "is not established"},
      {[](Installed& i) {
         i.object(kModelCrd).at("spec").at_pointer("/versions/0/schema/openAPIV3Schema/properties/spec/properties").as_object().erase("canary");
         i.deployments.items[0].at("metadata").as_object()["annotations"] = json::object{{"meta.helm.sh/release-name", "r"}};
       }, kBroken, "CRDOutdated", R"(helm upgrade r "${CHART:?}" --reset-then-reuse-values -n ops --kube-context c)"},
      {[](Installed& i) {
         i.object(kModelCrd).erase("status");
         i.deployments.items[0].at("metadata").as_object()["annotations"] = json::object{{"meta.helm.sh/release-name", "--force"}};
       }, kBroken, "CRDOutdated", "dynamod manifests --namespace ops"},
      {[](Installed& i) { i.facts.user = "AD\\tom"; i.deny("get pods/log"); }, kWarning, "PermissionMissing", "printf %s '{"},
      {[=](Installed& i) { i.facts.objects.at(kModelCrd) = forbidden; }, kUnknown, "NotChecked", "forbidden"},
      {[](Installed& i) { i.deployments = i.leases = {}; }, kBroken, "OperatorNotFound", "IMAGE"},
      {[](Installed& i) { i.deployments.items[0].erase("status"); }, kBroken, "OperatorDown", "describe pods"},
      {[](Installed& i) { i.renew(std::chrono::minutes(2)); }, kBroken, "NoLeader", "120 s ago"},
      {[](Installed& i) { i.deployments.items[0].at("spec").at_pointer("/template/spec/containers/0/image") = "r:5000/d:0.0.1"; },
       kWarning, "VersionDiffers", "the operator has 0.0.1"},
      {[=](Installed& i) { i.facts.objects.at("dynamo-operator-mutating") = missing; }, kBroken, "WebhookMissing", "mdynamograph"},
      {[](Installed& i) { i.object("dynamo-operator-validating").at("webhooks").at(0).at("clientConfig").at("caBundle") = "eA=="; },
       kBroken, "CABundleMissing", "rollout restart"},
      {[](Installed& i) { i.set_authority(std::chrono::days(-1)); }, kBroken, "CAExpired", "expired"},
      {[](Installed& i) { i.set_authority(std::chrono::days(9)); }, kWarning, "CAExpires", "expires"},
      {[](Installed& i) { i.facts.webhook_slices = {}; }, kBroken, "WebhookWithoutEndpoints", "describe service"},
      {[](Installed& i) { i.facts.invalid_model_dry_run = {}; }, kBroken, "WebhookUnreachable", "port 9443"},
      {[](Installed& i) { i.facts.graph_dry_run = fail(Error::Kind::kInternal, "failed calling webhook"); }, kBroken, "WebhookUnreachable", "calling"},
      {[](Installed& i) { i.deny("patch pods/status"); }, kBroken, "PermissionMissing", "--part=cluster"},
      {[](Installed& i) { i.deny("patch leases dynamod-operator"); }, kBroken, "PermissionMissing", "--part=namespace | kubectl auth reconcile"},
      {[](Installed& i) { i.deny("get pods/log"); }, kWarning, "PermissionMissing", "--user=me"},
      {[](Installed& i) { i.facts.gateways.pods = {{{"ops", "g"}, "", fail(Error::Kind::kTimeout, "no answer")}}; },
       kBroken, "Unreachable", "ops/g: no answer"},
      {[=](Installed& i) { i.facts.workers.pods = {{{"ops", "w"}, "", forbidden}}; }, kUnknown, "NotChecked", "port-forward"},
      {[](Installed& i) { i.facts.attention = {{.ns = "ops", .name = "base", .summary = "None.", .reason = view::kMissingGateway}}; },
       kBroken, "GatewayNotRunning", "ops/base: None."},
      {[](Installed& i) {
         i.facts.attention.assign(3, {.severity = view::Attention::Severity::kWarning, .summary = "Sick.", .reason = view::kSickWorker});
       }, kWarning, "WorkerSick", "Sick. (and 2 more)"},
      {[](Installed& i) { i.facts.unreachable = {{"ops", "w"}}; }, kBroken, "Unreachable", "networkpolicies"},
  };
}

// clang-format on

TEST(Doctor, NamesEachFaultAndItsFix) {
  const Installed healthy(cli::ManifestOptions{});
  for (const Fault& fault : installation_faults()) {
    Installed installed = healthy;
    fault.arrange(installed);
    const Report report = installed.report();
    const std::string text = report_text(report);
    EXPECT_EQ(report.verdict(), fault.verdict) << text;
    EXPECT_EQ(report.worst()->reason, fault.reason) << text;
    EXPECT_THAT(text, HasSubstr(fault.shows));
  }
}

TEST(Doctor, PrefersARunningOperatorToAStoppedOne) {
  Installed installed(cli::ManifestOptions{});
  json::object stopped = installed.deployments.items[0];
  stopped.erase("status");
  stopped.at("metadata").at("namespace") = "old";
  installed.deployments.items.insert(installed.deployments.items.begin(), stopped);
  EXPECT_EQ(installed.report().verdict(), Verdict::kOk);
}

TEST(Doctor, ReportsAnOperatorForAnotherNamespace) {
  Installed installed({.scope = cli::InstallScope::kNamespace});
  installed.facts.ns = installed.facts.scope = "team";
  EXPECT_EQ(installed.report().worst()->reason, "NamespaceNotServed");
  EXPECT_EQ(installed.report().worst()->remedy.needs, std::vector<std::string>{"IMAGE"});
}

}  // namespace

}  // namespace dynamod::diagnosis
