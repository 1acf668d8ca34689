#include "ui/target_choice.h"

#include <algorithm>

#include "ui/shell_command.h"

namespace dynamod::ui {

Result<std::string> choose_target(const Targets& targets, Spelling spelling) {
  const std::vector<std::string>& running = targets.running;
  const auto runs = [&](const std::string& one) { return std::ranges::count(running, one) > 0; };
  const bool is_local = spelling == Spelling::kMachine;
  const bool has_cluster = !is_local && (targets.is_in_pod || !targets.cluster.empty());
  if (!is_local && targets.has_kubeconfig_variable) return "";
  if (spelling == Spelling::kPlugin && (has_cluster || !targets.first_default.empty()))
    return has_cluster ? "" : targets.first_default;
  if (!targets.data_dir_variable.empty()) return targets.data_dir_variable;
  if (is_local && runs(targets.default_directory)) return targets.default_directory;
  const std::string named = is_local ? targets.kubeconfig_instance : "";
  if (running.empty() || runs(named)) return named;
  if (running.size() == 1 && has_cluster && targets.is_cluster_local) return "";
  if (running.size() == 1 && !has_cluster && named.empty()) return running.front();
  std::string text = named.empty() ? "several instances run" : "KUBECONFIG's instance has stopped";
  if (has_cluster) text = "you could mean a cluster or this machine";
  text += ". Add one of these after the command:";
  if (has_cluster && targets.is_in_pod)
    text += "\n  kubectl (after dynamod), for this pod's cluster";
  if (has_cluster && !targets.cluster.empty())
    text += "\n  --kubeconfig " + shell_quote(targets.cluster);
  for (const std::string& directory : running) text += "\n  --data-dir " + shell_quote(directory);
  return fail(Error::Kind::kConflict, text);
}

bool is_implied(const Targets& targets, const std::string& data_dir) {
  return targets.running == std::vector{data_dir} && !targets.is_in_pod &&
         (targets.cluster.empty() || targets.is_cluster_local) &&
         (!targets.has_kubeconfig_variable || targets.kubeconfig_instance == data_dir) &&
         (targets.data_dir_variable.empty() || targets.data_dir_variable == data_dir);
}

}  // namespace dynamod::ui
