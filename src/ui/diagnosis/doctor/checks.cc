// The checks of the API server, the CRDs, the operator's version and the pods.
#include "ui/diagnosis/doctor/checks.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "kinds/model/reasons.h"
#include "kube/documents.h"
#include "ui/diagnosis/doctor/webhooks.h"
#include "ui/diagnosis/redactor.h"

namespace dynamod::diagnosis {

namespace {

constexpr int kKubernetesMinorMin = 30;  // the graph CRD uses optionalOldSelf

Finding check_server(const InstallationFacts& facts, const ui::ShellCommands& commands) {
  const std::string check = "API server";
  if (!facts.version) {
    return {check,
            Verdict::kBroken,
            "ApiServerUnreachable",
            facts.server + ": " + facts.version.error().message,
            {.advice = "Check the context, the credentials and the network. On one machine, start "
                       "`dynamod up`.",
             .inspect = {commands.in("").kubectl({"config", "view", "--minify"})}}};
  }
  const std::string version = string_at(*facts.version, "gitVersion");
  const std::string message = fmt::format("Kubernetes {} at {}", version, facts.server);
  static const RE2 kMinor(R"(^v1\.(\d+))");
  int minor = 0;
  if (!RE2::PartialMatch(version, kMinor, &minor) || minor >= kKubernetesMinorMin)
    return passed(check, message);
  return {check,
          Verdict::kBroken,
          "KubernetesTooOld",
          message,
          {.advice = fmt::format("dynamod needs Kubernetes 1.{} or newer.", kKubernetesMinorMin)}};
}

void add_missing_fields(const json::object& wanted, const json::object& live,
                        const std::string& path, std::vector<std::string>& missing) {
  if (true_in(live, "x-kubernetes-preserve-unknown-fields")) return;
  const json::object& properties = object_in(live, "properties");
  for (const auto& property : object_in(wanted, "properties")) {
    const std::string name(property.key());
    const std::string inner = path.empty() ? name : path + "." + name;
    if (properties.contains(name)) {
      add_missing_fields(members_of(property.value()), object_in(properties, name), inner, missing);
    } else {
      missing.push_back(inner);
    }
  }
  for (const char* nested : {"items", "additionalProperties"}) {
    if (const json::object& schema = object_in(wanted, nested); !schema.empty())
      add_missing_fields(schema, object_in(live, nested), path, missing);
  }
}

std::vector<std::string> missing_parts(const json::object& wanted, const json::object& live) {
  std::vector<std::string> missing;
  for (const json::value& element : array_at(wanted, "spec.versions")) {
    const json::object& version = members_of(element);
    const std::string name(text_in(version, "name"));
    if (!true_in(version, "served")) continue;
    const json::object& other = element_with(array_at(live, "spec.versions"), "name", name);
    if (!true_in(other, "served")) {
      missing.push_back("version " + name);
      continue;
    }
    add_missing_fields(object_at(version, "schema.openAPIV3Schema"),
                       object_at(other, "schema.openAPIV3Schema"), "", missing);
    for (const auto& subresource : object_in(version, "subresources")) {
      if (!object_in(other, "subresources").contains(subresource.key()))
        missing.push_back("subresource " + std::string(subresource.key()));
    }
  }
  return missing;
}

// "" if the CRD is as it should be.
std::string definition_problem(const json::object& wanted, const Result<json::value>& live) {
  if (!live) return "is missing";
  const json::object& established =
      element_with(array_at(members_of(*live), "status.conditions"), "type", "Established");
  if (text_in(established, "status") != "True") return "is not established";
  const std::vector<std::string> missing = missing_parts(wanted, members_of(*live));
  return missing.empty() ? "" : "lacks " + short_list(missing);
}

Finding check_definitions(const InstallationFacts& facts, const ui::ShellCommands& commands) {
  std::vector<std::string> problems;
  std::size_t count = 0;
  for (const json::value& manifest : cli::render_manifests(facts.installation.options)) {
    if (string_at(manifest, "kind") != kube::kDefinitions.kind) continue;
    const std::string name = string_at(manifest, "metadata.name");
    const Result<json::value>& live = facts.objects.at(name);
    if (!live && live.error().kind != Error::Kind::kNotFound) {
      if (facts.serves_models)
        return {"CRDs", Verdict::kUnknown, "NotChecked", live.error().message};
      problems = {"DynamoModels are not served"};
      break;
    }
    ++count;
    if (const std::string problem = definition_problem(members_of(manifest), live);
        !problem.empty())
      problems.push_back(name + " " + problem);
  }
  if (problems.empty())
    return passed("CRDs",
                  fmt::format("{} are established, with all fields of this version", count));
  return {"CRDs", Verdict::kBroken, "CRDOutdated", short_list(problems),
          reinstall(facts.installation, cli::InstallPart::kCluster,
                    "Apply the CRDs of this version. The API server drops fields that they lack.",
                    commands)};
}

std::optional<Finding> check_version(const Installation& installation,
                                     const ui::ShellCommands& commands) {
  if (installation.form != InstallForm::kHelm && installation.form != InstallForm::kManifests)
    return std::nullopt;
  const std::string own = cli::version_text();
  const std::string& image = installation.options.image;
  if (installation.version.empty())
    return Finding{"version", Verdict::kUnknown, "NotChecked", "image " + image + " states none"};
  if (own.ends_with(" " + installation.version)) return passed("version", own + ", image " + image);
  Remedy remedy{.advice = "Use the same version of the plugin and the operator."};
  if (installation.form == InstallForm::kHelm) {
    remedy = reinstall(installation, cli::InstallPart::kAll, remedy.advice, commands);
  } else {
    remedy.inspect = {commands.in(installation.options.ns)
                          .kubectl({"describe", "deployment", std::string(cli::kDeploymentName)})};
  }
  return Finding{"version", Verdict::kWarning, "VersionDiffers",
                 fmt::format("the operator has {}, and this is {}", installation.version, own),
                 std::move(remedy)};
}

// An operator goes with its namespace, and nobody then removes the finalizers of the models there.
std::optional<Finding> check_namespace(const InstallationFacts& facts, ui::ShellCommands commands) {
  if (!facts.is_namespace_terminating) return std::nullopt;
  // By now, only the webhooks may be left of the operator, and a namespaced one has none.
  const Installation& installation = facts.installation;
  const auto hooks = facts.objects.find(std::string(cli::kWebhookConfigurationName));
  const bool has_hooks = hooks != facts.objects.end() && hooks->second;
  std::string home = installation.options.ns;
  if (installation.form == InstallForm::kNotFound)
    home = has_hooks ? string_at(*hooks->second, "webhooks[0].clientConfig.service.namespace")
                     : facts.ns;
  if (home != facts.ns || installation.form == InstallForm::kOneMachine) return std::nullopt;
  commands = commands.in(facts.ns);
  commands.plugin_name = "dynamod";
  commands.other_flags.clear();
  std::vector<std::string> words{"uninstall", "--keep-objects"};
  if (!has_webhooks(facts)) words.emplace_back("--namespaced");
  return Finding{
      "namespace",
      Verdict::kBroken,
      "NamespaceTerminating",
      facts.ns + " is being deleted with its operator, so its models keep their finalizers",
      {.advice = "Remove the finalizers, so that the deletion can end.",
       .fix = {commands.plugin(words)}}};
}

Finding check_health(const std::string& check, const PodsHealth& health, const std::string& scope,
                     const ui::ShellCommands& commands) {
  if (health.unread) return {check, Verdict::kUnknown, "NotChecked", health.unread->message};
  const std::string where = scope.empty() ? "in all namespaces" : "in namespace " + scope;
  if (health.pods.empty()) return passed(check, "none " + where);
  const std::string answering = health.pods.size() > kCalledPodsMax
                                    ? fmt::format("the first {} answering", kCalledPodsMax)
                                    : "answering";
  Finding worst =
      passed(check, fmt::format("{} {}, ready and {}", health.pods.size(), where, answering));
  for (const PodHealth& pod : health.pods) {
    Finding finding{check, Verdict::kWarning, word_of(kinds::Reason::kPodNotReady), pod.unready};
    if (!pod.answer && pod.answer.error().kind == Error::Kind::kForbidden) {
      finding = {check, Verdict::kUnknown, "NotChecked", "you may not port-forward to it"};
    } else if (!pod.answer) {
      finding = {check, Verdict::kBroken, word_of(kinds::Reason::kUnreachable),
                 pod.answer.error().message};
    }
    if (finding.message.empty() || finding.verdict <= worst.verdict) continue;
    worst = std::move(finding);
    worst.message.insert(0, pod.pod.text() + ": ");
    if (worst.verdict == Verdict::kUnknown) continue;
    const ui::ShellCommands there = commands.in(pod.pod.ns);
    worst.remedy = {
        .advice = "`why` on a model that uses this pod finds the cause.",
        .inspect = {there.kubectl({"describe", "pod", pod.pod.name}),
                    there.kubectl({"logs", pod.pod.name, "--all-containers", "--tail=50"})}};
  }
  return worst;
}

Finding check_workers(const InstallationFacts& facts, const ui::ShellCommands& commands) {
  PodsHealth awake = facts.workers;
  std::erase_if(awake.pods,
                [&facts](const PodHealth& one) { return facts.waking_workers.contains(one.pod); });
  Finding finding = check_health("workers", awake, facts.scope, commands);
  if (finding.verdict == Verdict::kBroken || facts.unreachable.empty()) return finding;
  std::vector<std::string> names;
  for (const kube::ObjectKey& pod : facts.unreachable) names.push_back(pod.text());
  return {
      "workers",
      Verdict::kBroken,
      word_of(kinds::Reason::kUnreachable),
      "the operator cannot reach " + short_list(names),
      {.advice = fmt::format("Network policies must admit namespace {} to the workers' port.{}",
                             facts.installation.options.ns,
                             facts.platform.has_meshed_workers
                                 ? " The workers are in a service mesh: with strict mTLS, the "
                                   "operator must be in it too."
                                 : ""),
       .inspect = {
           commands.in(facts.unreachable.begin()->ns).kubectl({"describe", "networkpolicies"})}}};
}

}  // namespace

Report diagnose_installation(const InstallationFacts& facts, const ui::ShellCommands& commands) {
  Report report{.subject = cli::version_text(), .findings = {check_server(facts, commands)}};
  if (!facts.version) return report;
  std::vector<Finding>& findings = report.findings;
  if (auto ending = check_namespace(facts, commands)) findings.push_back(*std::move(ending));
  findings.push_back(check_definitions(facts, commands));
  findings.push_back(check_operator(facts.installation, facts.scope, facts.now, commands));
  if (auto version = check_version(facts.installation, commands))
    findings.push_back(*std::move(version));
  std::ranges::move(check_webhooks(facts, commands), std::back_inserter(findings));
  if (!facts.operator_reviews.empty())
    findings.push_back(
        check_operator_permissions(facts.operator_reviews, facts.installation, commands));
  findings.push_back(check_user_permissions(facts.user_reviews, facts.user, commands));
  const auto add_worse = [&](Finding finding, std::initializer_list<std::string_view> reasons) {
    for (const std::string_view reason : reasons) {
      auto viewed = from_attention(finding.check, facts.attention, reason);
      if (viewed && viewed->verdict >= finding.verdict) finding = *std::move(viewed);
    }
    findings.push_back(std::move(finding));
  };
  add_worse(check_workers(facts, commands), {view::kSickWorker});
  for (const view::Base& base : facts.bases) {
    if (base.is_idle_or_waking()) findings.push_back(passed("idling", base.idle_text));
  }
  add_worse(check_health("gateways", facts.gateways, facts.scope, commands),
            {view::kSickGateway, view::kMissingGateway});
  Redactor redactor(Suspects::kCredentials);
  for (std::optional<Finding> part :
       {from_attention("graphs", facts.attention, view::kGraphTrouble),
        from_attention("idling", facts.attention, view::kWakeFailed),
        from_attention("updates", facts.attention, view::kUpdatePaused),
        from_attention("base weights", facts.attention, view::kBaseWeightsChanged),
        check_frontends(facts.attention, facts.unasked_frontend)}) {
    if (!part) continue;
    part->remedy.advice = redactor.text(part->remedy.advice);  // It may quote a log.
    findings.push_back(*std::move(part));
  }
  std::ranges::move(check_slot_costs(facts.workers.slot_costs, commands),
                    std::back_inserter(findings));
  std::ranges::move(check_slot_counts(facts.attention), std::back_inserter(findings));
  std::ranges::move(check_platform(facts.platform, commands), std::back_inserter(findings));
  for (Finding& finding : findings) finding.message = redactor.text(finding.message);
  return report;
}

}  // namespace dynamod::diagnosis
