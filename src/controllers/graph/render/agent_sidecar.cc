// Which engine it is, what it lacks, and the container beside it.
#include "controllers/graph/render/agent_sidecar.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "controllers/graph/render/env.h"
#include "controllers/graph/render/pod_parts.h"
#include "kinds/graph/pod_template.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kCacheVolume = "dynamod-adapters";
constexpr std::string_view kCachePath = "/dynamod/adapters";

using engines::EngineKind;
using engines::EngineTraits;

// By the program: "vllm serve", "python3 -m sglang.launch_server", "python3 -m dynamo.vllm"; else
// by the image's name, whose own program runs; else what the user says. Null for anything else.
const EngineTraits* program_of(const json::object& main, std::string_view framework) {
  for (const std::string& word : words_of(main)) {
    if (word.starts_with("--")) break;
    const std::string program = word.substr(word.rfind('/') + 1);
    const EngineTraits* engine = engines::find_engine(program.substr(0, program.find('.')));
    if (engine != nullptr && engine->kind != EngineKind::kMock) return engine;
  }
  const std::string_view image = text_in(main, "image");
  const std::string_view repository = image.substr(image.rfind('/') + 1);
  for (const EngineTraits& engine : engines::all_engines())
    if (engine.is_standalone && repository.contains(engine.name)) return &engine;
  const EngineTraits* named = engines::find_engine(framework);
  return named != nullptr && named->is_standalone ? named : nullptr;
}

// "--port 8001" and "--port=8001"; "" when it is absent or no number.
std::string number_after(const std::vector<std::string>& words, std::string_view flag) {
  std::string value;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == flag && i + 1 < words.size()) value = words[i + 1];
    if (words[i].starts_with(flag) && words[i].substr(flag.size()).starts_with('='))
      value = words[i].substr(flag.size() + 1);
  }
  return std::ranges::all_of(value, is_digit) ? value : "";
}

bool speaks_of(const std::vector<std::string>& words, std::string_view flag) {
  return std::ranges::any_of(
      words, [&](const std::string& word) { return word.substr(0, word.find('=')) == flag; });
}

std::vector<engines::Flag> missing_flags(const json::object& main, const EngineTraits& engine) {
  const std::vector<std::string> words = words_of(main);
  std::vector<engines::Flag> missing;
  // By itself it listens where neither probes nor clients come.
  if (engine.listens_on_loopback && !speaks_of(words, "--host"))
    missing.push_back({"--host", "0.0.0.0"});
  // Refused; or SGLang learns all of it from the adapters that it starts with.
  if (speaks_of(words, "--no-enable-lora") || speaks_of(words, "--lora-paths")) return missing;
  for (const engines::Flag& flag : engine.lora_flags)
    if (!speaks_of(words, flag.name)) missing.push_back(flag);
  return missing;
}

// Further arguments would be the shell's.
bool runs_shell(const json::object& main) {
  const std::vector<std::string> command = texts_in(main, "command");
  return !command.empty() && command.front().ends_with("sh");
}

// "" when it has them.
std::string add_flags(json::object& main, const EngineTraits& engine) {
  std::string text;
  const std::vector<engines::Flag> missing = missing_flags(main, engine);
  for (const engines::Flag& flag : missing) {
    text += fmt::format(" {}{}{}", flag.name, flag.value.empty() ? "" : " ", flag.value);
    if (runs_shell(main)) continue;
    json::array& args = make_array(main, "args");
    args.emplace_back(flag.name);
    if (!flag.value.empty()) args.emplace_back(flag.value);
  }
  if (text.empty()) return "";
  return runs_shell(main) ? "; write" + text + " into its shell's text, if it is not in a script"
                          : ", and the engine gets" + text;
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
                       const EngineTraits& engine) {
  const std::vector<std::string> words = words_of(main);
  json::array args{"agent", fmt::format("--engine={}", engine.name)};
  if (const std::string port = number_after(words, "--port"); !port.empty())
    args.emplace_back(fmt::format("--engine-port={}", port));
  if (component.model_ref)
    args.emplace_back(fmt::format("--base-model={}", component.model_ref->name));
  if (const std::string rank = number_after(words, "--max-lora-rank"); !rank.empty())
    args.emplace_back(fmt::format("--max-lora-rank={}", rank));
  args.emplace_back(fmt::format("--cache-dir={}", cache_path(main)));
  return args;
}

