// `dynamod uninstall`: flags, the confirmation, and the wiring of install/uninstall.h.
#pragma once

#include "base/system/env.h"
#include "install/manifests.h"
#include "install/uninstall.h"
#include "kube/client/kube_config.h"

namespace dynamod::cli {

struct Command;

struct UninstallFlags {
  client::KubeConfigChoice cluster;
  ManifestOptions installed;
  bool yes = false;
  bool keep_objects = false;
  Duration timeout = install::kUnloadLimit;
};

// `flags` outlives the command.
void add_uninstall_flags(Command& command, UninstallFlags& flags);
[[nodiscard]] Result<> run_uninstall(const UninstallFlags& flags, const Env& env);

}  // namespace dynamod::cli
