// Reads the operator's settings from the arguments of its Deployment.
#include "ui/diagnosis/installation.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kube/documents.h"
#include "kube/selector.h"
#include "ui/diagnosis/cluster_reader.h"
#include "ui/view/model_health.h"

namespace dynamod::diagnosis {

namespace {

constexpr std::string_view kOperatorCheck = "operator";
// Three times the lease's duration, which allows for a difference between the clocks.
constexpr Duration kLeaseAgeMax = std::chrono::seconds(45);

std::string operator_deployment() {
  return fmt::format("deployment/{}", cli::kDeploymentName);
}

// Returns the value in "--name=value" or "--name value", "true" for a switch, or nothing if the
// flag is absent.
std::optional<std::string> flag_value(const std::vector<std::string>& args,
                                      const std::string& name) {
  for (std::size_t i = 0; i < args.size(); ++i) {
    if (args[i].starts_with(name + "=")) return args[i].substr(name.size() + 1);
    if (args[i] != name) continue;
    return i + 1 < args.size() && !args[i + 1].starts_with('-') ? args[i + 1] : "true";
  }
  return std::nullopt;
}

std::string stated_version(const json::object& deployment, std::string_view image) {
  image = image.substr(0, image.find('@'));
  image.remove_prefix(image.rfind('/') + 1);
  const std::size_t colon = image.find(':');
  std::string_view tag = colon == std::string_view::npos ? "" : image.substr(colon + 1);
  if (tag.starts_with('v')) tag.remove_prefix(1);
  if (tag.contains('.') && is_digit(tag.front())) return std::string(tag);
  return std::string(
      text_in(object_at(deployment, "metadata.labels"), "app.kubernetes.io/version"));
}

Installation from_deployment(const json::object& deployment) {
  const json::object& pod = object_at(deployment, "spec.template.spec");
  const json::object& container = element_with(array_in(pod, "containers"), "name", "manager");
  const std::vector<std::string> args = texts_in(container, "args");
  Installation found;
  found.options.ns = key_of(deployment).ns;
  found.options.image = text_in(container, "image");
  found.options.replicas =
      static_cast<std::int32_t>(integer_in(object_in(deployment, "spec"), "replicas", 1));
  found.available_replicas = integer_in(object_in(deployment, "status"), "availableReplicas");
  found.served_ns = flag_value(args, "--namespace").value_or("");
  if (!found.served_ns.empty()) found.options.scope = cli::InstallScope::kNamespace;
  if (flag_value(args, "--controllers") == "model")
    found.options.controllers = cli::ControllerSet::kModel;
  found.elects_leader = flag_value(args, "--leader-elect") == "true";
  if (const auto account = text_in(pod, "serviceAccountName"); !account.empty())
    found.account = account;
  found.version = stated_version(deployment, found.options.image);
  found.release =
      text_in(object_at(deployment, "metadata.annotations"), "meta.helm.sh/release-name");
  // The annotation is free text, and helm could read it as a flag.
  if (!kube::is_dns_subdomain(found.release)) found.release.clear();
  found.form = found.release.empty() ? InstallForm::kManifests : InstallForm::kHelm;
  // On one machine the Deployment only prints the log.
  const std::vector<std::string> command = texts_in(container, "command");
  if (!command.empty() && command.front() == "tail") found.form = InstallForm::kOneMachine;
  return found;
}

// Lower is better.
std::pair<int, bool> rank_for(const Installation& installation, const std::string& ns) {
  const bool is_down = installation.available_replicas == 0;
  if (installation.served_ns == ns) return {0, is_down};
  return {installation.served_ns.empty() ? 1 : 2, is_down};
}

Finding operator_broken(std::string reason, std::string message, Remedy remedy) {
  return {std::string(kOperatorCheck), Verdict::kBroken, std::move(reason), std::move(message),
          std::move(remedy)};
}

Finding operator_missing(const Installation& installation, const ui::ShellCommands& commands) {
  if (installation.unread) {
    return {std::string(kOperatorCheck), Verdict::kUnknown, "NotChecked",
            installation.unread->message};
  }
  Remedy remedy{
      .advice =
          "Install the operator, from an image that the cluster can pull. If Dynamo's operator "
          "runs here, remove it first: see \"Move from Dynamo's operator\" in the manual."};
  remedy.fix = {fmt::format("dynamod manifests --image {} | {}", remedy.need("IMAGE"),
                            commands.in("").kubectl({"apply", "--server-side", "-f", "-"}))};
  return operator_broken("OperatorNotFound",
                         fmt::format("no namespace has the Deployment {} or the Lease {}",
                                     cli::kDeploymentName, cli::kLeaseName),
                         std::move(remedy));
}

Finding operator_down(const Installation& installation, const ui::ShellCommands& commands) {
  const ui::ShellCommands there = commands.in(installation.options.ns);
  const std::string name = fmt::format("Deployment {}/{}", there.ns, cli::kDeploymentName);
  if (installation.options.replicas == 0) {
    return operator_broken(
        "OperatorDown", name + " is scaled to zero",
        {.advice = "Start the operator. Statuses are outdated until it runs.",
         .fix = {there.kubectl({"scale", operator_deployment(), "--replicas=1"})}});
  }
  const std::string selector = fmt::format("app.kubernetes.io/name={}", cli::kOperatorName);
  return operator_broken("OperatorDown", name + " has no available pod",
                         {.advice = "Find out why its pod does not start. Statuses are outdated "
                                    "until it runs.",
                          .inspect = {there.kubectl({"describe", "pods", "-l", selector}),
                                      operator_log_command(installation, commands)}});
}

std::optional<Finding> lease_problem(const Installation& installation, WallTime now,
                                     const ui::ShellCommands& commands) {
  const kube::LeaseSpec lease = installation.lease.value_or(kube::LeaseSpec());
  const bool is_held = !lease.holder_identity.value_or("").empty() && lease.renew_time;
  const Duration age = is_held ? now - lease.renew_time->time : Duration();
  if (is_held && age <= kLeaseAgeMax) return std::nullopt;
  const std::string state =
      is_held ? fmt::format("was last renewed {} s ago", age / std::chrono::seconds(1))
              : "has no holder";
  Remedy remedy{.advice = "No operator leads, so statuses are outdated. Its log has the cause."};
  if (installation.form != InstallForm::kLeaseOnly)
    remedy.inspect = {operator_log_command(installation, commands)};
  return operator_broken(
      "NoLeader", fmt::format("Lease {}/{} {}", installation.options.ns, cli::kLeaseName, state),
      std::move(remedy));
}

std::string manifests_command(const cli::ManifestOptions& options, cli::InstallPart part) {
  return fmt::format(
      "dynamod manifests --namespace {}{}{} --part={}", ui::shell_quote(options.ns),
      options.scope == cli::InstallScope::kNamespace ? " --namespaced" : "",
      options.controllers == cli::ControllerSet::kModel ? " --controllers=model" : "",
      part == cli::InstallPart::kCluster ? "cluster" : "namespace");
}

}  // namespace

Installation describe_installation(const Listing& deployments, const Listing& leases,
                                   const std::string& ns) {
  Installation best;
  for (const json::object& deployment : deployments.items) {
    Installation found = from_deployment(deployment);
    if (best.form == InstallForm::kNotFound || rank_for(found, ns) < rank_for(best, ns))
      best = std::move(found);
  }
  if (best.form == InstallForm::kNotFound && !leases.items.empty()) {
    const auto is_in = [](const std::string_view wanted) {
      return [wanted](const json::object& lease) { return key_of(lease).ns == wanted; };
    };
    auto lease = std::ranges::find_if(leases.items, is_in(ns));
    if (lease == leases.items.end())
      lease = std::ranges::find_if(leases.items, is_in(cli::kDefaultNamespace));
    best.form = InstallForm::kLeaseOnly;
    best.options.ns = key_of(lease == leases.items.end() ? leases.items.front() : *lease).ns;
    best.elects_leader = true;
  }
  for (const json::object& lease : leases.items) {
    if (key_of(lease).ns == best.options.ns) best.lease = typed<kube::Lease>(lease).spec;
  }
  if (best.form == InstallForm::kNotFound) best.unread = deployments.error;
  if (best.elects_leader && !best.lease) best.unread = leases.error;
  return best;
}

Task<Installation> find_installation(ClusterReader& reader, std::string ns) {
  std::vector<std::string> likely = {std::string(cli::kDefaultNamespace)};
  if (!ns.empty() && ns != likely.front()) likely.push_back(ns);
  const Listing deployments =
      co_await reader.find(kube::kDeployments, std::string(cli::kDeploymentName), likely);
  const Listing leases =
      co_await reader.find(kube::Lease::kType, std::string(cli::kLeaseName), likely);
  co_return describe_installation(deployments, leases, ns);
}

Finding check_operator(const Installation& installation, const std::string& ns, WallTime now,
                       const ui::ShellCommands& commands) {
  if (installation.form == InstallForm::kNotFound) return operator_missing(installation, commands);
  if (installation.form == InstallForm::kOneMachine)
    return passed(kOperatorCheck, "runs inside `dynamod up`");
  const std::string& served = installation.served_ns;
  if (!served.empty() && !ns.empty() && served != ns) {
    Remedy remedy{.advice = "Use that namespace, or install an operator for this one."};
    // The fix does not use that Deployment's image, because the owner of any namespace can create a
    // Deployment with its name.
    remedy.fix = {fmt::format("dynamod manifests --namespaced --namespace {} --image {} | {}",
                              ui::shell_quote(ns), remedy.need("IMAGE"),
                              commands.in("").kubectl({"apply", "--server-side", "-f", "-"}))};
    return operator_broken("NamespaceNotServed",
                           fmt::format("the operator serves only namespace {}", served),
                           std::move(remedy));
  }
  const bool is_deployed = installation.form != InstallForm::kLeaseOnly;
  if (is_deployed && installation.available_replicas == 0)
    return operator_down(installation, commands);
  std::string message = fmt::format("namespace {}", installation.options.ns);
  if (is_deployed) {
    message += fmt::format(", {} of {} pods available", installation.available_replicas,
                           installation.options.replicas);
  }
  if (!installation.elects_leader) return passed(kOperatorCheck, message + ", no leader election");
  if (installation.unread) return passed(kOperatorCheck, message + "; its Lease cannot be read");
  if (auto problem = lease_problem(installation, now, commands)) return *std::move(problem);
  return passed(kOperatorCheck, message + ", leader " + *installation.lease->holder_identity);
}

std::optional<view::Attention> missing_operator(const Installation& installation,
                                                const std::string& ns, WallTime now,
                                                const ui::ShellCommands& commands) {
  const Finding finding = check_operator(installation, ns, now, commands);
  if (finding.verdict != Verdict::kBroken || installation.form == InstallForm::kNotFound)
    return std::nullopt;
  return view::Attention{
      .subject = view::Attention::Subject::kOperator,
      .ns = installation.options.ns,
      .name = std::string(cli::kOperatorName),
      .summary = "No operator is running, so statuses are stale and changes wait.",
      .message = view::message_text(finding.message),
      .command = commands.plugin({"doctor"})};
}

Remedy reinstall(const Installation& installation, cli::InstallPart part, std::string advice,
                 const ui::ShellCommands& commands) {
  Remedy remedy{.advice = std::move(advice)};
  const ui::ShellCommands anywhere = commands.in("");
  if (installation.form == InstallForm::kOneMachine) {
    remedy.advice += " Stop `dynamod up`, and start it with this version of the program.";
  } else if (installation.form == InstallForm::kHelm) {
    std::string helm = fmt::format("helm upgrade {} {} --reset-then-reuse-values -n {}",
                                   ui::shell_quote(installation.release), remedy.need("CHART"),
                                   ui::shell_quote(installation.options.ns));
    if (!commands.context.empty()) helm += " --kube-context " + ui::shell_quote(commands.context);
    if (!commands.kubeconfig.empty())
      helm += " --kubeconfig " + ui::shell_quote(commands.kubeconfig);
    remedy.fix = {std::move(helm)};
  } else {
    const std::string apply =
        part == cli::InstallPart::kCluster
            ? anywhere.kubectl({"apply", "--server-side", "--force-conflicts", "-f", "-"})
            : anywhere.kubectl({"auth", "reconcile", "-f", "-"});
    remedy.fix = {manifests_command(installation.options, part) + " | " + apply};
  }
  return remedy;
}

std::string operator_log_command(const Installation& installation,
                                 const ui::ShellCommands& commands) {
  return commands.in(installation.options.ns).kubectl({"logs", operator_deployment(), "--tail=50"});
}

}  // namespace dynamod::diagnosis
