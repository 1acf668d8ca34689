// Unlike the other commands, the agent never falls back to $KUBECONFIG or ~/.kube/config: its
// callers would act with the permissions of the user who started it.
#include "cli/adapters/agent_cluster.h"

#include <utility>

#include "kube/client/curl_options.h"
#include "kube/client/in_cluster.h"
#include "kube/client/kube_config.h"

namespace dynamod::cli {

AgentCluster::AgentCluster(Executor executor, Clock& clock, const Env& env, AgentClusterFlags flags)
    : executor_(std::move(executor)),
      clock_(clock),
      env_(env),
      flags_(std::move(flags)),
      files_(make_real_files()) {}

Async<AgentCluster::Connection> AgentCluster::connect() {
  if (!client_) {
    CO_TRY(const client::ClusterAccess access, co_await find_access());
    // Another call may have finished while a kubeconfig's exec plugin ran.
    if (!client_) {
      if (flags_.name_space.empty()) flags_.name_space = env_.get("POD_NAMESPACE");
      if (flags_.name_space.empty()) flags_.name_space = access.default_namespace;
      credentials_ = access.credentials;
      transport_ = http::make_curl_transport(executor_, clock_, client::curl_options(access));
      client_ = std::make_unique<client::KubeClient>(*transport_, clock_, access);
    }
  }
  co_return Connection{client_.get(), flags_.name_space, credentials_};
}

Async<client::ClusterAccess> AgentCluster::find_access() {
  if (!flags_.kubeconfig.empty()) {
    if (!processes_) processes_ = make_real_processes(executor_, clock_);
    const client::ConfigDoors services{*files_, *processes_, clock_, env_};
    const client::KubeConfigChoice choice{.path = flags_.kubeconfig};
    co_return co_await client::load_kube_config(services, choice);
  }
  if (client::is_in_cluster(env_, *files_)) {
    co_return client::in_cluster_access(env_, *files_, clock_);
  }
  co_return fail(Error::Kind::kUnavailable,
                 "the agent has no access to the Kubernetes API: mount the pod's ServiceAccount "
                 "token (automountServiceAccountToken), or start the agent with --kubeconfig");
}

}  // namespace dynamod::cli
