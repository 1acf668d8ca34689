// The flags that LoRA needs, and the settings that prevent it.
#include "controllers/graph/injection/engine_flags.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/injection/parallel_settings.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::controllers::graph {

namespace {

using engines::CommandForm;
using engines::CommandLine;
using engines::EngineKind;
using engines::Flag;
using engines::Option;

bool turns_lora_off(const CommandLine& line) {
  const engines::OptionValue* enabled = line.options.find(Option::kEnableLora);
  return enabled != nullptr && enabled->word.is("false");
}

bool forbids_runtime_loading(const CommandLine& line) {
  const engines::Word* value = line.variables.find(engines::traits_of(line.engine).lora_variable);
  if (value == nullptr || !value->is_known) return false;
  const std::string text = lower(trimmed(value->text));
  return text != "1" && text != "true";
}

std::vector<Flag> absent_flags(const CommandLine& line, AdapterServer server) {
  const engines::EngineTraits& engine = engines::traits_of(line.engine);
  const bool has_agent = server != AdapterServer::kDynamoWorker;
  std::vector<Flag> absent;
  if (server == AdapterServer::kAgent && engine.listens_on_loopback &&
      !line.options.has(Option::kHost))
    absent.push_back({"--host", "0.0.0.0"});
  // With --lora-paths, SGLang derives all of its settings from those adapters.
  if (turns_lora_off(line) || line.options.has(Option::kLoraPaths)) return absent;
  // An engine without adapters is better than one that does not start.
  if (!engines::startup_conflict(line).empty()) return absent;
  // The flags beyond those of a Dynamo worker only state a default for the agent, and a default
  // does not apply where another value may be hidden.
  const bool states_defaults = has_agent && line.is_complete() && line.form == CommandForm::kDirect;
  const std::size_t count = states_defaults ? engine.lora_flags.size() : engine.dynamo_flag_count;
  for (const Flag& flag : engine.lora_flags.first(count)) {
    if (!line.options.has(*engines::option_named(flag.name, line.engine))) absent.push_back(flag);
  }
  std::ranges::copy(engines::further_lora_flags(line), std::back_inserter(absent));
  if (has_agent && may_run_several_api_servers(line) &&
      !line.options.has(Option::kApiServerCount) && !forbids_runtime_loading(line))
    absent.push_back({"--api-server-count", "1"});
  return absent;
}

// Whether one call in a shell may start both a leader and its headless followers.
bool may_start_followers(const CommandLine& line) {
  return line.options.has(Option::kDataParallelSizeLocal) || line.options.has(Option::kNodeCount);
}

// A shell's text may have run without our flags, so it gets none that could stop or expose its
// engine.
void drop_risky_flags(std::string_view text, const CommandLine& line, std::vector<Flag>& flags) {
  // A variable may hold SGLang's --config, or --lora-paths of a higher rank than ours.
  if (may_refuse_lora(line) || (line.engine != EngineKind::kVllm && !line.is_complete()))
    flags.clear();
  // Its engine may be on loopback on purpose, behind the user's own proxy.
  std::erase_if(flags, [](const Flag& flag) { return flag.name == "--host"; });
  // Followers refuse a count of API servers. With a count of 1, loading at run time is turned on.
  if (text.contains("--headless") || (may_start_followers(line) && !line.is_complete()) ||
      may_refuse_runtime_loading(line))
    std::erase_if(flags, [](const Flag& flag) { return flag.name == "--api-server-count"; });
}

std::string flags_text(const std::vector<Flag>& flags) {
  std::string text;
  for (const auto& [name, value] : flags)
    text += fmt::format("{}{}{}{}", text.empty() ? "" : " ", name, value.empty() ? "" : " ", value);
  return text;
}

bool has_several_calls(const CommandLine& line) {
  return line.form == CommandForm::kScript && line.launcher != engines::Launcher::kUnnamed;
}

std::string absent_flags_warning(const CommandLine& line, AdapterServer server) {
  const std::string flags = flags_text(absent_flags(line, server));
  if (flags.empty()) return "";
  switch (line.form) {
    case CommandForm::kShell:
      if (line.shell && line.options.has(Option::kConfig)) break;
      return fmt::format("a shell starts the engine: write {} into its shell's text{}", flags,
                         may_start_followers(line) && flags.contains("--api-server-count")
                             ? ", but no --api-server-count for pods with --headless"
                             : "");
    case CommandForm::kScript:
      if (has_several_calls(line)) {
        return fmt::format(
            "a script starts the engine in several calls: write {} into each{}", flags,
            flags.contains("--api-server-count") ? ", but no --api-server-count beside --headless"
                                                 : "");
      }
      return fmt::format("a script starts the engine: write {} into it, unless it has them", flags);
    case CommandForm::kDirect:
      break;
  }
  return fmt::format("a configuration file (--config) cannot be read: set {} in it or in args",
                     flags);
}

bool listens_on_localhost(const CommandLine& line) {
  const engines::OptionValue* host = line.options.find(Option::kHost);
  if (host == nullptr) return true;
  return std::ranges::any_of(
      std::initializer_list<const char*>{"", "0.0.0.0", "::", "::1", "127.0.0.1", "localhost"},
      [host](const char* name) { return host->word.is(name); });
}

void add_agent_warnings(const CommandLine& line, std::vector<std::string>& warnings) {
  const engines::Options& options = line.options;
  const bool is_vllm = line.engine == EngineKind::kVllm;
  if (has_several_calls(line)) {
    warnings.emplace_back(
        "of several calls of the engine only one is read, the leader's or else the last: give all "
        "the same LoRA flags, and all that serve requests the same --port");
  }
  if (has_several_calls(line) ? !options.is_complete() : !line.is_complete()) {
    warnings.push_back(fmt::format(
        "settings in a --config file, a script or an unresolved variable are not read: if they "
        "include --port, --max-lora-rank{} or a key, write those on the engine's command line as "
        "well",
        is_vllm ? ", --data-parallel-size" : ""));
  }
  if (const auto* port = options.find(Option::kPort); port != nullptr && !port->word.number()) {
    warnings.emplace_back(
        "the value of --port cannot be read, and a graph's probes and Service assume the default: "
        "write a number");
  }
  if (options.has(Option::kHeadless)) {
    warnings.emplace_back(
        "with --headless vLLM has no API server, so the agent never becomes ready: add the agent "
        "only to the pods that have one");
  }
  if (options.has(Option::kCertificate) || options.has(Option::kUnixSocket) ||
      !listens_on_localhost(line)) {
    warnings.emplace_back(
        "the agent calls the engine by plain HTTP on 127.0.0.1, which --host, --uds or "
        "--ssl-certfile may prevent: remove that flag, or set DYNAMOD_ENGINE_URL for the agent");
  }
  if (options.has(Option::kApiServerCount) && may_run_several_api_servers(line)) {
    warnings.emplace_back(
        "vLLM loads adapters at run time only with one API server: write --api-server-count 1");
  }
  if (forbids_runtime_loading(line)) {
    warnings.push_back(fmt::format("{} is off, so no adapter can be loaded: remove the variable",
                                   engines::traits_of(line.engine).lora_variable));
  }
}

}  // namespace

