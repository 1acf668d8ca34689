// The model's webhook fails open, so only a model that it must refuse shows that it is called.
#include "ui/diagnosis/doctor/webhooks.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "http/openssl.h"
#include "kube/service.h"

namespace dynamod::diagnosis {

namespace {

constexpr Duration kExpiryNotice = std::chrono::days(30);

// A webhook of the manifests, and its `clientConfig` in the cluster.
struct LiveWebhook {
  std::string name = {};
  const json::object* config = nullptr;  // null if it is missing
};

Result<std::vector<LiveWebhook>> live_webhooks(const InstallationFacts& facts) {
  std::vector<LiveWebhook> webhooks;
  for (const json::value& manifest : cli::render_manifests(facts.installation.options)) {
    const json::object& wanted = members_of(manifest);
    const auto found = facts.objects.find(key_of(wanted).name);
    if (found == facts.objects.end()) continue;
    const Result<json::value>& object = found->second;
    if (!object && object.error().kind != Error::Kind::kNotFound)
      return std::unexpected(object.error());
    const json::object& live = object ? members_of(*object) : members_of(nullptr);
    const auto add = [&](std::string name, const json::object& config) {
      webhooks.push_back({std::move(name), config.empty() ? nullptr : &config});
    };
    for (const json::value& webhook : array_in(wanted, "webhooks")) {
      const std::string name = string_at(webhook, "name");
      add(name, object_in(element_with(array_in(live, "webhooks"), "name", name), "clientConfig"));
    }
    if (text_at(wanted, "spec.conversion.strategy") == "Webhook" && object)
      add("conversion of " + found->first, object_at(live, "spec.conversion.webhook.clientConfig"));
  }
  return webhooks;
}

// When the last certificate of the bundle expires; nothing if it has none.
std::optional<WallTime> bundle_expiry(std::string_view encoded) {
  const std::string pem = decode_base64(encoded).value_or("");
  const http::BioPtr input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  std::optional<WallTime> last;
  while (
      const http::X509Ptr certificate{PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr)}) {
    std::tm parts{};
    ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &parts);
    // WallTime ends in 2262.
    parts.tm_year = std::clamp(parts.tm_year, 70, 300);
    last = std::max(last, std::optional(WallTime(std::chrono::seconds(timegm(&parts)))));
  }
  ERR_clear_error();
  return last;
}

Remedy restart_operator(const InstallationFacts& facts, std::string advice,
                        const ui::ShellCommands& commands) {
  Remedy remedy{.advice = std::move(advice)};
  const InstallForm form = facts.installation.form;
  if (form != InstallForm::kHelm && form != InstallForm::kManifests) return remedy;
  remedy.fix = {
      commands.in(facts.installation.options.ns)
          .kubectl({"rollout", "restart", fmt::format("deployment/{}", cli::kDeploymentName)})};
  remedy.inspect = {operator_log_command(facts.installation, commands)};
  return remedy;
}

Finding check_configuration(const InstallationFacts& facts,
                            const std::vector<LiveWebhook>& webhooks,
                            const ui::ShellCommands& commands) {
  std::vector<std::string> wrong;
  for (const LiveWebhook& webhook : webhooks) {
    if (webhook.config == nullptr ||
        text_at(*webhook.config, "service.namespace") != facts.installation.options.ns)
      wrong.push_back(webhook.name);
  }
  if (wrong.empty()) return passed("webhooks", fmt::format("{} are configured", webhooks.size()));
  return {"webhooks", Verdict::kBroken, "WebhookMissing",
          "missing, or for an operator in another namespace: " + short_list(wrong),
          reinstall(facts.installation, cli::InstallPart::kCluster, "Restore the configuration.",
                    commands)};
}

