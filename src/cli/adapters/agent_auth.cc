// The guard needs the agent's namespace, which is known only after the configuration is read.
#include "cli/adapters/agent_auth.h"

#include <utility>

#include "base/text/ascii.h"

namespace dynamod::cli {

namespace {

Async<std::string> bearer_token(std::shared_ptr<client::Credentials> credentials) {
  constexpr std::string_view kBearer = "Bearer ";
  CO_TRY(const std::string header, co_await credentials->authorization());
  co_return header.starts_with(kBearer) ? header.substr(kBearer.size()) : std::string();
}

Async<http::Response> refuse_remote() {
  co_return agent::denial_response(
      {agent::Denial::Cause::kForbiddenRoute,
       "this agent has no --agent-auth, so it takes loads only from loopback: start it with "
       "--agent-auth and --operator-account, or add it with `dynamod inject`"});
}

}  // namespace

std::string read_peer_token(const Files& files, const AgentAuthFlags& flags) {
  constexpr std::size_t kPeerTokenBytesMax = std::size_t{16} << 10;  // real ones have about 1 kB
  if (!flags.is_required || flags.peer_token_file.empty()) return "";
  return std::string(trimmed(files.read(flags.peer_token_file, kPeerTokenBytesMax).value_or("")));
}

adapter::PeerOptions peer_options(AdapterDoors& doors, const AgentAuthFlags& flags,
                                  const std::string& what) {
  if (!flags.is_required || flags.peer_token_file.empty()) return {};
  const auto report = [&doors, what](const std::string& peer, const Result<>& result) {
    if (result) return doors.log.info("Copied " + what + " from a peer", {{"peer", peer}});
    doors.log.warning("Could not copy " + what + " from a peer",
                      {{"peer", peer}, {"error", result.error().message}});
  };
  return {doors.direct.get(), [&doors, &flags] { return read_peer_token(*doors.files, flags); },
          report};
}

AgentAuth::AgentAuth(Services services, const AgentFlags& flags)
    : services_(std::move(services)),
      flags_(flags),
      cluster_(services_.executor, services_.clock, services_.env, flags.cluster),
      files_({services_.store.cache(), services_.offload, services_.metrics, services_.next},
             std::bind_front(&adapter::Store::offer, &services_.store)) {}

Async<> AgentAuth::start(std::string keys_path) {
  if (!flags_.auth.is_required) {
    if (flags_.auth.is_waived)
      services_.log.warning("With --agent-auth=false, any caller can load and unload adapters");
    co_return Result<>();
  }
  agent::GuardOptions options{.accounts = {.name_space = "",
                                           .operator_account = flags_.auth.operator_account,
                                           .gateway_accounts = flags_.auth.gateway_accounts}};
  CO_CHECK(agent::validate(options.accounts));
  Result<AgentCluster::Connection> cluster = co_await cluster_.connect();
  if (!cluster) co_return std::unexpected(std::move(cluster).error().within("--agent-auth"));
  options.accounts.name_space = cluster->name_space;
  options.accounts.peer_account =
      agent::claimed_account(read_peer_token(services_.files, flags_.auth));
  if (options.accounts.peer_account.empty() && !flags_.auth.peer_token_file.empty()) {
    services_.log.warning("--peer-token-file has no ServiceAccount token; peers get no files",
                          {{"path", flags_.auth.peer_token_file}});
  }
  if (flags_.engine == "mock" && !flags_.versioned_names) {
    options.direct = agent::DirectInference::kOpen;
  }
  build_verifiers(*cluster, std::move(keys_path));
  keys_->start();
  guard_.emplace(services_.context(), *keys_, *reviewer_, files_, std::move(options));
  co_return Result<>();
}

void AgentAuth::build_verifiers(const AgentCluster::Connection& cluster, std::string keys_path) {
  client::KubeClient* const api = cluster.client;
  const auto getter = [api](std::string_view path) {
    return [api, path] { return api->call({.method = "GET", .target = std::string(path)}); };
  };
  issuer_transport_ =
      http::make_curl_transport(services_.executor, services_.clock, web_options(services_.env));
  const auto own_token = [credentials = cluster.credentials] { return bearer_token(credentials); };
  issuer_.emplace(
      agent::IssuerKeys::Services{getter(agent::kDiscoveryPath), own_token, *issuer_transport_});
  const auto fetch_issuer = [this](json::value published) {
    return issuer_->fetch(std::move(published));
  };
  keys_.emplace(
      agent::ClusterKeys::Services{services_.context(), services_.files, services_.offload,
                                   getter(agent::kKeySetPath), fetch_issuer},
      std::move(keys_path));
  reviewer_.emplace(services_.context(), [api](std::string body) {
    return api->call({.method = "POST",
                      .target = std::string(agent::kTokenReviewPath),
                      .body = std::move(body)});
  });
}

Task<> AgentAuth::stop() {
  if (keys_) co_await keys_->stop();
}

Async<http::Response> AgentAuth::handle(http::Request request) {
  DYN_ASSERT(guard_.has_value() == flags_.auth.is_required);
  if (guard_) return guard_->handle(std::move(request));
  const agent::Caller caller = agent::caller_without_token(request.peer);
  if (!flags_.auth.is_waived && !agent::is_permitted_without_auth(agent::route_of(request), caller))
    return refuse_remote();
  return services_.next.handle(std::move(request));
}

}  // namespace dynamod::cli
