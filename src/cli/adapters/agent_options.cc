// The flags, one line each.
#include "cli/adapters/agent_options.h"

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>
#include <sys/un.h>

#include "base/text/ascii.h"
#include "cli/framework/flags.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/slot_settings.h"
#include "protocol/lora/source_prefix.h"

namespace dynamod::cli {

namespace {

constexpr int kSlotsMax = 1'000'000;  // gateways cut larger counts
constexpr std::int64_t kTokenRateMax = 1'000'000'000;

void add_access_flags(Command& command, AgentFlags& flags) {
  add_flag(command, "kubeconfig", flags.cluster.kubeconfig,
           "kubeconfig file, for Secrets and token keys; default: the pod's ServiceAccount");
  add_flag(command, "namespace", flags.cluster.name_space,
           "the agent's namespace; default: $POD_NAMESPACE, then the pod's or the kubeconfig's");
  add_option(command, "--agent-auth", flags.auth.is_required,
                "serve only callers with a token of --operator-account or a --gateway-account; "
                "without it only loopback may load, and with =false anyone")
      .from(environment_name("agent-auth"))
      .then([&auth = flags.auth] { auth.is_waived = !auth.is_required; });
  add_flag(command, "operator-account", flags.auth.operator_account,
           "NAMESPACE/NAME of the operator's ServiceAccount; required with --agent-auth");
  add_flag(command, "gateway-account", flags.auth.gateway_accounts,
           "name of a gateway's ServiceAccount in the agent's namespace; may be repeated, or "
           "separated by commas")
      .with_commas()
      .show_default("");
  add_flag(command, "peer-token-file", flags.auth.peer_token_file,
           "file of the pod's token for the audience dynamod.dev/peer; with --agent-auth, agents "
           "copy files from each other");
}

// A list whose items `add` checks and stores. An empty item is an error: an unset variable in
// `--allow-source "$PREFIX"` must not lift the restriction.
void add_list_flag(Command& command, const std::string& flag,
                   std::function<Result<>(const std::string&)> add, const std::string& help) {
  auto set = [add = std::move(add)](const std::string& value) -> Result<> {
    std::vector<std::string> items;
    boost::split(items, value, boost::is_any_of(","));
    for (const std::string& item : items) {
      const Result<> added = add(std::string(trimmed(item)));
      if (added) continue;
      return fail(Error::Kind::kInvalid,
                  "\"" + lora::redact_uri(item) + "\" " + added.error().message);
    }
    return {};
  };
  add_flag(command, flag, std::move(set), help + "; may be repeated, or separated by commas")
      .repeats = Repeats::kEachFlag;
}

void add_source_flags(Command& command, adapter::SourceRestrictions& sources) {
  auto add_prefix = [&sources](const std::string& prefix) {
    sources.prefixes.push_back(prefix);
    return lora::check_source_prefix(prefix);
  };
  add_list_flag(command, "allow-source", std::move(add_prefix),
                "load only from under this URI prefix; implies --restrict-addresses");
  add_option(command, "--restrict-addresses", sources.restrict_addresses,
                "keep models' URLs from reaching loopback, link-local and metadata addresses")
      .from(environment_name("restrict-addresses"));
  auto add_range = [&sources](const std::string& text) -> Result<> {
    TRY(const adapter::AddressRange range, adapter::parse_address_range(text));
    sources.allowed_addresses.push_back(range);
    return {};
  };
  add_list_flag(command, "allow-address", std::move(add_range),
                "address or CIDR range that models' URLs may reach although it is restricted");
}

void add_placement_flags(Command& command, AgentFlags& flags) {
  add_flag(
      command, "host-slots", flags.slots.host,
      "adapters that the engine holds in memory; loads on demand stay within it; 0 allows 1024 of those")
      .between(0, kSlotsMax);
  add_flag(command, "batch-slots", flags.slots.batch,
           "distinct adapters in one batch of the engine, for its queue and for gateways; 0 is no limit")
      .between(0, kSlotsMax);
  add_option(command, "--versioned-names", flags.versioned_names,
             "put each adapter's digest into its name in the engine, so that an update has no "
             "gap; clients must then send their requests to the agent, or for Dynamo to a gateway")
      .from("DYNAMOD_VERSIONED_NAMES");
  add_option(command, "--no-fair-queue", flags.no_fair_queue,
             "send every request to the engine at once, instead of queueing it fairly by tenant")
      .from(environment_name("no-fair-queue"));
  add_flag(command, "stall-limit", flags.stall_limits.stall,
                    "time with work and no progress after which the engine is stalled, and its "
                    "unanswered requests move to other workers");
  add_flag(command, "stall-restart-limit", flags.stall_limits.restart,
                    "time with work and no progress after which a stalled engine fails the "
                    "liveness probe /engine/live");
  add_delay_flag(command, "mock-load-time", flags.mock_load_time,
                 "time that the mock engine takes for each load");
  add_flag(command, "mock-token-rate", flags.mock_token_rate,
           "tokens per second of each answer of the mock engine; 0 answers at once")
      .between(0, kTokenRateMax);
}

void add_group_flags(Command& command, AgentFlags& flags) {
  add_flag(command, "group-size", flags.group.size,
           "number of nodes that the engine spans; each has an agent")
      .between(1, agent::kGroupSizeMax);
  add_flag(command, "group-rank", flags.group.rank,
           "this node's index in the group; 0 is the leader, and the others only copy its files");
  add_flag(command, "group-leader", flags.group.leader, "HOST or HOST:PORT of the leader's agent");
  add_flag(command, "group-followers", flags.group.followers,
           "the same for the followers, with {rank} in it; default: a LeaderWorkerSet's names");
  add_option(command, "--supervise", flags.supervise,
             "run the agent as a child process, and restart it when it ends or hangs")
      .from(environment_name("supervise"));
}

void add_weights_flags(Command& command, WeightsFlags& flags) {
  const auto set_references = [&flags](const std::string& text) -> Result<> {
    TRY(flags.references, weights::parse_references(text));
    return {};
  };
  add_flag(command, "weights", set_references,
           "base DynamoModels whose files the operator has this agent fetch, as in the annotation "
           "dynamod.dev/weights");
  add_flag(command, "weights-dir", flags.files_dir, "directory of those files, which pods can share");
  add_size_flag(command, "weights-size", flags.volume_bytes,
                "size of that directory's volume; 0 is limited only by the disk");
  add_flag(command, "hub-dir", flags.hub_dir,
           "directory in which the engine finds those models, as its HF_HUB_CACHE");
}

}  // namespace

void add_cache_flags(Command& command, CacheFlags& flags) {
  add_flag(command, "cache-dir", flags.dir,
           "directory of fetched adapters, which agents on one machine can share; default: "
           "~/.cache/dynamod/adapters");
  add_size_flag(command, "cache-size", flags.size_bytes,
                "size limit of the cache, such as 50GB; 0 is limited only by the disk");
  add_size_flag(command, "cache-storage-limit", flags.storage_limit_bytes,
                "size at which the pod would be evicted; the cache stays 10 % below it; 0 is none");
  add_flag(command, "cache-keep-free", flags.keep_free_percent,
           "percentage of the volume to keep free by removing adapters that no engine holds")
      .between(0, 100);
}

void add_agent_flags(Command& command, AgentFlags& flags) {
  add_flag(command, "engine", flags.engine, "the inference engine")
      .require()
      .one_of(engines::engine_names());
  add_flag(command, "engine-url", flags.engine_url,
           "URL of the engine; default: --engine-port on this machine");
  add_flag(command, "engine-port", flags.engine_port,
           "port of the engine; 0 is 8000 for vllm, 30000 for sglang, 9091 for dynamo");
  const auto set_socket = [&flags](const std::string& path) -> Result<> {
    if (path.size() >= sizeof(sockaddr_un::sun_path))
      return fail(Error::Kind::kInvalid, "a socket's path has at most 107 bytes; use a relative one");
    flags.engine_socket = path;
    return {};
  };
  add_flag(command, "engine-socket", set_socket, "Unix socket of the engine, in place of a port");
  add_flag(command, "engine-api-key", flags.api_key.value,
           "the engine's API key; default: --engine-api-key-file, then VLLM_API_KEY for vllm or "
           "SGLANG_API_KEY for sglang");
  add_flag(command, "engine-api-key-file", flags.api_key.file,
           "file that contains the engine's API key; it is read for every request");
  add_flag(command, "engine-admin-key", flags.admin_key.value,
           "SGLang's admin key; default: --engine-admin-key-file, then SGLANG_ADMIN_API_KEY");
  add_flag(command, "engine-admin-key-file", flags.admin_key.file,
           "file that contains SGLang's admin key; it is read for every request");
  add_flag(command, "host", flags.host, "address to listen on; default: all, IPv4 and IPv6")
      .from("DYN_SYSTEM_HOST");
  add_flag(command, "port", flags.port, "port to listen on")
      .from("DYN_SYSTEM_PORT")
      .between(1, 65535);
  add_flag(command, "client-port", flags.client_port,
           "port at which clients call the engine through the agent, which then runs until the "
           "engine has stopped; implies --versioned-names and --no-fair-queue; 0 is none");
  add_access_flags(command, flags);
  add_flag(command, "base-model", flags.base_model,
           "name of the model that the engine serves; no adapter may have it");
  add_option(command, "--probe", flags.probe,
                "probe every load, and refuse adapters that do not change the engine's answers")
      .from("DYNAMOD_PROBE");
  add_flag(command, "frontend-url", flags.frontend_url,
           "URL of the Dynamo frontend, used by --probe with --engine dynamo; needs --base-model");
  add_flag(command, "base-dir", flags.base_dir,
           "directory of the base model; adapters' shapes are checked against its config.json");
  add_option(command, "--no-base-search", flags.no_base_search,
                "without --base-dir, do not search for the base model's config.json")
      .from("DYNAMOD_NO_BASE_SEARCH");
  const auto set_version = [&flags](const std::string& text) -> Result<> {
    if (!engines::parse_engine_version(text))
      return fail(Error::Kind::kInvalid, "write a version such as 0.36 or 0.36.0");
    flags.engine_version = text;
    return {};
  };
  add_flag(command, "engine-version", set_version,
           "version of vLLM or SGLang, which selects the rules for adapters; default: the engine "
           "is asked");
  add_flag(command, "max-lora-rank", flags.rank_max,
           "the engine's rank limit, to refuse larger adapters with a clear reason; 0 is unknown");
  add_flag(command, "rank-ceiling", flags.rank_ceiling,
           "set by `dynamod serve`, which restarts the engine for adapters up to this rank");
  add_flag(command, "vocabulary-on-request", flags.adds_vocabulary,
           "set by `dynamod serve`, which restarts the engine for adapters with embed_tokens or "
           "lm_head");
  add_flag(command, "refuse-skipped-vocabulary", flags.knows_vocabulary,
           "set by `dynamod serve`: refuse adapters whose embed_tokens or lm_head the engine would "
           "skip");
  const auto set_engine_flags = [&flags](const std::string& text) -> Result<> {
    for (const engines::EngineTraits& engine : engines::all_engines())
      CHECK_OK(engines::parse_slot_settings(text, engine.kind));
    flags.engine_flags = text;
    return {};
  };
  add_flag(command, "engine-flags", set_engine_flags,
           "the engine's flags in one word, such as \"-tp 8 --lora-target-modules o_proj\"; they "
           "decide what its slots cost and hold");
  add_source_flags(command, flags.sources);
  add_placement_flags(command, flags);
  add_group_flags(command, flags);
  add_flag(command, "name", flags.name,
           "identifies this agent in a shared cache and must survive restarts; default: host name, "
           "address and port")
      .from("DYNAMOD_AGENT_NAME");
  add_cache_flags(command, flags.cache);
  add_weights_flags(command, flags.weights);
  add_log_level_flag(command, flags.log_level);
}

std::string default_cache_dir(const Env& env) {
  if (const std::string cache = env.get("XDG_CACHE_HOME"); !cache.empty()) {
    return cache + "/dynamod/adapters";
  }
  if (const std::string home = env.get("HOME"); !home.empty()) {
    return home + "/.cache/dynamod/adapters";
  }
  return "/var/cache/dynamod/adapters";
}

}  // namespace dynamod::cli
