// What the engine lacks, and the container beside it.
#include "controllers/graph/render/agent_sidecar.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/gateway/dynamo_gateway.h"
#include "controllers/graph/injection/agent_access.h"
#include "controllers/graph/injection/agent_resources.h"
#include "controllers/graph/injection/cache_volume.h"
#include "controllers/graph/injection/data_mounts.h"
#include "controllers/graph/injection/dynamo_port.h"
#include "controllers/graph/injection/engine_flags.h"
#include "controllers/graph/injection/engine_keys.h"
#include "controllers/graph/injection/engine_loopback.h"
#include "controllers/graph/injection/engine_probes.h"
#include "controllers/graph/injection/port_takeover.h"
#include "controllers/graph/injection/slot_flags.h"
#include "controllers/graph/injection/worker_drain.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/weights/weights_choice.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/command_edit.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kVersionedNamesVariable = "DYNAMOD_VERSIONED_NAMES";

using engines::EngineKind;
using engines::EngineTraits;
using kinds::program_of;

// A port that an unreadable word may replace is still more likely than the default.
std::optional<std::int64_t> written_port(const engines::CommandLine& line) {
  const engines::OptionValue* port = line.options.find(engines::Option::kPort);
  const std::int64_t number = port == nullptr ? 0 : port->word.number().value_or(0);
  return number > 0 && number <= 65535 ? std::optional(number) : std::nullopt;
}

// A number from a ConfigMap is not known here, but the agent can read it from there as well.
void share_numbers(json::object& agent, const json::object& main,
                   const engines::CommandLine& line) {
  for (const auto& [option, name] :
       {std::pair(engines::Option::kPort, "DYNAMOD_ENGINE_PORT"),
        std::pair(engines::Option::kMaxLoraRank, "DYNAMOD_MAX_LORA_RANK")}) {
    const engines::OptionValue* value = line.options.find(option);
    if (value == nullptr || !value->is_final ||
        !value->word.comes_from(engines::Origin::Kind::kVariable))
      continue;
    // Not from envFrom: the agent would not start if the variable were missing there.
    const std::string& variable = value->word.origin.name;
    if (has_env(array_in(main, "env"), variable) && is_shareable_variable(main, variable))
      share_variable(agent, name, main, variable);
  }
}

// Such an engine does not answer on 127.0.0.1. vLLM's socket for "::" is dual-stack; SGLang's is
// not.
void call_ipv6_engine(json::object& agent, const engines::CommandLine& line) {
  const engines::OptionValue* host = line.options.find(engines::Option::kHost);
  if (host == nullptr ||
      !(host->word.is("::1") || (host->word.is("::") && line.engine != EngineKind::kVllm)))
    return;
  const std::string port =
      has_env(array_in(agent, "env"), "DYNAMOD_ENGINE_PORT")
          ? "$(DYNAMOD_ENGINE_PORT)"
          : std::to_string(written_port(line).value_or(engines::traits_of(line.engine).port));
  default_variable(agent, "DYNAMOD_ENGINE_URL", "http://[::1]:" + port);
}

// The annotation that the component has its agent from, with its value.
std::string agent_annotation(const kinds::Component& component) {
  if (serves_gateway(agent_role(component)))
    return fmt::format("{}: \"true\"", kinds::kGatewayAnnotation);
  if (has_managed_weights(component)) return std::string(weights::kAnnotation);
  return fmt::format("{}: inject", kAgent);
}

// Such an engine gets no LoRA flags, which cost memory and which some models refuse.
bool has_agent_only_for_weights(const kinds::Component& component) {
  const kube::ObjectMeta pod{.annotations = kinds::template_annotations(component.pod_template)};
  return has_managed_weights(component) && !takes_adapters(component) &&
         pod.annotation(kAgent) != "inject";
}

// The engine's name follows.
std::string_view agent_task(const kinds::Component& component) {
  if (has_agent_only_for_weights(component)) return "fetches the weights for";
  return has_managed_weights(component) ? "fetches the weights and loads adapters into"
                                        : "loads adapters into";
}

