// Each flag has an environment variable: --hold-limit is DYNAMOD_HOLD_LIMIT.
#include "cli/gateway_options.h"

#include <utility>

#include "cli/cluster_session.h"
#include "cli/flags.h"
#include "cli/operator_options.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kGatewayThreadsMax = 256;
constexpr std::size_t kBodyMemoryMebibytesMax = std::size_t{1} << 20;

void add_frontend_flag(CLI::App& command, std::optional<Url>& target) {
  auto set = [&target](const CLI::results_t& values) {
    Result<Url> url = parse_url(values.front());
    if (!url) throw CLI::ValidationError("--frontend-url", url.error().message);
    if (url->scheme != "http" || url->target != "/") {
      throw CLI::ValidationError("--frontend-url", "write it as http://HOST:PORT, without a path");
    }
    target = *std::move(url);
    return true;
  };
  command
      .add_option("--frontend-url", std::move(set),
                  "URL of Dynamo's frontend, which then gets the requests instead of the agents")
      ->envname(environment_name("frontend-url"))
      ->type_name("");
}

void add_body_memory_flag(CLI::App& command, std::size_t& bytes) {
  const auto set = [&bytes](std::size_t mebibytes) { bytes = mebibytes << 20; };
  command
      .add_option_function<std::size_t>("--body-memory-mib", set,
                                        "MiB of memory for request bodies above 64 KiB")
      ->check(CLI::Range(std::size_t{1}, kBodyMemoryMebibytesMax).description(""))
      ->envname(environment_name("body-memory-mib"))
      ->default_str(std::to_string(bytes >> 20))
      ->type_name("");
}

}  // namespace

void add_gateway_flags(CLI::App& command, GatewayFlags& flags) {
  gateway::GatewayOptions& options = flags.options;
  add_flag(command, "namespace", options.name_space,
           "namespace of the models and workers; default: the pod's or the kubeconfig's");
  add_flag(command, "base-model", options.base_models,
           "serve only this base model and its adapters; may be repeated; default: all")
      ->check([](const std::string& name) { return name.empty() ? "the name is empty" : ""; })
      ->default_str("");
  add_flag(command, "host", flags.host, "address to listen on");
  add_flag(command, "port", flags.port, "port for clients");
  add_flag(command, "metrics-port", flags.metrics_port, "port of /metrics, /livez and /readyz");
  add_frontend_flag(command, options.frontend);
  add_flag(command, "threads", flags.threads,
           "threads that serve requests; 0: one for each core, at most 16 without a CPU limit")
      ->check(CLI::Range(0U, kGatewayThreadsMax).description(""));
  CLI::Option* certificate = add_flag(command, "tls-cert-file", flags.tls_cert_file,
                                      "PEM certificate chain; with it the port serves HTTPS");
  CLI::Option* key = add_flag(command, "tls-key-file", flags.tls_key_file, "PEM private key");
  certificate->needs(key);
  key->needs(certificate);
  add_flag(command, "api-keys-file", flags.api_keys_file,
           "file of the API keys that clients must send, one on each line");
  add_flag(command, "agent-token-file", flags.agent_token_file,
           "file of the ServiceAccount token for agents with --agent-auth; reread when it changes");
  add_duration_flag(command, "hold-limit", options.hold_limit,
                    "how long a request waits for its adapter or a worker");
  add_body_memory_flag(command, options.body_memory_bytes);
  add_delay_flag(command, "drain-delay", flags.drain_delay,
                 "after SIGTERM, how long to accept requests while not ready");
  add_duration_flag(command, "drain-limit", flags.drain_limit,
                    "after that, how long running requests may take");
  command.add_flag("--access-log", options.access_log, "log a line for each request")
      ->envname(environment_name("access-log"));
  add_cluster_flags(command, flags.cluster);
  add_log_level_flag(command, flags.log_level);
}

}  // namespace dynamod::cli