// Of the agent itself: it goes on while the engine starts or is gone, and says so at /health.
json::object agent_probe(std::string_view path) {
  return {{"httpGet", json::object{{"path", path}, {"port", "system"}, {"scheme", "HTTP"}}},
          {"periodSeconds", 10},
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

// A ResourceQuota refuses a pod unless every container states the resources that it counts.
json::object agent_resources(const json::object& main) {
  struct Amounts {
    const char* resource;
    const char* request;
    const char* limit;
  };

  const json::object& limits = object_at(main, "resources.limits");
  const json::object& requests = object_at(main, "resources.requests");
  json::object resources;
  for (const Amounts& amounts : {Amounts{"cpu", "10m", "2"}, Amounts{"memory", "64Mi", "512Mi"}}) {
    if (limits.contains(amounts.resource) || requests.contains(amounts.resource))
      make_object(resources, "requests")[amounts.resource] = amounts.request;
    if (limits.contains(amounts.resource))
      make_object(resources, "limits")[amounts.resource] = amounts.limit;
  }
  return resources;
}

}  // namespace

bool runs_plain_engine(const json::object& container) {
  const EngineTraits* engine = program_of(container, "");
  return engine != nullptr && engine->is_standalone;
}

bool runs_dynamo(const json::object& container) {
  return program_of(container, "") == &engines::traits_of(EngineKind::kDynamo);
}

bool has_agent(const kinds::Component& component) {
  const kube::Labels annotations = kinds::template_annotations(component.pod_template);
  const auto choice = annotations.find(kAgent);
  return kinds::is_worker_type(component.type) && choice != annotations.end() &&
         choice->second == "inject";
}

std::optional<std::int64_t> engine_port(const kinds::ComponentDeploymentSpec& component) {
  if (!has_agent(component)) return std::nullopt;
  const json::object& main = kinds::main_container(component.pod_template);
  const std::string port = number_after(words_of(main), "--port");
  std::int64_t number = 0;
  std::from_chars(port.data(), port.data() + port.size(), number);
  if (number > 0 && number <= 65535) return number;
  const EngineTraits* engine = program_of(main, component.backend_framework);
  const bool is_driven = engine != nullptr && engine->is_standalone;
  return (is_driven ? *engine : engines::traits_of(EngineKind::kVllm)).port;
}

std::vector<Addition> complete_engine(kinds::Component& component, std::string_view framework) {
  const EngineTraits* engine = program_of(kinds::main_container(component.pod_template), framework);
  if (engine == nullptr || !engine->is_standalone) return {};
  json::array& volumes = make_array(make_template_spec(component.pod_template), "volumes");
  if (named(volumes, kCacheVolume) == nullptr)
    volumes.push_back(json::object{{"name", kCacheVolume}, {"emptyDir", json::object{}}});
  json::object& main = make_main_container(component.pod_template);
  const bool is_new = mount_cache(main, kCachePath);
  const std::string_view variable = engine->lora_variable;
  if (!variable.empty() && !has_env(array_in(main, "env"), variable))
    make_array(main, "env").push_back(json::object{{"name", variable}, {"value", "True"}});
  const std::string flags = add_flags(main, *engine);
  if (!is_new) return {};
  return {
      {"AgentInjected",
       fmt::format("{} has the annotation {}: inject: the container {} loads adapters into {}{}",
                   component.name, kAgent, kAgentContainer, engine->name, flags)}};
}

Result<> add_agent(json::object& pod_spec, const kinds::ComponentDeploymentSpec& component,
                   const std::string& image) {
  const json::object& main = kinds::main_container(component.pod_template);
  const EngineTraits* engine = program_of(main, component.backend_framework);
  if (engine != nullptr && !engine->is_standalone)
    return fail(
        Error::Kind::kInvalid,
        fmt::format("component {}: it runs Dynamo's own worker, which takes adapters without "
                    "an agent: set its annotation {} to \"false\"",
                    component.name, kAgent));
  if (engine == nullptr)
    return fail(Error::Kind::kInvalid,
                fmt::format("component {}: the annotation {}: inject needs vLLM or SGLang, and "
                            "neither its command nor its image names one: set backendFramework to "
                            "vllm or sglang, or remove the annotation",
                            component.name, kAgent));
  json::array& containers = make_array(pod_spec, "containers");
  auto place = std::ranges::find_if(containers, [](const json::value& container) {
    return text_in(fields_of(container), "name") == kAgentContainer;
  });
  if (place == containers.end())
    place = containers.insert(containers.end(), json::object{{"name", kAgentContainer}});
  json::object& agent = place->get_object();
  agent.emplace("image", image);
  agent.emplace("args", agent_args(component, main, *engine));
  agent.emplace("ports", json::array{json::object{{"containerPort", engines::kSystemPort},
                                                  {"name", "system"},
                                                  {"protocol", "TCP"}}});
  agent.emplace("livenessProbe", agent_probe("/metrics"));
  agent.emplace("readinessProbe", agent_probe("/health"));
  agent.emplace("terminationMessagePolicy", "FallbackToLogsOnError");
  agent.emplace("securityContext", agent_security_context(main));
  if (json::object resources = agent_resources(main); !resources.empty())
    agent.emplace("resources", std::move(resources));
  mount_cache(agent, cache_path(main));
  return {};
}

}  // namespace dynamod::controllers::graph
