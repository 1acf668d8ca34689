// Builds a Kubernetes client from the flags.
#include "cli/services/cluster_session.h"

#include <utility>

#include "cli/framework/flags.h"
#include "kube/client/curl_options.h"
#include "kube/client/in_cluster.h"

namespace dynamod::cli {

namespace {

class ImpersonatingTransport final : public http::Transport {
 public:
  ImpersonatingTransport(std::unique_ptr<http::Transport> next, http::Headers headers)
      : next_(std::move(next)), headers_(std::move(headers)) {}

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    for (const auto& [name, value] : headers_.fields()) request.headers.add(name, value);
    return next_->send(std::move(peer), std::move(request), std::move(options));
  }

 private:
  std::unique_ptr<http::Transport> next_;
  http::Headers headers_;
};

}  // namespace

http::Headers Impersonation::headers() const {
  http::Headers headers;
  if (!user.empty()) headers.add("Impersonate-User", user);
  for (const std::string& group : groups) headers.add("Impersonate-Group", group);
  return headers;
}

void add_cluster_flags(Command& command, client::KubeConfigChoice& choice) {
  add_flag(command, "kubeconfig", choice.path,
           "kubeconfig file; default: $KUBECONFIG, then ~/.kube/config");
  add_flag(command, "context", choice.context, "context of the kubeconfig");
}

Async<client::ClusterAccess> find_cluster(client::ConfigDoors doors,
                                          client::KubeConfigChoice choice) {
  if (choice.path.empty() && choice.server.empty() && choice.token.empty() &&
      client::is_in_cluster(doors.env, doors.files))
    co_return client::in_cluster_access(doors.env, doors.files, doors.clock);
  co_return co_await client::load_kube_config(doors, std::move(choice));
}

ClusterSession::ClusterSession(ProcessDoors& doors, const Env& env)
    : doors_(doors),
      env_(env),
      processes_(make_real_processes(doors.executor, *doors.clock, doors.open_files.given())) {}

Async<> ClusterSession::open(client::KubeConfigChoice choice, client::KubeClientOptions options,
                             Impersonation impersonation) {
  const client::ConfigDoors config{*doors_.files, *processes_, *doors_.clock, env_};
  CO_TRY(access_, co_await find_cluster(config, std::move(choice)));
  transport_ =
      http::make_curl_transport(doors_.executor, *doors_.clock, client::curl_options(access_));
  if (!impersonation.user.empty())
    transport_ =
        std::make_unique<ImpersonatingTransport>(std::move(transport_), impersonation.headers());
  client_ =
      std::make_unique<client::KubeClient>(*transport_, *doors_.clock, access_, std::move(options));
  co_return Result<>();
}

}  // namespace dynamod::cli
