// Builds the operator's world (doors, access, transports), then leads whenever it may until it is
// told to stop.
#include "cli/services/operator_command.h"

#include <array>
#include <optional>
#include <utility>

#include <unistd.h>

#include "base/broadcast.h"
#include "base/system/process_doors.h"
#include "base/system/processes.h"
#include "base/text/hash.h"
#include "base/with_timeout.h"
#include "cli/services/cluster_session.h"
#include "controllers/operator/operator_clients.h"
#include "controllers/operator/operator_controllers.h"
#include "controllers/operator/operator_servers.h"
#include "controllers/operator/source_policy_file.h"
#include "controllers/operator/token_transport.h"
#include "http/client/curl_transport.h"
#include "install/install_names.h"
#include "kube/client/kube_config.h"
#include "kube/runtime/leader_election.h"

namespace dynamod::cli {

namespace {

std::string host_name() {
  std::array<char, 256> buffer{};
  if (gethostname(buffer.data(), buffer.size() - 1) != 0) return "localhost";
  return buffer.data();
}

struct Doors : ProcessDoors {
  Doors(const OperatorOptions& options, const Env& process_env)
      : ProcessDoors(options.log_level),
        env(process_env),
        processes(make_real_processes(executor, *clock, open_files.given())) {}

  const Env& env;
  std::unique_ptr<Processes> processes;
  std::unique_ptr<Faults> faults;
};

class OperatorProcess {
 public:
  OperatorProcess(Doors& doors, const OperatorOptions& options, client::ClusterAccess access)
      : doors_(doors),
        options_(options),
        access_(std::move(access)),
        workers_(
            http::make_curl_transport(doors.executor, *doors.clock, worker_connection_options())),
        gate_(*doors.clock),
        clients_(doors.executor, *doors.clock, access_, gate_),
        gated_workers_(*workers_, gate_),
        tokens_(*doors.clock, gated_workers_, clients_.acting(),
                {operator_namespace(), options.service_account}),
        worker_client_(tokens_, {.load = options.load_timeout,
                                 .unload = options.unload_timeout,
                                 .list = options.list_timeout}),
        identity_(host_name() + "_" + std::to_string(doors.rng.next())),
        election_({doors.context(), clients_.standing(), gate_},
                  {.lease = {operator_namespace(), std::string(kLeaseName)},
                   .identity = identity_,
                   .lease_duration = options.lease_duration,
                   .renew_deadline = options.renew_deadline,
                   .retry_period = options.retry_period}),
        source_policy_({doors.context(), *doors.files}),
        servers_({doors.context(), clients_.standing(), source_policy_.policy()}, options,
                 operator_namespace()),
        tasks_(doors.executor) {}

  Async<> run() {
    CO_CHECK(source_policy_.start(options_.source_policy));
    if (Result<> started = servers_.start(); !started) {
      co_await source_policy_.stop();
      co_return started;
    }
    if (options_.leader_elect == LeaderElect::kYes) {
      election_.start();
    } else {
      gate_.open_for_good();
      runtime::leader_gauge(doors_.metrics).set(1);
    }
    tasks_.spawn("wait for a stop signal", wait_for_stop());
    tasks_.spawn("follow the gate", follow_gate());
    while (!doors_.stop->received()) {
      if (gate_.open()) {
        co_await lead();
      } else {
        co_await changed_.wait();
      }
    }
    if (options_.leader_elect == LeaderElect::kYes) co_await election_.release();
    co_await tasks_.stop();
    co_await servers_.drain(signal_time_.value_or(doors_.clock->now()) + options_.drain_delay);
    co_await servers_.stop();
    co_await source_policy_.stop();
    doors_.log.info("Stopped");
    co_return Result<>{};
  }

 private:
  [[nodiscard]] std::string operator_namespace() const { return options_.operator_namespace; }

  Async<> wait_for_stop() {
    co_await doors_.stop->wait();
    signal_time_ = doors_.clock->now();
    doors_.log.info("Stopping on a signal");
    changed_.notify_all();
    co_return Result<>{};
  }

  Async<> follow_gate() {
    for (;;) {
      co_await gate_.wait_open();
      changed_.notify_all();
      co_await gate_.wait_closed();
      changed_.notify_all();
    }
  }

  // From the moment the gate opens until it closes or we are told to stop.
  Task<> lead() {
    const std::string cluster =
        sha256_hex(access_.server.origin() + access_.certificate_authority_pem);
    OperatorControllers controllers(
        {doors_.context(), *doors_.faults, clients_.acting(), worker_client_, *workers_,
         source_policy_.policy(), nullptr, cluster},
        options_, identity_);
    controllers.start();
    servers_.set_ready([&controllers] { return controllers.synced(); });
    while (gate_.open() && !doors_.stop->received()) co_await changed_.wait();
    servers_.set_ready({});
    if (gate_.open()) co_await controllers.finish();
    co_await controllers.stop();
  }

  Doors& doors_;
  const OperatorOptions& options_;
  client::ClusterAccess access_;
  std::unique_ptr<http::CurlTransport> workers_;
  runtime::LeaderGate gate_;
  OperatorClients clients_;
  runtime::GatedTransport gated_workers_;
  TokenTransport tokens_;
  worker::WorkerClient worker_client_;
  std::string identity_;
  runtime::LeaderElection election_;
  SourcePolicyFile source_policy_;
  OperatorServers servers_;
  std::optional<SteadyTime> signal_time_;
  Broadcast changed_;  // the gate or the stop signal
  TaskGroup tasks_;
};

Async<> run_all(Doors* doors, const OperatorOptions* options) {
  const client::ConfigDoors config{*doors->files, *doors->processes, *doors->clock, doors->env};
  const client::KubeConfigChoice choice{options->kubeconfig, options->context};
  CO_TRY(client::ClusterAccess access, co_await find_cluster(config, choice));
  doors->log.info("Starting",
                  {{"server", access.server.origin()},
                   {"namespace", options->name_space.empty() ? "(all)" : options->name_space}});
  OperatorOptions resolved = *options;
  if (resolved.operator_namespace.empty())
    resolved.operator_namespace =
        options->name_space.empty() ? access.default_namespace : options->name_space;
  OperatorProcess process(*doors, resolved, std::move(access));
  co_return co_await process.run();
}

}  // namespace

Result<> run_operator(const OperatorOptions& options, const Env& env) {
  Doors doors(options, env);
  TRY(doors.faults, make_kill_faults(env.get("DYNAMOD_FAULTS")));
  OperatorOptions completed = options;
  completed.has_ipv6_pods = env.get("KUBERNETES_SERVICE_HOST").contains(':');
  return run_to_end(doors, run_all(&doors, &completed));
}

}  // namespace dynamod::cli