// The agent that the user wrote, as a container or as a native sidecar; else a new container.
json::object& make_agent_container(json::object& pod_spec) {
  for (const std::string_view list : {"containers", "initContainers"}) {
    const json::array& containers = array_in(pod_spec, list);
    const auto found = std::ranges::find_if(containers, [](const json::value& container) {
      return is_agent_container(fields_of(container));
    });
    if (found == containers.end()) continue;
    const auto index = static_cast<std::size_t>(found - containers.begin());
    json::object& agent = make_array(pod_spec, list)[index].get_object();
    // Otherwise the engine would wait forever for the agent to finish.
    if (list == "initContainers") agent.emplace("restartPolicy", "Always");
    return agent;
  }
  return make_array(pod_spec, "containers")
      .emplace_back(json::object{{"name", kAgentContainer}})
      .get_object();
}

// Where the engine sees the adapters; the agent must have them at the same path.
std::string cache_path(const json::object& main) {
  const json::object* mount = named(array_in(main, "volumeMounts"), kCacheVolume);
  return std::string(mount == nullptr ? kCachePath : text_in(*mount, "mountPath"));
}

// False when it was there.
bool mount_cache(json::object& container, std::string_view path) {
  json::array& mounts = make_array(container, "volumeMounts");
  if (named(mounts, kCacheVolume) != nullptr) return false;
  mounts.push_back(json::object{{"name", kCacheVolume}, {"mountPath", path}});
  return true;
}

json::array agent_args(const kinds::Component& component, const json::object& main,
                       const engines::CommandLine& line, AgentRole role) {
  const bool is_dynamo = is_beside_dynamo(role);
  const EngineTraits& engine = engines::traits_of(is_dynamo ? EngineKind::kDynamo : line.engine);
  json::array args{"agent", fmt::format("--engine={}", engine.name)};
  if (const auto port = is_dynamo ? moved_system_port(main) : written_port(line))
    args.emplace_back(fmt::format("--engine-port={}", *port));
  if (component.model_ref)
    args.emplace_back(fmt::format("--base-model={}", component.model_ref->name));
  if (const auto rank = line.options.number(engines::Option::kMaxLoraRank))
    args.emplace_back(fmt::format("--max-lora-rank={}", *rank));
  args.emplace_back(fmt::format("--cache-dir={}", cache_path(main)));
  return args;
}

// Probes the agent itself, which runs while the engine starts or is gone, and says so at /health.
json::object agent_probe(std::string_view path, std::int64_t period_s = 10) {
  return {{"httpGet", json::object{{"path", path}, {"port", "system"}, {"scheme", "HTTP"}}},
          {"periodSeconds", period_s},
          {"timeoutSeconds", 4},
          {"failureThreshold", 3}};
}

// What Pod Security "restricted" asks of every container. The settings that a pod may make for all
// containers or for each one are taken from the engine's.
json::object agent_security_context(const json::object& main) {
  json::object context{{"allowPrivilegeEscalation", false},
                       {"capabilities", json::object{{"drop", json::array{"ALL"}}}}};
  for (const char* field : {"runAsNonRoot", "runAsUser", "runAsGroup", "seccompProfile"}) {
    if (const json::value* value = value_in(object_in(main, "securityContext"), field))
      context[field] = *value;
  }
  return context;
}

void declare_system_port(json::object& agent) {
  const std::int64_t port = engines::kSystemPort;  // integer_in() does not read unsigned numbers
  agent.emplace("ports", json::array{json::object{
                             {"containerPort", port}, {"name", "system"}, {"protocol", "TCP"}}});
}

AdapterServer adapter_server(const kinds::Component& component) {
  return wants_loopback(component) ? AdapterServer::kSoleAgent : AdapterServer::kAgent;
}

