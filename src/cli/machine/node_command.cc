// One node against a kubeconfig.
#include "cli/machine/node_command.h"

#include <utility>

#include "cli/framework/flags.h"
#include "kube/client/curl_options.h"
#include "kube/client/kube_config.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kThreads = 2;

struct Doors : ProcessDoors {
  Doors(LogLevel level, const Env& process_env)
      : ProcessDoors(level),
        env(process_env),
        offload(make_thread_offload(executor, kThreads)),
        processes(make_real_processes(executor, *clock, open_files.given())) {}

  const Env& env;
  std::unique_ptr<Offload> offload;
  std::unique_ptr<Processes> processes;
};

Async<> run_all(Doors* doors, const NodeCommandFlags* flags) {
  const client::ConfigDoors config_doors{*doors->files, *doors->processes, *doors->clock,
                                         doors->env};
  const client::KubeConfigChoice choice{flags->kubeconfig, ""};
  CO_TRY(const client::ClusterAccess access,
         co_await client::load_kube_config(config_doors, choice));
  const auto transport =
      http::make_curl_transport(doors->executor, *doors->clock, client::curl_options(access));
  client::KubeClient client(*transport, *doors->clock, access);
  NodeHost host(*doors, *doors->offload, client, doors->env);
  ApiPlace api{access.server.host, access.server.port, access.certificate_authority_pem};
  NodeFlags node = flags->node;
  const auto folders = make_real_folders();
  node.found_gpus = co_await find_gpus(doors->processes.get(), folders.get(), doors->env);
  const auto started = co_await host.start(std::move(node), std::move(api));
  if (started) {
    doors->log.info("The node runs", {{"folder", flags->node.folder}});
    co_await doors->stop->wait();
  }
  CO_CHECK(co_await host.stop(node::PodsAfter::kKeepRunning));
  co_return started;
}

}  // namespace

void add_node_flags(Command& command, NodeCommandFlags& flags) {
  add_option(command, "--kubeconfig", flags.kubeconfig, "how to reach the API server");
  add_option(command, "--data-dir", flags.node.folder, "where pods keep their files").require();
  add_option(command, "--node-name", flags.node.name, "default: the host name");
  add_option(command, "--image-map", flags.node.image_map,
                     "a file that says which environment stands for which image");
  add_option(command, "--gpus", flags.node.gpus, "how many GPUs to offer; default: those found");
  add_option(command, "--pod-network", flags.node.pod_network,
                     "the first two numbers of pods' addresses, which have to be this machine's; "
                     "Kubernetes' own API server takes none that begin with 127");
}

Result<> run_node(const NodeCommandFlags& flags, const Env& env) {
  Doors doors(flags.log_level, env);
  return run_to_end(doors, run_all(&doors, &flags));
}

}  // namespace dynamod::cli
