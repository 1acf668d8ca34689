// The flags, and how the parts are printed.
#include "cli/manifests_command.h"

#include <map>
#include <string>

#include <fmt/format.h>

#include "base/system/files.h"
#include "cli/framework/flags.h"
#include "cli/services/operator_options.h"
#include "kinds/model/source_policy_yaml.h"
#include "ui/console.h"

namespace dynamod::cli {

namespace {

// A policy that the operator would refuse must not reach the cluster.
Result<std::string> read_policy(const std::string& path) {
  TRY(std::string text, make_real_files()->read(path, kinds::kSourcePolicyBytesMax));
  if (auto policy = kinds::parse_source_policy(text); !policy)
    return std::unexpected(std::move(policy).error().within(path));
  return text;
}

}  // namespace

void add_manifests_flags(Command& command, ManifestOptions& options) {
  const std::map<std::string, InstallPart> parts = {{"all", InstallPart::kAll},
                                                    {"cluster", InstallPart::kCluster},
                                                    {"namespace", InstallPart::kNamespace}};
  add_option(command, "--namespace", options.ns, "namespace of the operator");
  add_option(command, "--image", options.image, "container image of the operator");
  add_option(command, "--replicas", options.replicas, "number of operator pods; one is the leader")
      .between(1, INT32_MAX);
  add_choice_switch(command, "--namespaced", options.scope, InstallScope::kNamespace,
                    "serve only that namespace, without cluster-wide permissions");
  const auto set_part = [&options, parts](const std::string& name) {
    options.part = parts.at(name);
    return Result<>();
  };
  add_option(command, "--part", set_part,
             "cluster: what an administrator must apply; namespace: the rest")
      .one_of({"all", "cluster", "namespace"})
      .show_default("all");
  add_controllers_flag(command, options.controllers);
  add_agent_auth_flag(command);
  const auto set_policy = [&options](const std::string& path) -> Result<> {
    TRY(options.source_policy, read_policy(path));
    return {};
  };
  add_option(command, "--source-policy", set_policy,
             "file of the source policy, to be installed as a ConfigMap; default: the chart's, "
             "which denies file:// and http://");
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
