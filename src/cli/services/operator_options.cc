// The flags, one line each.
#include "cli/services/operator_options.h"

#include <algorithm>
#include <charconv>

#include "cli/framework/flags.h"

namespace dynamod::cli {

namespace {

void add_port(Command& command, const std::string& flag, std::optional<std::uint16_t>& target,
              const std::string& help) {
  auto set = [&target](const std::string& text) -> Result<> {
    int port = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
    if (error != std::errc{} || end != text.data() + text.size() || port < 1 || port > 65535) {
      return fail(Error::Kind::kInvalid,
                  "\"" + text + "\" is not a port: write a number from 1 to 65535");
    }
    target = static_cast<std::uint16_t>(port);
    return {};
  };
  add_flag(command, flag, std::move(set), help);
}

void add_scrapers_flag(Command& command, json::array& target) {
  auto set = [&target](const std::string& text) -> Result<> {
    const Result<json::value> peers = decode_json(text);
    if (!peers || !peers->is_array() ||
        !std::ranges::all_of(peers->get_array(), &json::value::is_object)) {
      return fail(Error::Kind::kInvalid,
                  R"(write a JSON list of a NetworkPolicy's peers, such as [{"podSelector":{}}])");
    }
    target = peers->get_array();
    return {};
  };
  add_flag(command, "scrapers", std::move(set),
           "JSON list of the NetworkPolicy peers that may call the frontend of a graph with keys");
}

void add_switch(Command& command, const std::string& flag, LeaderElect& target,
                const std::string& help) {
  auto set = [&target](const std::string& text) {
    target = text == "true" ? LeaderElect::kYes : LeaderElect::kNo;
    return Result<>();
  };
  add_flag(command, flag, std::move(set), help).show_default("true").type = ValueType::kBoolean;
}

}  // namespace

void add_agent_auth_flag(Command& command) {
  command.arguments.push_back({.name = "--agent-auth", .type = ValueType::kBoolean});
}

void add_controllers_flag(Command& command, ControllerSet& target) {
  auto set = [&target](const std::string& text) -> Result<> {
    if (text != "model" && text != "model,graph" && text != "graph,model")
      return fail(Error::Kind::kInvalid, "\"" + text + "\" is neither model nor model,graph");
    target = text == "model" ? ControllerSet::kModel : ControllerSet::kModelAndGraph;
    return {};
  };
  add_flag(command, "controllers", std::move(set),
           "model,graph, or model for DynamoModels alone, without the graph CRDs")
      .show_default("model,graph");
}

void add_operator_flags(Command& command, OperatorOptions& options) {
  add_flag(command, "kubeconfig", options.kubeconfig,
           "kubeconfig file; default: the pod's service account, $KUBECONFIG, ~/.kube/config");
  add_flag(command, "context", options.context, "context of the kubeconfig");
  add_flag(command, "namespace", options.name_space,
           "watch only this namespace, which needs no cluster-wide permission; default: all");
  add_flag(command, "operator-namespace", options.operator_namespace,
           "namespace of the Lease and the webhook Secret; default: --namespace, or the pod's");
  add_controllers_flag(command, options.controllers);
  add_switch(command, "leader-elect", options.leader_elect,
             "act only while holding the Lease dynamod-operator");
  add_flag(command, "metrics-bind-address", options.metrics_bind_address,
           "HOST:PORT of /metrics; 0 disables it");
  add_flag(command, "health-probe-bind-address", options.health_probe_bind_address,
           "HOST:PORT of /healthz and /readyz; 0 disables them");
  add_flag(command, "webhook-bind-address", options.webhook_bind_address,
           "HOST:PORT of the admission and conversion webhooks (HTTPS); 0 disables them");
  add_delay_flag(command, "drain-delay", options.drain_delay,
                 "after SIGTERM, how long to go on serving the webhooks");
  add_port(command, "worker-port", options.worker_port,
           "port on which all workers serve /v1/loras; default: DYN_SYSTEM_PORT of a pod, or 9090");
  add_flag(command, "load-timeout", options.load_timeout,
           "how long a worker may take to load an adapter");
  add_flag(command, "unload-timeout", options.unload_timeout,
           "how long a worker may take to unload an adapter");
  add_flag(command, "list-timeout", options.list_timeout,
           "how long a worker may take to list its adapters");
  add_flag(command, "list-period", options.list_period,
           "how often each worker's adapters are listed");
  add_flag(command, "unload-give-up", options.unload_give_up,
           "how long a deleted model waits for workers that do not answer");
  add_flag(command, "source-policy", options.source_policy,
           "YAML file of the sources and signers that models may use; reread when it changes");
  add_flag(command, "nats-server", options.nats_server, "NATS_SERVER for the pods of graphs");
  add_flag(command, "etcd-endpoints", options.etcd_endpoints,
           "ETCD_ENDPOINTS for the pods of graphs");
  add_flag(command, "model-express-url", options.model_express_url,
           "MODEL_EXPRESS_URL for the pods of graphs");
  add_flag(command, "prometheus-endpoint", options.prometheus_endpoint,
           "PROMETHEUS_ENDPOINT for the pods of graphs");
  add_flag(command, "ingress-class", options.ingress_class,
           "create an Ingress of this class for each graph's frontend");
  add_flag(command, "ingress-host-suffix", options.ingress_host_suffix,
           "the host of such an Ingress is GRAPH.SUFFIX; default: GRAPH.local");
  add_flag(command, "ingress-tls-secret", options.ingress_tls_secret,
           "TLS Secret for such an Ingress, in the graph's namespace");
  add_scrapers_flag(command, options.scrapers);
  add_flag(command, "agent-image", options.agent_image, "image of the agents and gateways of graphs");
  add_flag(command, "service-account", options.service_account,
           "the operator's own ServiceAccount, whose tokens it presents to agents");
  add_agent_auth_flag(command);
  add_flag(command, "leader-elect-lease-duration", options.lease_duration,
           "how long other replicas wait for a leader that does not renew the Lease");
  add_flag(command, "leader-elect-renew-deadline", options.renew_deadline,
           "how long a leader keeps acting without renewing the Lease");
  add_flag(command, "leader-elect-retry-period", options.retry_period,
           "how often a replica tries to acquire or renew the Lease");
  add_log_level_flag(command, options.log_level);
}

}  // namespace dynamod::cli
