// Builds the agent (cache, sources, engine, server) and serves until told to stop.
#include "cli/adapters/agent_command.h"

#include <array>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/engine/dynamo_engine.h"
#include "agent/engine/mock_engine.h"
#include "agent/engine/prefix_cache_guard.h"
#include "agent/engine/sglang/sglang_engine.h"
#include "agent/engine/vllm_engine.h"
#include "agent/group/group_cache.h"
#include "agent/group/group_engine.h"
#include "agent/group/group_follower.h"
#include "base/log_writer.h"
#include "base/system/cores.h"
#include "base/system/folders.h"
#include "base/system/loop_thread.h"
#include "base/system/process_doors.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/agent_auth.h"
#include "cli/adapters/agent_checks.h"
#include "cli/adapters/agent_handler.h"
#include "cli/adapters/agent_keys.h"
#include "cli/adapters/agent_supervisor.h"
#include "cli/adapters/agent_weights.h"
#include "cli/adapters/cluster_secrets.h"
#include "cli/framework/trace_export.h"
#include "http/server/listener.h"
#include "http/server/server.h"
#include "protocol/engines/engine_environment.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/inference/request_body.h"

namespace dynamod::cli {

namespace {

constexpr unsigned kThreads = 2;  // for the journal and the cache's folders
constexpr Duration kServerGrace = std::chrono::seconds(2);

http::CurlOptions engine_options(const std::string& socket) {
  http::CurlOptions options = direct_options();
  options.unix_socket = socket;
  return options;
}

struct AgentDoors : ProcessDoors {
  AgentDoors(LogLevel level, const LogWriter& writer, const Env& process_env,
             engine::EngineKeys keys, const std::string& engine_socket)
      : ProcessDoors(level, writer.sink()),
        env(process_env),
        limits(agent::carrier_limits(
            {cgroup_memory(*files).value_or(http::kAgentMemoryBytes), open_files.limit()})),
        offload(make_thread_offload(executor, kThreads)),
        folders(make_real_folders()),
        direct(http::make_curl_transport(executor, *clock, direct_options())),
        to_engine(http::make_curl_transport(executor, *clock, engine_options(engine_socket))),
        keyed(*to_engine, *key_files, std::move(keys)) {}

