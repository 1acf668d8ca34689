// The flags, one line each.
#include "cli/operator_options.h"

#include <charconv>
#include <cmath>
#include <functional>

#include <CLI/CLI.hpp>

#include "cli/flags.h"

namespace dynamod::cli {

namespace {

// A text option with an environment twin named after the flag.
CLI::Option* add_text(CLI::App& command, const std::string& flag,
                      std::function<std::string(const std::string&)> set,
                      const std::string& shown_default, const std::string& help) {
  auto accept = [flag, set = std::move(set)](const CLI::results_t& values) {
    const std::string problem = set(values.front());
    if (!problem.empty()) throw CLI::ValidationError("--" + flag, problem);
    return true;
  };
  CLI::Option* option = command.add_option("--" + flag, std::move(accept), help);
  option->envname(environment_name(flag))->default_str(shown_default)->type_name("");
  return option;
}

void add_string(CLI::App& command, const std::string& flag, std::string& target,
                const std::string& help) {
  auto set = [&target](const std::string& text) {
    target = text;
    return std::string();
  };
  add_text(command, flag, std::move(set), target, help);
}

std::string duration_text(Duration duration) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
  return ms % 1000 == 0 ? std::to_string(ms / 1000) + "s" : std::to_string(ms) + "ms";
}

void add_duration(CLI::App& command, const std::string& flag, Duration& target,
                  const std::string& help,
                  Result<Duration> (*parse)(const std::string&) = parse_duration) {
  auto set = [&target, parse](const std::string& text) {
    const auto parsed = parse(text);
    if (!parsed) return parsed.error().message;
    target = *parsed;
    return std::string();
  };
  add_text(command, flag, std::move(set), duration_text(target), help);
}

void add_port(CLI::App& command, const std::string& flag, std::optional<std::uint16_t>& target,
              const std::string& help) {
  auto set = [&target](const std::string& text) {
    int port = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
    if (error != std::errc{} || end != text.data() + text.size() || port < 1 || port > 65535) {
      return "\"" + text + "\" is not a port: write a number from 1 to 65535";
    }
    target = static_cast<std::uint16_t>(port);
    return std::string();
  };
  add_text(command, flag, std::move(set), "", help);
}

void add_switch(CLI::App& command, const std::string& flag, LeaderElect& target,
                const std::string& help) {
  auto set = [&target](const std::string& text) {
    if (text != "true" && text != "false") return "\"" + text + "\" is neither true nor false";
    target = text == "true" ? LeaderElect::kYes : LeaderElect::kNo;
    return std::string();
  };
  add_text(command, flag, std::move(set), target == LeaderElect::kYes ? "true" : "false", help)
      ->expected(0, 1)
      ->default_str("true");
}

void add_log_level(CLI::App& command, LogLevel& target) {
  auto set = [&target](const std::string& text) {
    const auto level = parse_log_level(text);
    if (!level) return level.error().message;
    target = *level;
    return std::string();
  };
  add_text(command, "log-level", std::move(set), std::string(to_string(target)),
           "debug, info, warning or error");
}

}  // namespace

void add_controllers_flag(CLI::App& command, ControllerSet& target) {
  auto set = [&target](const std::string& text) {
    if (text != "model" && text != "model,graph" && text != "graph,model")
      return "\"" + text + "\" is neither model nor model,graph";
    target = text == "model" ? ControllerSet::kModel : ControllerSet::kModelAndGraph;
    return std::string();
  };
  add_text(command, "controllers", std::move(set), "model,graph",
           "model,graph, or model for DynamoModels alone, without the graph CRDs");
}

void add_duration_flag(CLI::App& command, const std::string& flag, Duration& target,
                       const std::string& help) {
  add_duration(command, flag, target, help);
}

void add_delay_flag(CLI::App& command, const std::string& flag, Duration& target,
                    const std::string& help) {
  add_duration(command, flag, target, help, [](const std::string& text) {
    return text == "0" || text == "0s" ? Duration::zero() : parse_duration(text);
  });
}