bool may_run_several_api_servers(const CommandLine& line) {
  // Only `vllm serve` starts more than one, by default one for each data-parallel rank.
  if (line.engine != EngineKind::kVllm || line.launcher == engines::Launcher::kModule ||
      line.options.has(Option::kHeadless))
    return false;
  if (line.options.has(Option::kApiServerCount))
    return line.options.may_exceed(Option::kApiServerCount, 1);
  const engines::OptionValue* external = line.options.find(Option::kExternalBalancer);
  if (line.options.has(Option::kDataParallelRank) ||
      (external != nullptr && external->word.is("true")))
    return false;
  return line.options.may_exceed(Option::kDataParallelSize, 1) ||
         line.options.may_exceed(Option::kDataParallelSizeLocal, 1);
}

std::string add_missing_flags(json::object& container, const CommandLine& line,
                              AdapterServer server) {
  // Any flag overrides the configuration file, and SGLang needs flags that have values.
  if (line.options.has(Option::kConfig) && line.engine != EngineKind::kVllm) return "";
  std::vector<Flag> flags = absent_flags(line, server);
  if (line.shell) drop_risky_flags(engines::shell_text(container), line, flags);
  std::vector<std::string> words;
  for (const auto& [name, value] : flags) {
    words.emplace_back(name);
    if (!value.empty()) words.emplace_back(value);
  }
  return engines::insert_flags(container, line, words) ? flags_text(flags) : "";
}

void add_missing_variables(json::object& container, const CommandLine& line, AdapterServer server) {
  if (!engines::startup_conflict(line).empty()) return;
  const std::string_view loading = engines::traits_of(line.engine).lora_variable;
  if (server != AdapterServer::kDynamoWorker && !loading.empty() &&
      !may_run_several_api_servers(line))
    default_variable(container, loading, "True");
  for (const auto& [name, value] : engines::further_lora_variables(line))
    default_variable(container, name, value);
}

std::string add_cache_report_flag(json::object& container, const CommandLine& line) {
  if (!line.is_complete() || line.options.has(Option::kCacheReport)) return "";
  const std::string flag(engines::traits_of(line.engine).cache_report_flag);
  return engines::insert_flags(container, line, {&flag, 1}) ? flag : "";
}

std::vector<std::string> flag_warnings(const CommandLine& line, AdapterServer server) {
  std::vector<std::string> warnings;
  if (std::string absent = absent_flags_warning(line, server); !absent.empty())
    warnings.push_back(std::move(absent));
  if (turns_lora_off(line))
    warnings.emplace_back("with --no-enable-lora no adapter can be loaded: remove the flag");
  std::ranges::move(parallel_warnings(line), std::back_inserter(warnings));
  if (const auto host = line.options.number(Option::kHostSlots);
      host && host < line.options.number(Option::kBatchSlots)) {
    warnings.emplace_back(
        "the engine does not start with fewer slots in host memory than in a batch: raise "
        "--max-cpu-loras (vLLM) or --max-loaded-loras (SGLang)");
  }
  if (server != AdapterServer::kDynamoWorker) add_agent_warnings(line, warnings);
  return warnings;
}

std::vector<std::string> static_adapter_warnings(const CommandLine& line) {
  const bool has_modules = line.options.has(Option::kLoraModules);
  if (!has_modules && !line.options.has(Option::kLoraPaths)) return {};
  return {
      fmt::format("the gateway does not serve the adapters of {}: create a DynamoModel for each, "
                  "and remove the flag",
                  has_modules ? "--lora-modules" : "--lora-paths")};
}

}  // namespace dynamod::controllers::graph