  const Env& env;
  http::MemoryLimits limits;
  std::unique_ptr<Offload> offload;
  std::unique_ptr<Folders> folders;
  std::unique_ptr<http::CurlTransport> direct;  // to the other agents of a group
  std::unique_ptr<http::CurlTransport> to_engine;
  std::unique_ptr<Files> key_files = make_real_files();
  engine::KeyedTransport keyed;                         // the same, with the engine's keys
  std::optional<engine::MetricsReader> engine_metrics;  // a follower has none
};

std::string agent_name(const AgentFlags& flags) {
  std::string name = flags.name;
  if (name.empty()) {
    std::array<char, 256> host{};
    if (gethostname(host.data(), host.size() - 1) != 0) host[0] = '\0';
    // Released agents stored their holds and journal under the IPv4 wildcard.
    name = fmt::format("{}-{}-{}", host.data(), flags.host.empty() ? "0.0.0.0" : flags.host,
                       flags.port);
  }
  for (char& c : name) {
    if (c == '/' || c == '\0') c = '_';
  }
  return name.starts_with('.') ? "_" + name : name;
}

// On a machine where pods share the network each has a loopback address of its own, and so has its
// engine.
std::string default_engine_url(const AgentFlags& flags) {
  const std::string host = flags.host.starts_with("127.") ? flags.host : "127.0.0.1";
  const int usual = engines::find_engine(flags.engine)->port;
  return fmt::format("http://{}:{}", host, flags.engine_port == 0 ? usual : flags.engine_port);
}

std::string engine_url(const AgentFlags& flags) {
  return flags.engine_url.empty() ? default_engine_url(flags) : flags.engine_url;
}

agent::AdaptersOptions agent_options(const AgentFlags& flags, BaseSearch& search) {
  return {.base_model = flags.base_model,
          .probe = flags.probe,
          .slots = flags.slots,
          .naming = flags.versioned_names ? agent::Naming::kVersioned : agent::Naming::kUnchanged,
          .find_version = [&search](bool has_started) { return search.find_version(has_started); }};
}

// The carrier applies its own limit first, so that its 413 has the API's shape.
http::ServerOptions server_options(const http::MemoryLimits& limits) {
  return {.request = {.body_bytes_max = 2 * inference::kRequestBytesLimitMax},
          .speaks_http_2 = true,
          .connections_max = limits.connections,
          .closes_idle = true};
}

engine::SglangPaths sglang_paths(const AgentFlags& flags, const AgentDoors& doors) {
  const adapter::Cache cache(
      {.root = cache_root(flags.cache, doors.env), .agent = agent_name(flags)});
  return agent::sglang_paths_in(cache, *doors.folders);
}

// `doors` outlive the engine.
Result<std::unique_ptr<engine::Engine>> make_driver(const AgentFlags& flags, AgentDoors& doors) {
  http::Transport& direct = doors.keyed;
  engine::MetricsReader* metrics = &*doors.engine_metrics;
  using engines::EngineKind;
  const EngineKind kind = engines::find_engine(flags.engine)->kind;
  if (kind == EngineKind::kMock) {
    return std::make_unique<engine::MockEngine>(
        *doors.clock,
        engine::MockOptions{flags.slots, flags.mock_load_time, flags.mock_token_rate});
  }
  auto parsed = parse_url(engine_url(flags));
  if (!parsed) return std::unexpected(std::move(parsed).error().within("--engine-url"));
  switch (kind) {
    case EngineKind::kVllm: {
      auto has_fused_experts = [&pool = *doors.offload](std::string directory) {
        return offload(pool, [directory = std::move(directory)] -> Result<bool> {
          return adapter::has_fused_experts(directory);
        });
      };
      return std::make_unique<engine::VllmEngine>(direct, *parsed, engine::EngineLimits(),
                                                  std::move(has_fused_experts), metrics);
    }
    case EngineKind::kSglang:
      return std::make_unique<engine::SglangEngine>(direct, *parsed, sglang_paths(flags, doors));
    case EngineKind::kDynamo:
    case EngineKind::kMock:
      break;
  }
  if (flags.frontend_url.empty())
    return std::make_unique<engine::DynamoEngine>(direct, *parsed, std::nullopt, metrics);
  auto frontend = parse_url(flags.frontend_url);
  if (!frontend) return std::unexpected(std::move(frontend).error().within("--frontend-url"));
  if (flags.base_model.empty())
    return fail(Error::Kind::kInvalid, "--frontend-url: --base-model must name what it serves");
  return std::make_unique<engine::DynamoEngine>(
      direct, *parsed, engine::DynamoFrontend{*std::move(frontend), flags.base_model}, metrics);
}

Result<std::unique_ptr<engine::Engine>> make_engine(const AgentFlags& flags, AgentDoors& doors) {
  TRY(auto driver, make_driver(flags, doors));
  if (flags.versioned_names) return driver;  // no name ever gets other weights
  switch (engines::find_engine(flags.engine)->kind) {
    case engines::EngineKind::kSglang:
    case engines::EngineKind::kMock:
      return driver;
    case engines::EngineKind::kVllm:
    case engines::EngineKind::kDynamo:
      break;
  }
  const adapter::Cache cache(
      {.root = cache_root(flags.cache, doors.env), .agent = agent_name(flags)});
  return std::make_unique<engine::PrefixCacheGuard>(std::move(driver), *doors.clock, *doors.folders,
                                                    cache.agent_file("prefix-cache-1"));
}

Result<std::unique_ptr<http::Listener>> open_port(AgentDoors& doors, const AgentFlags& flags,
                                                  std::string_view flag, std::uint16_t port) {
  auto listener = http::make_tcp_listener(doors.executor, flags.host, port);
  if (listener) return *std::move(listener);
  std::string where = fmt::format("{} {}", flag, port);
  if (!flags.host.empty()) where = fmt::format("--host {} {}", flags.host, where);
  return std::unexpected(std::move(listener).error().within(where));
}

Result<AgentFlags> with_implied_flags(AgentFlags flags) {
  if (flags.client_port == 0) return flags;
  const Result<Url> engine = parse_url(engine_url(flags));
  if (!engines::find_engine(flags.engine)->is_standalone || !engine || engine->scheme != "http")
    return fail(Error::Kind::kInvalid, "--client-port needs vLLM or SGLang at an http:// URL");
  if (flags.engine_url.empty() && engine->port == flags.client_port)
    return fail(Error::Kind::kInvalid, "--client-port is the engine's own: set --engine-port");
  flags.versioned_names = true;
  // Without a gateway there are no tenants, and the engine's metrics should show all that waits.
  flags.no_fair_queue = true;
  return flags;
}

// What only the leader of a group has. All arguments outlive it.
struct LeaderParts {
  LeaderParts(AgentDoors& doors, const AgentFlags& flags, adapter::Store& store,
              engine::Engine& driver, const std::vector<Url>& members)
      : leader({doors.context(), store, *doors.offload, *doors.folders, *doors.direct},
               agent_name(flags), {members.begin() + 1, members.end()}),
        engine(driver, leader, store.cache()) {}