void add_operator_flags(CLI::App& command, OperatorOptions& options) {
  add_string(command, "kubeconfig", options.kubeconfig,
             "kubeconfig file; default: the pod's service account, $KUBECONFIG, ~/.kube/config");
  add_string(command, "context", options.context, "context of the kubeconfig");
  add_string(command, "namespace", options.name_space,
             "watch only this namespace, which needs no cluster-wide permission; default: all");
  add_string(command, "operator-namespace", options.operator_namespace,
             "namespace of the Lease and the webhook Secret; default: --namespace, or the pod's");
  add_controllers_flag(command, options.controllers);
  add_switch(command, "leader-elect", options.leader_elect,
             "act only while holding the Lease dynamod-operator");
  add_string(command, "metrics-bind-address", options.metrics_bind_address,
             "HOST:PORT of /metrics; 0 disables it");
  add_string(command, "health-probe-bind-address", options.health_probe_bind_address,
             "HOST:PORT of /healthz and /readyz; 0 disables them");
  add_string(command, "webhook-bind-address", options.webhook_bind_address,
             "HOST:PORT of the admission and conversion webhooks (HTTPS); 0 disables them");
  add_delay_flag(command, "drain-delay", options.drain_delay,
                 "after SIGTERM, how long to go on serving the webhooks");
  add_port(command, "worker-port", options.worker_port,
           "port on which all workers serve /v1/loras; default: DYN_SYSTEM_PORT of a pod, or 9090");
  add_duration(command, "load-timeout", options.load_timeout,
               "how long a worker may take to load an adapter");
  add_duration(command, "unload-timeout", options.unload_timeout,
               "how long a worker may take to unload an adapter");
  add_duration(command, "list-timeout", options.list_timeout,
               "how long a worker may take to list its adapters");
  add_duration(command, "list-period", options.list_period,
               "how often each worker's adapters are listed");
  add_duration(command, "unload-give-up", options.unload_give_up,
               "how long a deleted model waits for workers that do not answer");
  add_string(command, "source-policy", options.source_policy,
             "YAML file of the sources and signers that models may use; reread when it changes");
  add_string(command, "nats-server", options.nats_server, "NATS_SERVER for the pods of graphs");
  add_string(command, "etcd-endpoints", options.etcd_endpoints,
             "ETCD_ENDPOINTS for the pods of graphs");
  add_string(command, "model-express-url", options.model_express_url,
             "MODEL_EXPRESS_URL for the pods of graphs");
  add_string(command, "prometheus-endpoint", options.prometheus_endpoint,
             "PROMETHEUS_ENDPOINT for the pods of graphs");
  add_string(command, "ingress-class", options.ingress_class,
             "create an Ingress of this class for each graph's frontend");
  add_string(command, "ingress-host-suffix", options.ingress_host_suffix,
             "the host of such an Ingress is GRAPH.SUFFIX; default: GRAPH.local");
  add_string(command, "ingress-tls-secret", options.ingress_tls_secret,
             "TLS Secret for such an Ingress, in the graph's namespace");
  add_string(command, "agent-image", options.agent_image,
             "image of the agent that the annotation dynamod.dev/agent: inject adds");
  add_string(command, "service-account", options.service_account,
             "the operator's own ServiceAccount, whose tokens it presents to agents");
  command
      .add_flag("--agent-auth", options.agent_auth,
                "make every injected agent require tokens; needs --service-account")
      ->envname(environment_name("agent-auth"));
  add_duration(command, "leader-elect-lease-duration", options.lease_duration,
               "how long other replicas wait for a leader that does not renew the Lease");
  add_duration(command, "leader-elect-renew-deadline", options.renew_deadline,
               "how long a leader keeps acting without renewing the Lease");
  add_duration(command, "leader-elect-retry-period", options.retry_period,
               "how often a replica tries to acquire or renew the Lease");
  add_log_level(command, options.log_level);
}

}  // namespace dynamod::cli