Finding check_authority(const InstallationFacts& facts, const std::vector<LiveWebhook>& webhooks,
                        const ui::ShellCommands& commands) {
  const Remedy remedy = restart_operator(
      facts,
      "A running operator renews its CA and writes the caBundle. Its log says why it cannot.",
      commands);
  WallTime first = WallTime::max();
  for (const LiveWebhook& webhook : webhooks) {
    const std::optional<WallTime> expiry = bundle_expiry(text_in(*webhook.config, "caBundle"));
    if (!expiry) {
      return {"webhook CA", Verdict::kBroken, "CABundleMissing",
              webhook.name + " has no certificate in its caBundle", remedy};
    }
    first = std::min(first, *expiry);
  }
  if (first <= facts.now)
    return {"webhook CA", Verdict::kBroken, "CAExpired", "expired " + format_time(first), remedy};
  if (first - facts.now < kExpiryNotice)
    return {"webhook CA", Verdict::kWarning, "CAExpires", "expires " + format_time(first), remedy};
  return passed("webhook CA", "valid until " + format_time(first));
}

Finding check_endpoints(const InstallationFacts& facts, const ui::ShellCommands& commands) {
  const std::string check = "webhook Service";
  if (const auto& error = facts.webhook_slices.error)
    return {check, Verdict::kUnknown, "NotChecked", error->message};
  std::size_t ready = 0;
  for (const json::object& slice : facts.webhook_slices.items) {
    for (const kube::SliceEndpoint& endpoint : typed<kube::EndpointSlice>(slice).endpoints)
      ready += endpoint.conditions.ready.value_or(true) ? 1U : 0U;
  }
  if (ready > 0) return passed(check, fmt::format("{} ready endpoint(s)", ready));
  const ui::ShellCommands there = commands.in(facts.installation.options.ns);
  return {
      check,
      Verdict::kBroken,
      "WebhookWithoutEndpoints",
      fmt::format("{}/{} has no ready endpoint", there.ns, cli::kWebhookServiceName),
      {.advice = "The Service must exist, and select a ready pod of the operator. Until then, "
                 "graphs cannot be created or changed.",
       .inspect = {there.kubectl({"describe", "service", std::string(cli::kWebhookServiceName)})}}};
}

Finding check_dry_runs(const InstallationFacts& facts, const ui::ShellCommands& commands) {
  const std::string check = "admission";
  Remedy remedy{
      .advice = fmt::format("The API server cannot call the operator. Fix what is broken "
                            "above; else let the control plane reach port {} of its pods.",
                            cli::kWebhookPort),
      .inspect = {operator_log_command(facts.installation, commands)}};
  if (string_at(facts.version.value_or(nullptr), "gitVersion").contains("-gke.")) {
    remedy.advice +=
        " A private GKE cluster admits only 443 and 10250: set operator.webhookBindAddress=:10250.";
  }
  const std::string graph = facts.graph_dry_run ? "" : facts.graph_dry_run.error().message;
  if (graph.contains("failed calling webhook") || graph.contains("conversion webhook"))
    return {check, Verdict::kBroken, "WebhookUnreachable", graph, std::move(remedy)};
  if (facts.invalid_model_dry_run) {
    return {check, Verdict::kBroken, "WebhookUnreachable",
            "a dry run admitted an invalid DynamoModel", std::move(remedy)};
  }
  const std::string& model = facts.invalid_model_dry_run.error().message;
  if (!model.contains("spec.source.uri")) return {check, Verdict::kUnknown, "NotChecked", model};
  return passed(check, "a dry run of an invalid DynamoModel is refused");
}

}  // namespace

std::vector<Finding> check_webhooks(const InstallationFacts& facts,
                                    const ui::ShellCommands& commands) {
  if (!facts.serves_models) return {};
  if (facts.installation.form == InstallForm::kOneMachine) return {check_dry_runs(facts, commands)};
  if (facts.installation.form == InstallForm::kNotFound && !has_webhooks(facts)) return {};
  if (!has_webhooks(facts))
    return {passed("webhooks", "none, as the operator serves one namespace")};
  std::vector<Finding> findings;
  const auto webhooks = live_webhooks(facts);
  if (!webhooks) {
    findings.push_back({"webhooks", Verdict::kUnknown, "NotChecked", webhooks.error().message});
  } else {
    findings.push_back(check_configuration(facts, *webhooks, commands));
    if (findings.back().verdict == Verdict::kBroken) return findings;
    findings.push_back(check_authority(facts, *webhooks, commands));
  }
  findings.push_back(check_endpoints(facts, commands));
  findings.push_back(check_dry_runs(facts, commands));
  return findings;
}

}  // namespace dynamod::diagnosis