// Returns the flags that the plain engine in `main` has got, as text.
std::string add_engine_flags(kinds::Component& component, const EngineTraits& engine) {
  json::object& main = make_main_container(component.pod_template);
  const auto line = [&] { return engines::read_command_line(main, engine.kind); };
  std::vector<std::string> flags;
  if (has_agent_only_for_weights(component)) {
    // The kubelet's probes and the clients call the pod's address.
    if (!engine.listens_on_loopback || !line().is_complete() ||
        line().options.has(engines::Option::kHost))
      return "";
    return engines::set_flag(main, line(), {"--host", "0.0.0.0"}) ? "--host 0.0.0.0" : "";
  }
  if (client_port(component)) {
    flags.push_back(fmt::format("--host 127.0.0.1 --port {}", kMovedEnginePort));
  } else if (wants_loopback(component)) {
    // Clients may rely on the open port that released versions left to a single pod's shell.
    if (line().form == engines::CommandForm::kDirect || component.multinode)
      flags.push_back(listen_on_loopback(main, line()));
    scrape_through_agent(component.pod_template, written_port(line()).value_or(engine.port));
  }
  if (serves_gateway(agent_role(component))) flags.push_back(add_cache_report_flag(main, line()));
  flags.push_back(add_missing_flags(main, line(), adapter_server(component)));
  if (serves_gateway(agent_role(component)) ||
      line().options.is_on(engines::Option::kOverlapLoading))
    flags.push_back(add_slot_flags(main, line()));
  std::erase(flags, "");
  return fmt::format("{}", fmt::join(flags, " "));
}

Result<EngineKind> plain_engine_of(const kinds::ComponentDeploymentSpec& component) {
  const EngineTraits* engine =
      program_of(kinds::main_container(component.pod_template), component.backend_framework);
  if (engine != nullptr && !engine->is_standalone)
    return fail(
        Error::Kind::kInvalid,
        fmt::format("component {}: it runs Dynamo's own worker, which takes adapters without "
                    "an agent: set its annotation {} to \"false\"",
                    component.name, kAgent));
  if (engine == nullptr)
    return fail(Error::Kind::kInvalid,
                fmt::format("component {}: the annotation {} needs vLLM or SGLang, and "
                            "neither its command nor its image names one: set backendFramework to "
                            "vllm or sglang, or remove the annotation",
                            component.name, agent_annotation(component)));
  return engine->kind;
}

}  // namespace

json::object* find_agent(json::object& pod_spec) {
  json::object* found = nullptr;
  for_each_container(pod_spec, [&found](json::object& container) {
    if (found == nullptr && is_agent_container(container)) found = &container;
  });
  return found;
}

bool share_cache(json::value& pod_template) {
  json::array& volumes = make_array(make_template_spec(pod_template), "volumes");
  if (named(volumes, kCacheVolume) == nullptr)
    volumes.push_back(json::object{{"name", kCacheVolume}, {"emptyDir", json::object{}}});
  return mount_cache(make_main_container(pod_template), kCachePath);
}

bool has_agent(const kinds::Component& component) {
  return agent_role(component) != AgentRole::kNone;
}

std::optional<std::int64_t> engine_port(const kinds::ComponentDeploymentSpec& component) {
  const AgentRole role = agent_role(component);
  if (role == AgentRole::kNone || is_beside_dynamo(role)) return std::nullopt;
  if (serves_gateway(role)) return engines::kSystemPort;
  if (const auto port = client_port(component)) return port;
  const json::object& main = kinds::main_container(component.pod_template);
  const EngineTraits* engine = program_of(main, component.backend_framework);
  const bool is_driven = engine != nullptr && engine->is_standalone;
  const EngineKind kind = is_driven ? engine->kind : EngineKind::kVllm;
  return written_port(engines::read_command_line(main, kind))
      .value_or(engines::traits_of(kind).port);
}