  agent::Replicate replicate() {
    return [this](std::string digest) { return leader.replicate(std::move(digest), ""); };
  }

  agent::GroupLeader leader;
  agent::GroupEngine engine;
};

// Null unless the pod's base weights are managed. All arguments outlive it.
std::unique_ptr<AgentWeights> make_weights(AgentDoors& doors, const AgentFlags& flags,
                                           http::Handler& next,
                                           std::function<void(adapter::BaseModel)> on_config) {
  if (flags.weights.references.empty()) return nullptr;
  return std::make_unique<AgentWeights>(
      AgentWeights::Services{doors.context(), *doors.offload, doors.env, next,
                             std::move(on_config)},
      flags, agent_name(flags));
}

class AgentProcess {
 public:
  AgentProcess(AgentDoors& doors, const AgentFlags& flags, Faults& faults,
               std::unique_ptr<engine::Engine> engine, std::optional<adapter::BaseModel> base,
               const std::vector<Url>& members)
      : doors_(doors),
        flags_(flags),
        engine_(std::move(engine)),
        fetching_(fetch_thread_.executor(), doors.env, flags.log_level),
        secrets_(fetching_.executor, *fetching_.clock, doors.env, flags.cluster),
        store_(fetching_.services(), make_sources(fetching_, flags.sources),
               {.cache = prepare_cache(flags.cache, doors.env, agent_name(flags)),
                .expected = {.engine = engine_limits(flags), .base = std::move(base),
                             .base_name = flags.base_model},
                .pool = source_pool_options(fetching_, flags.sources, secrets_),
                .peers = peer_options(fetching_, flags.auth, "an adapter"),
                .other_cache = weights_cache_root(flags.weights)}),
        base_search_(
            {doors.context(), *doors.offload, doors.keyed, *doors.engine_metrics, doors.env}, flags,
            engine_url(flags), store_.inspector()),
        group_(members.empty()
                   ? nullptr
                   : std::make_unique<LeaderParts>(doors, flags, store_, *engine_, members)),
        storage_(agent::make_disk_storage(store_, *doors.offload, base_search_.before_fetch(),
                                          group_ ? group_->replicate() : nullptr)),
        agent_({doors.context(), faults, *storage_, group_ ? group_->engine : *engine_},
               agent_options(flags, base_search_)),
        tracer_(trace_settings_or_warn(doors.env, doors.log, "dynamod-agent")),
        handler_(
            {doors.context(), agent_, *engine_, *doors.to_engine, doors.keyed, *doors.engine_metrics,
             tracer_, std::bind_front(&BaseSearch::slot_facts, &base_search_)},
            flags, parse_url(engine_url(flags)).value_or(Url()), doors.limits),
        weights_(make_weights(doors, flags, handler_.get(),
                              std::bind_front(&BaseSearch::set_base, &base_search_))),
        auth_({doors.context(), *doors.files, *doors.offload, doors.env, store_,
               weights_ ? weights_->server() : handler_.get()},
              flags),
        server_(doors.executor, *doors.clock,
                group_ ? static_cast<http::Handler&>(group_->leader) : auth_,
                server_options(doors.limits)) {}

