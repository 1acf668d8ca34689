// Wires local/mock/mock_frontend.h to the pod's API access and a port.
#include "cli/machine/mock_frontend_command.h"

#include <utility>

#include "cli/framework/flags.h"
#include "cli/services/cluster_session.h"
#include "controllers/operator/operator_controllers.h"
#include "http/server/server.h"
#include "local/mock/mock_frontend.h"

namespace dynamod::cli {

namespace {

// Like Dynamo's frontend, it finishes its answers, for as long as its pod's grace period allows.
constexpr Duration kRequestGrace = std::chrono::hours(24);

Async<> serve_frontend(ProcessDoors* doors, const Env* env, MockFrontendFlags flags) {
  ClusterSession session(*doors, *env);
  const client::KubeConfigChoice choice;
  const client::KubeClientOptions options;
  CO_CHECK(co_await session.open(choice, options));
  const auto workers =
      http::make_curl_transport(doors->executor, *doors->clock, worker_connection_options());
  local::MockFrontend frontend(session.client(), *workers, flags.graph);
  CO_TRY(auto listener, http::make_tcp_listener(doors->executor, flags.host, flags.port));
  doors->log.info("Serving as a mock frontend", {{"address", listener->address()}});
  http::Server server(doors->executor, *doors->clock, frontend);
  server.listen(std::move(listener));
  co_await doors->stop->wait();
  co_await server.stop(kRequestGrace);
  co_return Result<>();
}

}  // namespace

void add_mock_frontend_flags(Command& command, MockFrontendFlags& flags) {
  add_flag(command, "host", flags.host, "address to listen on").from("DYN_HTTP_HOST");
  add_flag(command, "port", flags.port, "port to listen on").from("DYN_HTTP_PORT");
  add_flag(command, "namespace", flags.graph.ns, "namespace of the graph")
      .from("DYN_PARENT_DGD_K8S_NAMESPACE")
      .require();
  add_flag(command, "graph", flags.graph.name, "graph whose workers answer")
      .from("DYN_PARENT_DGD_K8S_NAME")
      .require();
}

Result<> run_mock_frontend(const MockFrontendFlags& flags, const Env& env) {
  ProcessDoors doors(LogLevel::kInfo);
  return run_to_end(doors, serve_frontend(&doors, &env, flags));
}

}  // namespace dynamod::cli