std::vector<Addition> complete_engine(kinds::Component& component, std::string_view framework) {
  const EngineTraits* engine = program_of(kinds::main_container(component.pod_template), framework);
  if (engine == nullptr || !engine->is_standalone) return {};
  const bool is_new = share_cache(component.pod_template);
  const std::string flags = add_engine_flags(component, *engine);
  json::object& main = make_main_container(component.pod_template);
  json::array volumes = array_in(kinds::template_spec(component.pod_template), "volumes");
  const engines::CommandLine line = engines::read_command_line(main, engine->kind);
  const bool has_adapters = !has_agent_only_for_weights(component);
  if (has_adapters) add_missing_variables(main, line, adapter_server(component));
  prepare_keys(main, volumes, engine->kind);
  make_template_spec(component.pod_template)["volumes"] = std::move(volumes);
  if (!is_new) return {};
  std::string message =
      fmt::format("{} has the annotation {}: the container {} {} {}", component.name,
                  agent_annotation(component), kAgentContainer, agent_task(component), engine->name);
  if (const auto port = client_port(component))
    message += fmt::format(" and serves its clients on port {}", *port);
  if (!flags.empty()) message += ", and the engine gets " + flags;
  if (line.has_one_batch_slot() && !line.options.has(engines::Option::kBatchSlots))
    message += "; it runs one adapter per batch, so set --max-loras if it is to serve several";
  return {{"AgentInjected", std::move(message)}};
}

std::vector<Addition> complete_dynamo_worker(kinds::Component& component) {
  const bool is_new = share_cache(component.pod_template);
  json::object& main = make_main_container(component.pod_template);
  const engines::CommandLine line = engines::read_command_line(main, EngineKind::kVllm);
  const std::string flags =
      line.launcher == engines::Launcher::kDynamo && serves_gateway(agent_role(component))
          ? add_slot_flags(main, line)
          : "";
  if (!is_new) return {};
  return {
      {"AgentInjected",
       fmt::format("{} has the annotation {}: the container {} {} Dynamo's "
                   "worker, whose system port is {}{}{}",
                   component.name, agent_annotation(component), kAgentContainer,
                   agent_task(component),
                   moved_system_port(main), flags.empty() ? "" : ", and the engine gets ", flags)}};
}

void complete_engine_probes(json::object& engine, const kinds::ComponentDeploymentSpec& component) {
  const AgentRole role = agent_role(component);
  if (role != AgentRole::kLoader && role != AgentRole::kCarrier) return;
  const Result<EngineKind> kind = plain_engine_of(component);
  if (!kind) return;  // add_agent() reports it
  const engines::CommandLine line =
      engines::read_command_line(kinds::main_container(component.pod_template), *kind);
  set_engine_probes(engine, component, line,
                    written_port(line).value_or(engines::traits_of(*kind).port));
}

void move_engine_behind_agent(kinds::ComponentDeploymentSpec& component) {
  if (!has_agent(component) || has_agent_only_for_weights(component)) return;
  if (const Result<EngineKind> kind = plain_engine_of(component)) settle_engine_port(component, *kind);
}

void move_engine_to_ipv6(kinds::ComponentDeploymentSpec& component) {
  const AgentRole role = agent_role(component);
  if ((role != AgentRole::kLoader && role != AgentRole::kCarrier) || wants_loopback(component))
    return;
  const Result<EngineKind> kind = plain_engine_of(component);
  if (!kind) return;  // add_agent() reports it
  json::object& main = make_main_container(component.pod_template);
  listen_on_ipv6(main, engines::read_command_line(main, *kind));
}

void prepare_for_gateway(json::object& pod_spec, json::object& engine, AgentRole role) {
  if (role == AgentRole::kBesideDynamo) move_system_port(engine);
  if (role == AgentRole::kMain) {
    declare_system_port(engine);
    default_variable(engine, kVersionedNamesVariable, "true");
  }
  wait_for_agent_drain(pod_spec, engine);
}

