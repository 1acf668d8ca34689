// `dynamod ask`: flags, and the wiring of ui/ask.h to a cluster or a URL.
#pragma once

#include <string>

#include "base/system/env.h"
#include "kube/client/kube_config.h"
#include "ui/ask.h"

namespace CLI {
class App;
}

namespace dynamod::cli {

struct AskFlags {
  client::KubeConfigChoice cluster;
  std::string ns;   // "" for the kubeconfig's
  std::string url;  // "" finds a pod through the kubeconfig
  std::string model;
  ui::Question question;
};

// `flags` outlives the command.
void add_ask_flags(CLI::App& command, AskFlags& flags);
[[nodiscard]] Result<> run_ask(const AskFlags& flags, const Env& env);

}  // namespace dynamod::cli
