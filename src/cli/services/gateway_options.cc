// Each flag has an environment variable: --hold-limit is DYNAMOD_HOLD_LIMIT.
#include "cli/services/gateway_options.h"

#include <utility>

#include <fmt/format.h>

#include "base/text/host_names.h"
#include "cli/framework/flags.h"
#include "cli/services/cluster_session.h"
#include "cli/services/folder_flag.h"
#include "cli/services/publish_flags.h"
#include "gateway/requests/cors.h"
#include "gateway/requests/headers.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kGatewayThreadsMax = 256;
constexpr std::int64_t kBodyMemoryMebibytesMax = 1 << 20;

void add_frontend_flag(Command& command, std::optional<Url>& target) {
  const auto set = [&target](const std::string& text) -> Result<> {
    TRY(target, parse_url(text));
    if (target->scheme == "http" && target->target == "/") return {};
    return fail(Error::Kind::kInvalid, "write it as http://HOST:PORT, without a path");
  };
  add_flag(command, "frontend-url", set,
           "URL of Dynamo's frontend, which then gets the requests instead of the agents");
}

void add_router_mode_flag(Command& command, gateway::RouterMode& target) {
  const auto set = [&target](const std::string& mode) {
    target = gateway::RouterMode::kOther;
    if (mode == "kv") target = gateway::RouterMode::kKv;
    if (mode == "round-robin") target = gateway::RouterMode::kRoundRobin;
    return Result<>();
  };
  add_flag(command, "frontend-router-mode", set,
           "the frontend's --router-mode; with kv, and for a base model with round-robin, requests "
           "are steered around a failing worker");
}

void add_frontend_version_flag(Command& command, std::optional<engines::EngineVersion>& target) {
  const auto set = [&target](const std::string& text) -> Result<> {
    target = engines::parse_engine_version(text);
    if (target) return {};
    return fail(Error::Kind::kInvalid, "write a version such as 1.6");
  };
  add_flag(command, "frontend-version", set,
           "Dynamo's version; named tenants can use /v1/responses only if it is 1.3 or later");
}

void add_graph_flag(Command& command, std::string& target) {
  const auto set = [&target](const std::string& name) -> Result<> {
    if (!has_subdomain_characters(name))
      return fail(Error::Kind::kInvalid, "write the name of a DynamoGraphDeployment");
    target = name;
    return {};
  };
  add_flag(command, "graph", set, "use only the workers of this DynamoGraphDeployment");
}

void add_mebibytes_flag(Command& command, const std::string& flag, std::size_t& bytes,
                        std::int64_t mebibytes_max, const std::string& help) {
  const auto set = [&bytes](const std::string& mebibytes) {
    bytes = std::stoull(mebibytes) << 20;
    return Result<>();
  };
  add_flag(command, flag, set, help)
      .between(1, mebibytes_max)
      .show_default(std::to_string(bytes >> 20))
      .type = ValueType::kInteger;
}

void add_parsed_list_flag(Command& command, const std::string& flag,
                          std::vector<std::string>& target,
                          Result<std::string> (*parse)(std::string_view), const std::string& help) {
  constexpr std::size_t kValuesMax = 64;
  const auto set = [&target, parse](const std::string& text) -> Result<> {
    if (target.size() == kValuesMax) return fail(Error::Kind::kInvalid, "give at most 64 values");
    Result<std::string> value = parse(text);
    if (!value) return std::unexpected(std::move(value).error().within(fmt::format("{:?}", text)));
    target.push_back(*std::move(value));
    return {};
  };
  add_flag(command, flag, set, help + "; may be repeated, or joined by commas").with_commas();
}

void add_base_model_flag(Command& command, std::vector<std::string>& target) {
  const auto set = [&target](const std::string& name) -> Result<> {
    if (name.empty()) return fail(Error::Kind::kInvalid, "the name is empty");
    target.push_back(name);
    return {};
  };
  add_flag(command, "base-model", set,
           "serve only this base model and its adapters; may be repeated; default: all")
      .repeats = Repeats::kYes;
}