  ~AgentProcess() { fetch_thread_.stop(); }  // before the members that it uses are destroyed

  Async<> run() {
    TraceExport traces(doors_.context(), tracer_);
    const Result<> served = co_await serve();
    if (clients_) co_await stop_after_engine();
    co_await agent_.shut_down();
    co_await server_.stop(kServerGrace);
    co_await auth_.stop();
    if (weights_) (void)co_await weights_->server().stop();
    co_await handler_.stop();
    co_await traces.exporter.stop();
    co_await agent_.stop();
    co_await doors_.engine_metrics->stop();
    if (group_) co_await group_->leader.stop();
    co_await base_search_.stop();
    (void)co_await fetch_thread_.run(stop_store());
    doors_.log.info("Stopped");
    co_return served;
  }

 private:
  Async<> stop_store() {
    co_await store_.stop();
    co_return Result<>();
  }

  // The engine's preStop hook and its own shutdown decide how long its clients are served.
  Task<> stop_after_engine() {
    agent::Adapters& adapters = agent_.adapters();
    do {
      co_await adapters.poll_soon();
    } while (adapters.is_engine_up());
    co_await clients_->stop(agent::kDirectAnswerLimit);
  }

  Async<> serve() {
    CO_CHECK(store_.open());
    CO_TRY(auto listener, open_port(doors_, flags_, "--port", flags_.port));
    std::unique_ptr<http::Listener> for_clients;
    if (flags_.client_port != 0) {
      CO_TRY(for_clients, open_port(doors_, flags_, "--client-port", flags_.client_port));
    }
    CO_CHECK(co_await auth_.start(store_.cache().agent_file("token-keys.json")));
    if (weights_) CO_CHECK(co_await weights_->server().start());
    CO_CHECK(co_await agent_.start());
    handler_.start();
    if (group_) group_->leader.start(auth_);
    doors_.log.info("Serving", {{"address", listener->address()},
                                {"engine", flags_.engine},
                                {"cache", store_.cache().root()}});
    if (flags_.sources.prefixes.empty()) {
      doors_.log.warning(
          "Callers may name any path or URL, unless the operator's source policy applies; set "
          "--allow-source");
    }
    if (flags_.engine == "mock") {
      doors_.log.info("Engine mock: adapters are fetched and verified, no model runs");
    }
    server_.listen(std::move(listener));
    if (for_clients) {
      http::ServerOptions options = server_options(doors_.limits);
      options.speaks_http_2 = false;  // Neither do the engines.
      clients_.emplace(doors_.executor, *doors_.clock, handler_.for_clients(), options)
          .listen(std::move(for_clients));
    }
    co_await doors_.stop->wait();
    doors_.log.info("Stopping on a signal");
    co_return Result<>();
  }

  AgentDoors& doors_;
  const AgentFlags& flags_;
  std::unique_ptr<engine::Engine> engine_;
  // Fetching waits for the disk, which the server must not.
  LoopThread fetch_thread_;
  AdapterDoors fetching_;
  ClusterSecrets secrets_;
  adapter::Store store_;
  BaseSearch base_search_;
  std::unique_ptr<LeaderParts> group_;  // null on one node
  std::unique_ptr<agent::Storage> storage_;
  agent::Agent agent_;
  telemetry::Tracer tracer_;
  AgentHandler handler_;
  std::unique_ptr<AgentWeights> weights_;
  AgentAuth auth_;
  http::Server server_;
  std::optional<http::Server> clients_;  // It serves --client-port.
};

// A follower's own routes have tickets instead of tokens, so only those of its base weights pass
// the guard. All arguments outlive it.
class FollowerWeights final : public http::Handler {
 public:
  FollowerWeights(AgentDoors& doors, const AgentFlags& flags, adapter::Store& store,
                  http::Handler& follower)
      : follower_(follower),
        weights_(make_weights(doors, flags, follower, {})),
        auth_({doors.context(), *doors.files, *doors.offload, doors.env, store, weights_->server()},
              flags),
        keys_path_(flags.weights.hub_dir + "/.token-keys.json") {}

