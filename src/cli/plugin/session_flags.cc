// The names are kubectl's.
#include "cli/plugin/session_flags.h"

#include <algorithm>
#include <utility>

#include "kube/selector.h"
#include "kube/validation.h"

namespace dynamod::plugin {

namespace {

bool fits_a_header(const std::string& value) {
  return std::ranges::none_of(value, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

}  // namespace

std::vector<Argument> shared_flags() {
  std::vector<Argument> flags{
      {.name = "-n,--namespace",
       .help = "namespace; default: the kubeconfig's",
       .completes = Completes::kNamespaces},
      {.name = "--context", .help = "context of the kubeconfig", .completes = Completes::kContexts},
      {.name = "--kubeconfig",
       .help = "kubeconfig file; default: $KUBECONFIG, ~/.kube/config, then the instance that runs "
               "on this machine",
       .completes = Completes::kFiles},
      {.name = "-s,--server", .help = "URL of the API server, instead of the kubeconfig's"},
      {.name = "--certificate-authority",
       .help = "PEM file of the API server's CA",
       .completes = Completes::kFiles},
      {.name = "--insecure-skip-tls-verify",
       .help = "do not check the API server's certificate",
       .type = ValueType::kSwitch,
       .refused = "--certificate-authority"},
      {.name = "--token", .help = "bearer token, instead of the kubeconfig's credentials"},
      {.name = "--as", .help = "user to impersonate"},
      {.name = "--as-group",
       .help = "group to impersonate; may be repeated",
       .repeats = cli::Repeats::kEachFlag,
       .needed = "--as"},
      {.name = "-o,--output"},
      {.name = "-A,--all-namespaces", .type = ValueType::kSwitch}};
  for (Argument& flag : flags) flag.is_shared = true;
  return flags;
}

std::vector<Argument> output_flags(const SessionCommand& command) {
  std::vector<Argument> flags;
  if (!command.outputs.empty())
    flags.push_back({.name = "-o,--output", .help = "output format", .choices = command.outputs});
  if (command.scope == Scope::kAnyNamespaces) {
    flags.push_back(
        {.name = "-A,--all-namespaces", .help = "in all namespaces", .type = ValueType::kSwitch});
  }
  return flags;
}

SessionOptions session_options(const Arguments& arguments, std::string plugin_name) {
  SessionOptions options{
      .cluster = {.path = arguments.text("--kubeconfig"),
                  .context = arguments.text("--context"),
                  .server = arguments.text("--server"),
                  .certificate_authority = arguments.text("--certificate-authority"),
                  .insecure_skip_tls_verify = arguments.is_on("--insecure-skip-tls-verify"),
                  .token = arguments.text("--token")},
      .impersonation = {arguments.text("--as"), arguments.list("--as-group")},
      .ns = arguments.text("--namespace"),
      .all_namespaces = arguments.is_on("--all-namespaces"),
      .plugin_name = std::move(plugin_name),
      .data_dir = arguments.text("--data-dir")};
  const std::string output = arguments.text("--output");
  if (output == "wide") options.format = ui::OutputFormat::kWide;
  if (output == "json") options.format = ui::OutputFormat::kJson;
  if (output == "yaml") options.format = ui::OutputFormat::kYaml;
  return options;
}

std::string shared_flags_problem(const SessionCommand& command, const Arguments& arguments) {
  const std::string ns = arguments.text("--namespace");
  if (!ns.empty() && !kube::is_dns_subdomain(ns))
    return kube::quote(ns) + " is not the name of a namespace";
  if (arguments.is_on("--all-namespaces") && command.scope == Scope::kOneNamespace)
    return command.name + " works in one namespace: use -n, not -A";
  if (arguments.has("--output") && command.outputs.empty())
    return command.name + " has no output format " + kube::quote(arguments.text("--output"));
  for (const std::string flag : {"--token", "--as", "--as-group"}) {
    if (!std::ranges::all_of(arguments.list(flag), fits_a_header))
      return flag + " has a control character";
  }
  return "";
}

}  // namespace dynamod::plugin
