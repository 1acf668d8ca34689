// The flags, and how the parts are printed.
#include "cli/manifests_command.h"

#include <map>
#include <string>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/system/files.h"
#include "cli/operator_options.h"
#include "kinds/model/source_policy_yaml.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

// A policy that the operator would refuse must not reach the cluster.
std::string read_policy(const std::string& path) {
  const auto text = make_real_files()->read(path, kinds::kSourcePolicyBytesMax);
  if (!text) throw CLI::ValidationError("--source-policy", text.error().message);
  if (const auto policy = kinds::parse_source_policy(*text); !policy)
    throw CLI::ValidationError("--source-policy", path + ": " + policy.error().message);
  return *text;
}

}  // namespace

void add_manifests_flags(CLI::App& command, ManifestOptions& options) {
  const std::map<std::string, InstallPart> parts = {{"all", InstallPart::kAll},
                                                    {"cluster", InstallPart::kCluster},
                                                    {"namespace", InstallPart::kNamespace}};
  command.add_option("--namespace", options.ns, "namespace of the operator")->capture_default_str();
  command.add_option("--image", options.image, "container image of the operator")
      ->capture_default_str();
  command.add_option("--replicas", options.replicas, "number of operator pods; one is the leader")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command.add_flag_function(
      "--namespaced",
      [&options](std::int64_t /*count*/) { options.scope = InstallScope::kNamespace; },
      "serve only that namespace, without cluster-wide permissions");
  command
      .add_option_function<std::string>(
          "--part", [&options, parts](const std::string& name) { options.part = parts.at(name); },
          "cluster: what an administrator must apply; namespace: the rest")
      ->check(CLI::IsMember({"all", "cluster", "namespace"}))
      ->default_str("all");
  add_controllers_flag(command, options.controllers);
  command.add_flag("--agent-auth", options.agent_auth,
                   "make every injected agent require tokens, as the Helm chart does");
  command
      .add_option_function<std::string>(
          "--source-policy",
          [&options](const std::string& path) { options.source_policy = read_policy(path); },
          "file of the source policy, to be installed as a ConfigMap")
      ->type_name("");
}

std::string manifests_output(const ManifestOptions& options) {
  if (options.scope == InstallScope::kCluster || options.part != InstallPart::kAll)
    return manifests_text(render_manifests(options));
  ManifestOptions cluster = options;
  cluster.part = InstallPart::kCluster;
  ManifestOptions own = options;
  own.part = InstallPart::kNamespace;
  return fmt::format(
      "# Part 1 of 2, for an administrator of the cluster (--part cluster)\n{}"
      "# Part 2 of 2, for the owner of namespace {}; needs no right outside it (--part "
      "namespace)\n{}",
      manifests_text(render_manifests(cluster)), options.ns, manifests_text(render_manifests(own)));
}

Result<> print_manifests(const ManifestOptions& options) {
  return write_output(manifests_output(options));
}

}  // namespace dynamod::cli