void add_extra_address_flag(Command& command, GatewayFlags& flags) {
  const auto set = [&flags](const std::string& text) -> Result<> {
    TRY(flags.extra_address, split_host_port(text));
    return {};
  };
  add_flag(command, "extra-address", set,
           "HOST:PORT on which clients are served too, from the moment that it is free");
}

void add_keep_alive_flag(Command& command, std::optional<Duration>& target) {
  const auto set = [&target](const std::string& text) -> Result<> {
    TRY(target, parse_delay(text));
    return {};
  };
  add_flag(command, "stream-keep-alive", set,
           "how long a stream may be silent before it gets a comment, 0 for never; default: 45s, "
           "except while it is held for a worker");
}

}  // namespace

void add_gateway_flags(Command& command, GatewayFlags& flags) {
  gateway::GatewayOptions& options = flags.options;
  add_flag(command, "namespace", options.name_space,
           "namespace of the models and workers; default: the pod's or the kubeconfig's");
  add_base_model_flag(command, options.base_models);
  add_graph_flag(command, options.graph);
  add_flag(command, "host", flags.host, "address to listen on; default: all, IPv4 and IPv6");
  add_flag(command, "port", flags.port, "port for clients");
  add_flag(command, "metrics-port", flags.metrics_port, "port of /metrics, /livez and /readyz");
  add_extra_address_flag(command, flags);
  add_frontend_flag(command, options.frontend);
  add_router_mode_flag(command, options.frontend_router_mode);
  add_frontend_version_flag(command, options.frontend_version);
  add_option(
      command, "--no-fair-queue", options.no_fair_queue,
      "queue requests for Dynamo's frontend only under overload, instead of always by tenant")
      .from(environment_name("no-fair-queue"));
  add_option(command, "--watch-idling", options.watches_idling,
             "let requests wait for workers that the operator wakes; a graph with "
             "dynamod.dev/idle-after sets it")
      .from(environment_name("watch-idling"));
  add_flag(command, "threads", flags.threads,
           "threads that serve requests; 0: one for each core, at most 16 without a CPU limit")
      .between(0U, kGatewayThreadsMax);
  add_flag(command, "tls-cert-file", flags.tls_cert_file,
           "PEM certificate chain; with it the port serves HTTPS")
      .needs("--tls-key-file");
  add_flag(command, "tls-key-file", flags.tls_key_file, "PEM private key").needs("--tls-cert-file");
  add_flag(command, "api-keys-file", flags.api_keys_file,
           "file of the API keys that clients must send: one on each line, or YAML with tenants");
  add_publish_flags(command, options.publish);
  add_option(command, "--require-lasting-cache", options.publish.requires_lasting_cache,
             "without --publish-expiry, refuse to publish to workers whose caches end with their "
             "pods; graphs and the chart set it")
      .from(environment_name("require-lasting-cache"));
  add_folder_flag(command, options.folders, RelativePaths::kRefused);
  add_flag(command, "agent-token-file", flags.agent_token_file,
           "file of the ServiceAccount token for agents with --agent-auth; reread when it changes");
  add_flag(command, "hold-limit", options.hold_limit,
           "how long a request waits for its adapter or a worker");
  add_option(
      command, "--await-models", options.awaits_models,
      "answer /health with 503 unless a worker and the models with dynamod.dev/awaited serve")
      .from(environment_name("await-models"));
  add_flag(command, "answer-limit", options.answer_limit,
           "how long an answer may take to begin, or pause");
  add_keep_alive_flag(command, options.stream_keep_alive);
  add_flag(command, "idle-limit", options.idle_limit,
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
  add_flag(command, "drain-limit", flags.drain_limit,
           "after that, how long running requests may take");
  add_option(command, "--no-stream-usage", options.keeps_stream_options,
             "do not ask engines for the usage of streams; their tokens are then estimated")
      .from(environment_name("no-stream-usage"));
  add_option(command, "--access-log", options.access_log, "log a line for each request")
      .from(environment_name("access-log"));
  add_cluster_flags(command, flags.cluster);
  add_log_level_flag(command, flags.log_level);
}

}  // namespace dynamod::cli