  Async<> start() {
    CO_CHECK(co_await auth_.start(keys_path_));
    co_return co_await weights_->server().start();
  }

  Task<> stop() {
    co_await auth_.stop();
    (void)co_await weights_->server().stop();
  }

  Async<http::Response> handle(http::Request request) override {
    const std::string_view path = request.path();
    const bool is_guarded =
        path == weights::kReadyPath || path == weights::kOrdersPath || adapter::is_files_path(path);
    return is_guarded ? auth_.handle(std::move(request)) : follower_.handle(std::move(request));
  }

 private:
  http::Handler& follower_;
  std::unique_ptr<AgentWeights> weights_;
  AgentAuth auth_;
  std::string keys_path_;
};

// A follower serves no requests, so its store may share the server's loop.
Async<> serve_follower(AgentDoors& doors, const AgentFlags& flags, Url leader) {
  CO_TRY(auto listener, open_port(doors, flags, "--port", flags.port));
  adapter::Store store({doors.executor, *doors.clock, doors.rng, *doors.offload}, {},
                       {.cache = prepare_cache(flags.cache, doors.env, agent_name(flags))});
  const std::string& root = store.cache().root();
  agent::GroupFollower follower(
      {doors.context(), store, *doors.offload, *doors.folders, *doors.direct}, leader, root);
  std::optional<FollowerWeights> weights;
  if (!flags.weights.references.empty()) {
    CO_CHECK(co_await weights.emplace(doors, flags, store, follower).start());
  }
  http::Server server(doors.executor, *doors.clock,
                      weights ? static_cast<http::Handler&>(*weights) : follower, {});
  doors.log.info("Following",
                 {{"address", listener->address()}, {"leader", leader.origin()}, {"cache", root}});
  server.listen(std::move(listener));
  co_await doors.stop->wait();
  co_await server.stop(kServerGrace);
  if (weights) co_await weights->stop();
  co_await store.stop();
  co_return Result<>();
}

Async<> with_watchdog(AgentDoors& doors, const AgentFlags& flags, Async<> work) {
  TaskGroup tasks(doors.executor);
  if (flags.supervise) tasks.spawn("watchdog", run_watchdog(*doors.clock));
  const Result<> result = co_await std::move(work);
  co_await tasks.stop();
  co_return result;
}

Result<> run_agent_once(const AgentFlags& flags, const Env& env, const std::vector<Url>& members) {
  const LogWriter log_writer(STDERR_FILENO);
  if (flags.group.rank > 0) {
    AgentDoors doors(flags.log_level, log_writer, env, {}, "");
    return run_to_end(doors, with_watchdog(doors, flags, serve_follower(doors, flags, members[0])));
  }
  TRY(engine::EngineKeys keys, engine_keys(flags, env));
  AgentDoors doors(flags.log_level, log_writer, env, std::move(keys), flags.engine_socket);
  TRY(const auto faults, make_kill_faults(env.get("DYNAMOD_FAULTS")));
  TRY(auto base, read_base(flags.base_dir));
  doors.engine_metrics.emplace(doors.executor, *doors.clock, doors.keyed,
                               parse_url(engine_url(flags)).value_or(Url()),
                               engines::find_engine(flags.engine)->kind);
  TRY(auto engine, make_engine(flags, doors));
  AgentProcess process(doors, flags, *faults, std::move(engine), std::move(base), members);
  return run_to_end(doors, with_watchdog(doors, flags, process.run()));
}

}  // namespace

Result<> run_agent(const AgentFlags& given, const Env& process_env) {
  TRY(const AgentFlags flags, with_implied_flags(given));
  const bool is_dynamo = engines::find_engine(flags.engine)->kind == engines::EngineKind::kDynamo;
  const Env env(is_dynamo ? engines::with_worker_s3_settings(process_env.all())
                          : process_env.all());
  TRY(const std::vector<Url> members, agent::group_members(flags.group, flags.port));
  const auto run = [&] { return run_agent_once(flags, env, members); };
  return flags.supervise ? supervise(run) : run();
}

}  // namespace dynamod::cli
