// Each flag has an environment variable: --hold-limit is DYNAMOD_HOLD_LIMIT.
#include "cli/gateway_options.h"

#include <utility>

#include <fmt/format.h>

#include "cli/cluster_session.h"
#include "cli/flags.h"
#include "cli/operator_options.h"
#include "gateway/requests/cors.h"
#include "gateway/requests/headers.h"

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

void add_mebibytes_flag(CLI::App& command, const std::string& flag, std::size_t& bytes,
                        std::size_t mebibytes_max, const std::string& help) {
  const auto set = [&bytes](std::size_t mebibytes) { bytes = mebibytes << 20; };
  command.add_option_function<std::size_t>("--" + flag, set, help)
      ->check(CLI::Range(std::size_t{1}, mebibytes_max).description(""))
      ->envname(environment_name(flag))
      ->default_str(std::to_string(bytes >> 20))
      ->type_name("");
}

void add_parsed_list_flag(CLI::App& command, const std::string& flag,
                          std::vector<std::string>& target,
                          Result<std::string> (*parse)(std::string_view), const std::string& help) {
  constexpr std::size_t kValuesMax = 64;
  const auto set = [&target, flag, parse](const std::vector<std::string>& values) {
    if (values.size() > kValuesMax)
      throw CLI::ValidationError("--" + flag, "give at most 64 values");
    for (const std::string& text : values) {
      Result<std::string> value = parse(text);
      if (!value)
        throw CLI::ValidationError(fmt::format("--{} {:?}", flag, text), value.error().message);
      target.push_back(*std::move(value));
    }
  };
  command
      .add_option_function<std::vector<std::string>>(
          "--" + flag, set, help + "; may be repeated, or joined by commas")
      ->delimiter(',')
      ->envname(environment_name(flag))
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
  add_flag(command, "host", flags.host, "address to listen on; default: all, IPv4 and IPv6");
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
  add_duration_flag(command, "answer-limit", options.answer_limit,
                    "how long an answer may take to begin, or pause");
  add_duration_flag(command, "idle-limit", options.idle_limit,
                    "how long an idle client connection stays open");
  add_mebibytes_flag(command, "body-limit-mib", options.body_bytes_max,
                     inference::kRequestBytesLimitMax >> 20, "MiB that one request body may have");
  add_mebibytes_flag(command, "body-memory-mib", options.body_memory_bytes, kBodyMemoryMebibytesMax,
                     "MiB of memory for request bodies above 64 KiB");
  add_parsed_list_flag(command, "cors-origin", options.cors_origins, gateway::parse_origin,
                       "origin whose pages may call the gateway, or *");
  add_parsed_list_flag(command, "forward-header", options.forward_headers,
                       gateway::parse_forward_header,
                       "further request header that reaches the engine");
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
