// Decides which cluster or instance a command means when no flag says so. An instance is a `dynamod
// up`, `demo` or `serve`, named by its data directory. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"

namespace dynamod::ui {

// Each text is empty if there is no such thing.
struct Targets {
  std::string data_dir_variable = {};
  bool has_kubeconfig_variable = false;
  std::string kubeconfig_instance = {};  // That variable names this instance's kubeconfig.
  std::string cluster = {};              // This is ~/.kube/config, if it has a current cluster.
  bool is_cluster_local = false;         // That cluster is one of the running instances.
  std::vector<std::string> running = {};
  std::string default_directory = {};
  std::string first_default = {};  // It runs in the default directory of any command.
  bool is_in_pod = false;
};

enum class Spelling : std::uint8_t {
  kTopLevel,  // `dynamod COMMAND` refuses to guess.
  kPlugin,    // `kubectl dynamo COMMAND` prefers a cluster, as kubectl does.
  kMachine,   // These are `down`, `status` and `logs`, which never mean a cluster.
};

// Returns an instance, or "" if a kubeconfig decides or nothing runs. If several targets could be
// meant, it fails with kConflict and the flag for each.
[[nodiscard]] Result<std::string> choose_target(const Targets& targets, Spelling spelling);

// Whether every command finds this instance without a flag, also in a shell without the variables.
[[nodiscard]] bool is_implied(const Targets& targets, const std::string& data_dir);

}  // namespace dynamod::ui
