// The flags, one line each.
#include "cli/machine/up_options.h"

#include "cli/framework/flags.h"

namespace dynamod::cli {

namespace {

constexpr int kGpusMax = 1024;  // of one machine, and of those that are not there

}  // namespace

void add_up_flags(Command& command, UpOptions& options, const Env& env) {
  options.data_dir = default_data_dir(env);
  add_flag(command, "data-dir", options.data_dir, "directory for objects, pods and the kubeconfig")
      .show_default("~/.local/state/dynamod");
  add_option(command, "-f,--filename", options.manifests,
                  "manifests to apply: a file, a directory, a URL, or - for standard input; may be "
                  "repeated");
  add_option(command, "-R,--recursive", options.recursive, "also read the subdirectories of -f");
  const auto remember = [&options](RememberedFlag flag) {
    return [&options, flag] { options.given.insert(flag); };
  };
  add_flag(command, "port", options.port, "port of the API (HTTPS, on loopback); remembered")
      .show_default("6443, or the next free one")
      .between(1, 65535)
      .then(remember(RememberedFlag::kPort));
  add_flag(command, "image-map", options.image_map,
           "file that maps container images to environments on this machine; remembered")
      .then(remember(RememberedFlag::kImageMap));
  add_flag(command, "gpus", options.gpus,
           "number of nvidia.com/gpu that the node offers; -1 detects them; remembered")
      .between(-1, kGpusMax)
      .then(remember(RememberedFlag::kGpus));
  add_flag(command, "source-policy", options.source_policy,
           "file that says where adapters may come from; reloaded when it changes; remembered")
      .then(remember(RememberedFlag::kSourcePolicy));
  add_flag(command, "metrics-bind-address", options.metrics_bind_address,
           "HOST:PORT of the operator's /metrics; 0 serves none");
  add_option(command, "--forget-flags", options.forget_flags,
                   "drop the flags that the data directory remembers from earlier starts");
  add_option(command, "--merge-kubeconfig", options.merge_kubeconfig,
                   "add the context dynamod to your own kubeconfig, and switch to it");
  add_option(command, "--detach", options.detach,
             "continue in the background once everything is ready; `dynamod down` stops it");
  add_option(command, "--exit-when-ready", options.exit_when_ready,
                "stop once everything is ready; the exit status says whether it was")
      .excludes("--detach");
  add_flag(command, "ready-timeout", options.ready_timeout,
           "how long --detach and --exit-when-ready wait")
      .show_default("10m");
  add_log_level_flag(command, options.log_level).then(remember(RememberedFlag::kLogLevel)).help +=
      "; remembered";
}

}  // namespace dynamod::cli
