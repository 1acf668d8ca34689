// The flags, one line each.
#include "cli/adapters/agent_options.h"

#include <charconv>
#include <cmath>

#include "cli/flags.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::cli {

namespace {

// "1.5GB" is "1500000000". CLI11 knows the units, but takes no fraction, and "-1" for a huge
// number.
std::string bytes_of(const std::string& size) {
  constexpr double kMost = 1e18;
  double number = 0;
  const auto [rest, error] =
      std::from_chars(size.data(), size.data() + size.size(), number, std::chars_format::fixed);
  std::string unit = std::string("1") + rest;
  const bool is_size = error == std::errc{};
  if (is_size) (void)CLI::AsSizeValue(true)(unit);  // makes it bytes, or throws with the units
  const double bytes = is_size ? number * std::stod(unit) : -1;
  if (!(bytes >= 0 && bytes <= kMost)) {
    throw CLI::ValidationError("\"" + size + "\" is no size: write it as 500MB, 1.5GB or 2GiB");
  }
  return std::to_string(std::llround(bytes));
}

}  // namespace

void add_cache_flags(CLI::App& command, CacheFlags& flags) {
  add_flag(command, "cache-dir", flags.dir,
           "folder of fetched adapters, shared by the agents of a machine; empty: "
           "~/.cache/dynamod/adapters");
  add_flag(command, "cache-size", flags.size_bytes,
           "what it may hold, for example 50GB; 0: as much as the disk has")
      ->transform(bytes_of);
}

void add_agent_flags(CLI::App& command, AgentFlags& flags) {
  add_flag(command, "engine", flags.engine, "what serves the model: vllm, sglang, dynamo or mock")
      ->required()
      ->check(CLI::IsMember(engines::engine_names()));
  add_flag(command, "engine-url", flags.engine_url,
           "where it listens; empty: at --engine-port of this machine");
  add_flag(command, "engine-port", flags.engine_port,
           "0: 8000 (vllm), 30000 (sglang) or 9091 (dynamo)");
  add_flag(command, "host", flags.host, "address to serve /v1/loras at")
      ->envname("DYN_SYSTEM_HOST");
  add_flag(command, "port", flags.port, "port to serve /v1/loras at")
      ->envname("DYN_SYSTEM_PORT")
      ->check(CLI::Range(1, 65535));
  add_flag(command, "base-model", flags.base_model,
           "name of the model that the engine serves: no adapter may have it");
  command
      .add_flag("--probe", flags.probe,
                "refuse adapters that do not change what the engine answers, also when a load does "
                "not ask for it")
      ->envname("DYNAMOD_PROBE");
  add_flag(command, "frontend-url", flags.frontend_url,
           "of Dynamo, through which --engine dynamo is asked for that; needs --base-model");
  add_flag(command, "base-dir", flags.base_dir,
           "folder of the base model: adapters are compared with its config.json");
  add_flag(
      command, "max-lora-rank", flags.rank_max,
      "the engine's own limit, so that larger adapters are refused with a reason; 0: not known");
  add_flag(command, "name", flags.name,
           "of this agent among those that share the cache, the same after a restart; empty: host "
           "name, address and port")
      ->envname("DYNAMOD_AGENT_NAME");
  add_cache_flags(command, flags.cache);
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
