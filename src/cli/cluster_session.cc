// From flags to a client.
#include "cli/cluster_session.h"

#include <utility>

#include "cli/flags.h"
#include "kube/client/curl_options.h"
#include "kube/client/in_cluster.h"

namespace dynamod::cli {

void add_cluster_flags(CLI::App& command, client::KubeConfigChoice& choice) {
  add_flag(command, "kubeconfig", choice.path,
           "kubeconfig file; default: $KUBECONFIG, then ~/.kube/config");
  add_flag(command, "context", choice.context, "context of the kubeconfig");
}

Async<client::ClusterAccess> find_cluster(client::ConfigDoors doors,
                                          client::KubeConfigChoice choice) {
  if (choice.path.empty() && client::is_in_cluster(doors.env, doors.files))
    co_return client::in_cluster_access(doors.env, doors.files, doors.clock);
  co_return co_await client::load_kube_config(doors, std::move(choice));
}

ClusterSession::ClusterSession(ProcessDoors& doors, const Env& env)
    : doors_(doors),
      env_(env),
      processes_(make_real_processes(doors.executor, *doors.clock, doors.open_files.given())) {}

Async<> ClusterSession::open(client::KubeConfigChoice choice, client::KubeClientOptions options) {
  const client::ConfigDoors config{*doors_.files, *processes_, *doors_.clock, env_};
  CO_TRY(access_, co_await find_cluster(config, std::move(choice)));
  transport_ =
      http::make_curl_transport(doors_.executor, *doors_.clock, client::curl_options(access_));
  client_ =
      std::make_unique<client::KubeClient>(*transport_, *doors_.clock, access_, std::move(options));
  co_return Result<>();
}

}  // namespace dynamod::cli
