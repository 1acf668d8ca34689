#include "controllers/graph/injection/port_takeover.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/injection/agent_role.h"
#include "controllers/graph/injection/engine_loopback.h"
#include "controllers/graph/names.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "kinds/settings/keys.h"
#include "kinds/worker/client_port.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::controllers::graph {

namespace {

using engines::Option;

// The agent has no capability to listen below this.
constexpr std::int64_t kFirstUnprivilegedPort = 1024;

engines::CommandLine line_of(const kinds::Component& component, engines::EngineKind engine) {
  return engines::read_command_line(kinds::main_container(component.pod_template), engine);
}

bool set_flag(kinds::Component& component, engines::EngineKind engine, const engines::Flag& flag) {
  const engines::CommandLine line = line_of(component, engine);
  return engines::set_flag(make_main_container(component.pod_template), line, flag);
}

void move_back(kinds::Component& component, engines::EngineKind engine, std::int64_t port) {
  erase_metadata(component.pod_template.get_object(), "annotations", kinds::kClientPortAnnotation);
  const engines::Options options = line_of(component, engine).options;
  if (const auto* written = options.find(Option::kPort);
      written == nullptr || written->word.number() == kMovedEnginePort)
    set_flag(component, engine, {"--port", std::to_string(port)});
  const engines::OptionValue* host = options.find(Option::kHost);
  if (host != nullptr && host->word.is("127.0.0.1") && !wants_loopback(component))
    set_flag(component, engine, {"--host", "0.0.0.0"});
}

// A headless vLLM has no port.
bool wants_takeover(const kinds::Component& component) {
  const engines::CommandLine line = line_of(component, engines::EngineKind::kVllm);
  return agent_role(component) == AgentRole::kLoader && !line.options.has(Option::kHeadless) &&
         kinds::is_setting_on(kinds::template_annotations(component.pod_template), kEngineLoopback);
}

// Injection gives SGLang the wildcard only outside a shell.
bool listens_everywhere(const engines::CommandLine& line) {
  const engines::OptionValue* host = line.options.find(Option::kHost);
  if (host != nullptr) return host->word.is("0.0.0.0") || host->word.is("::") || host->word.is("");
  return !engines::traits_of(line.engine).listens_on_loopback ||
         line.form == engines::CommandForm::kDirect;
}

bool agent_has_engine_address(const json::value& pod_template) {
  const json::object* agent = kinds::find_container(pod_template, kinds::kAgentContainer);
  if (agent == nullptr) return false;
  const json::array& env = array_in(*agent, "env");
  return has_env(env, "DYNAMOD_ENGINE_URL") || has_env(env, "DYNAMOD_ENGINE_PORT") ||
         engines::read_flag(*agent, {"--engine-url", "--engine-port"});
}

// Returns what keeps the engine's port from moving and what to do about it, or "" if it can move.
std::string obstacle(const json::value& pod_template, const engines::CommandLine& line) {
  const engines::Options& options = line.options;
  const bool is_own_program = line.launcher == engines::Launcher::kUnnamed && line.program;
  if (!line.is_complete() || is_own_program ||
      (line.form == engines::CommandForm::kShell && !line.shell) ||
      (options.has(Option::kPort) && !options.number(Option::kPort)))
    return "a script, a file or a variable hides its flags: write them in the container's args";
  if (!listens_everywhere(line)) return "it listens on an address of its own: write --host 0.0.0.0";
  if (const auto port = options.number(Option::kPort);
      port &&
      (port == engines::kSystemPort || port == kMovedEnginePort || port < kFirstUnprivilegedPort))
    return fmt::format("the agent cannot take over --port {}: write one such as 8000", *port);
  if (const engines::Word* plugins = line.variables.find("VLLM_PLUGINS");
      plugins != nullptr && plugins->text.contains("resolver"))
    return "a resolver in VLLM_PLUGINS loads adapters by itself: serve those as a folder instead";
  if (agent_has_engine_address(pod_template))
    return "the agent has your own --engine-url or --engine-port: remove that";
  if (options.has(Option::kCertificate) || options.has(Option::kUnixSocket) ||
      options.has(Option::kGrpcPort) || options.has(Option::kPortPerRank))
    return "it does not serve plain HTTP on one port: admit only your own proxy to it";
  // The first has a second server on the engine's host, and the others change its paths.
  for (const std::string_view flag :
       {"--disaggregation-mode", "--root-path", "--fastapi-root-path"}) {
    if (engines::read_flag(kinds::main_container(pod_template), {flag}))
      return fmt::format("it has {}: admit only your own proxy to it", flag);
  }
  return "";
}

}  // namespace

std::optional<std::int64_t> client_port(const kinds::Component& component) {
  return kinds::client_port_of(
      {.annotations = kinds::template_annotations(component.pod_template)});
}

void settle_engine_port(kinds::Component& component, engines::EngineKind engine) {
  const std::optional<std::int64_t> taken = client_port(component);
  // The user may have edited an earlier result, so it is judged as if it had not been moved.
  kinds::Component unmoved = component;
  if (taken) move_back(unmoved, engine, *taken);
  const engines::CommandLine line = line_of(unmoved, engine);
  const bool moves = wants_takeover(unmoved) && obstacle(unmoved.pod_template, line).empty();
  const std::int64_t port =
      line.options.number(Option::kPort).value_or(engines::traits_of(engine).port);
  const engines::CommandLine written = line_of(component, engine);
  const bool is_moved =
      written.options.number(Option::kPort) == kMovedEnginePort && !listens_everywhere(written);
  if (moves && taken == port && is_moved) return;
  component = std::move(unmoved);
  if (!moves || !set_flag(component, engine, {"--port", std::to_string(kMovedEnginePort)})) return;
  set_flag(component, engine, {"--host", "127.0.0.1"});
  set_annotation(component.pod_template, kinds::kClientPortAnnotation, std::to_string(port));
}

std::vector<std::string> open_port_warnings(const kinds::Component& component,
                                            const engines::CommandLine& line) {
  const bool is_unreachable =
      line.is_complete() && !line.options.has(Option::kHost) && !listens_everywhere(line);
  if (!wants_takeover(component) || client_port(component) || is_unreachable) return {};
  const std::string cause = obstacle(component.pod_template, line);
  if (cause.empty()) return {};
  return {"any caller that reaches the engine's port can load and unload adapters, because " +
          cause};
}

}  // namespace dynamod::controllers::graph