std::vector<std::string> engine_warnings(const kinds::Component& component,
                                         std::string_view framework) {
  const json::object& main = kinds::main_container(component.pod_template);
  const EngineTraits* engine = program_of(main, framework);
  if (engine == nullptr || !engine->is_standalone) return {};
  engines::CommandLine line = engines::read_command_line(main, engine->kind);
  if (component.multinode) {
    // A follower's agent needs no API server.
    if (line.options.values.erase(engines::Option::kHeadless) != 0 &&
        line.form != engines::CommandForm::kScript)
      line.options.values[engines::Option::kApiServerCount] = {.word = {.text = "0"}};
    line.options.values.erase(engines::Option::kNodeRank);
  }
  if (const json::object* agent = kinds::find_container(component.pod_template, kAgentContainer);
      agent != nullptr && has_env(array_in(*agent, "env"), "DYNAMOD_ENGINE_SOCKET"))
    line.options.values.erase(engines::Option::kUnixSocket);
  std::vector<std::string> warnings;
  if (!has_agent_only_for_weights(component)) {
    warnings = flag_warnings(line, adapter_server(component));
    std::ranges::move(open_port_warnings(component, line), std::back_inserter(warnings));
  }
  std::ranges::move(key_warnings(main, line), std::back_inserter(warnings));
  if (serves_gateway(agent_role(component))) {
    std::ranges::move(static_adapter_warnings(line), std::back_inserter(warnings));
    std::ranges::move(slot_warnings(line), std::back_inserter(warnings));
  }
  if (wants_loopback(component))
    std::ranges::move(loopback_warnings(line), std::back_inserter(warnings));
  std::ranges::move(cache_volume_warnings(kinds::template_spec(component.pod_template)),
                    std::back_inserter(warnings));
  return warnings;
}

Result<> add_agent(json::object& pod_spec, const kinds::ComponentDeploymentSpec& component,
                   const std::string& image) {
  const AgentRole role = agent_role(component);
  if (role == AgentRole::kMain) return {};
  const json::object& main = kinds::main_container(component.pod_template);
  EngineKind assumed = EngineKind::kVllm;
  if (!is_beside_dynamo(role)) {
    TRY(assumed, plain_engine_of(component));
  }
  const engines::CommandLine line = engines::read_command_line(main, assumed);
  json::object& agent = make_agent_container(pod_spec);
  agent.emplace("image", image);
  if (std::ranges::count(texts_in(agent, "command"), "agent") == 0)
    agent.emplace("args", agent_args(component, main, line, role));
  declare_system_port(agent);
  agent.emplace("livenessProbe", agent_probe("/metrics"));
  // Dynamo's frontend sends requests to a sick worker until its pod is unready.
  agent.emplace("readinessProbe",
                agent_probe("/health", is_beside_dynamo(role) ? 2 : 10));
  agent.emplace("terminationMessagePolicy", "FallbackToLogsOnError");
  agent.emplace("securityContext", agent_security_context(main));
  const std::optional<std::int64_t> taken_port = client_port(component);
  const AgentRole load = taken_port ? AgentRole::kCarrier : role;
  if (json::object resources = agent_resources(pod_spec, main, load); !resources.empty())
    agent.emplace("resources", std::move(resources));
  mount_cache(agent, cache_path(main));
  share_variable_sources(agent, main);
  if (!is_beside_dynamo(role)) {
    share_keys(agent, main, line);
    share_numbers(agent, main, line);
    call_ipv6_engine(agent, line);
  }
  if (has_managed_weights(component)) {
    share_hub_access(agent, main, line);
    limit_weights(pod_spec, agent);
  } else {
    share_base_model(agent, main, line);
  }
  if (is_beside_dynamo(role)) share_adapter_sources(agent, main, line);
  share_data_mounts(agent, component.pod_template, role);
  share_proxy(agent, main, line);
  share_slots(agent, line, role);
  if (role == AgentRole::kCarrier || has_versioned_names(component))
    default_variable(agent, kVersionedNamesVariable, "true");
  if (taken_port) {
    // These are variables, because the user may have written the agent's arguments.
    default_variable(agent, "DYNAMOD_CLIENT_PORT", std::to_string(*taken_port));
    default_variable(agent, "DYNAMOD_ENGINE_PORT",
                     std::to_string(written_port(line).value_or(kMovedEnginePort)));
  }
  if (serves_gateway(role)) wait_for_agent_drain(pod_spec, agent);
  limit_cache(pod_spec, agent);
  share_host_cache(pod_spec, json::object(agent));
  return {};
}

}  // namespace dynamod::controllers::graph
