// A graph with one kind of worker behind a gateway, and a DynamoModel for each adapter.
#include "local/serve/serve_manifests.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "kinds/model/dynamo_model_validation.h"
#include "kinds/names.h"
#include "kinds/worker/idle_state.h"
#include "kube/validation.h"
#include "protocol/engines/polled_paths.h"
#include "protocol/engines/slot_rules.h"
#include "ui/plugin/new_model.h"

namespace dynamod::serve {

namespace {

constexpr std::size_t kGraphNameMax = 30;
constexpr std::size_t kDerivedNameMax = 200;

json::object graph_annotations(const ServePlan& plan) {
  json::object annotations{{kinds::kGatewayAnnotation, "true"}};
  if (!plan.idle_after.empty()) annotations[kinds::kIdleAfterAnnotation] = plan.idle_after;
  json::array sources(plan.publish_flags.begin(), plan.publish_flags.end());
  for (const std::string& folder : plan.folders) sources.emplace_back("--adapters-from=" + folder);
  if (!plan.machine) {
    if (!plan.api_keys_file.empty())
      annotations["dynamod.dev/gateway-api-keys-secret"] = api_keys_secret(plan);
    if (!sources.empty()) annotations["dynamod.dev/gateway-args"] = encode_json(sources);
    return annotations;
  }
  json::array flags{
      "--extra-address=" + plan.machine->address, fmt::format("--port={}", kGatewayPodPort),
      fmt::format("--metrics-port={}", kGatewayMetricsPort), "--drain-delay=0s", "--await-models"};
  if (!plan.api_keys_file.empty()) flags.emplace_back("--api-keys-file=" + plan.api_keys_file);
  flags.insert(flags.end(), sources.begin(), sources.end());
  annotations["dynamod.dev/gateway-args"] = encode_json(flags);
  annotations["dynamod.dev/gateway-replicas"] = "1";
  return annotations;
}

json::array container_args(const std::vector<std::string>& words) {
  json::array args;
  for (const std::string& word : words) args.emplace_back(literal_argument(word));
  return args;
}

unsigned host_slots(const ServePlan& plan) {
  const unsigned stated = plan.engine_flags.host_slots;
  return stated == 0 ? engines::kDefaultHostSlots : stated;
}

// The mock engine is part of the agent, and a running engine needs nothing else.
json::object agent_pod_spec(const ServePlan& plan) {
  std::vector<std::string> words{"agent",
                                 fmt::format("--engine={}", engines::traits_of(plan.engine).name),
                                 "--base-model=" + plan.base_name,
                                 "--cache-dir=" + plan.machine->cache_dir,
                                 fmt::format("--max-lora-rank={}", plan.rank_limit),
                                 fmt::format("--host-slots={}", host_slots(plan))};
  if (!plan.engine_url.empty()) {
    words.push_back("--engine-url=" + plan.engine_url);
    words.emplace_back("--engine-flags=--chat-template=custom");  // Its template is not known.
  }
  if (const unsigned ceiling = plan.offer.rank_ceiling; ceiling != 0)
    words.push_back(fmt::format("--rank-ceiling={}", ceiling));
  if (!plan.base_path.empty()) words.push_back("--base-dir=" + plan.base_path);
  json::object agent{{"name", "main"}, {"image", "dynamod"}, {"args", container_args(words)}};
  if (!plan.engine_url.empty()) {
    // The default probe follows the engine, which a restart of the agent cannot bring back.
    const json::object request{{"path", "/metrics"}, {"port", "system"}};
    agent["livenessProbe"] = json::object{{"httpGet", request}, {"timeoutSeconds", 4}};
  }
  return {{"containers", json::array{agent}}};
}

// Other users of the machine could call a port. The socket is in the pod's private directory, which
// is the agent's working directory, and which the image's entrypoint opens for the engine.
constexpr std::string_view kEngineSocket = "engine.sock";

// Injection completes this container.
json::object agent_for(const ServePlan& plan) {
  json::array env;
  const auto set = [&env](std::string_view name, std::string_view value) {
    env.push_back(json::object{{"name", name}, {"value", value}});
  };
  if (plan.offer != RoomOffer()) {
    set("DYNAMOD_RANK_CEILING", std::to_string(plan.offer.rank_ceiling));
    set("DYNAMOD_VOCABULARY_ON_REQUEST", plan.offer.has_vocabulary ? "true" : "false");
  }
  if (plan.machine) set("DYNAMOD_ENGINE_SOCKET", kEngineSocket);
  return {{"name", "dynamod-agent"}, {"image", "dynamod"}, {"env", std::move(env)}};
}

json::object vllm_pod_spec(const ServePlan& plan) {
  const EngineFlags& flags = plan.engine_flags;
  std::vector<std::string> words{plan.base_path.empty() ? plan.base_name : plan.base_path};
  if (!plan.base_path.empty() && !flags.names_the_model)
    words.push_back("--served-model-name=" + plan.base_name);
  words.insert(words.end(), plan.slot_flags.begin(), plan.slot_flags.end());
  // The agent does not see a config file, so the command repeats its values.
  if (flags.rank_limit == 0 || flags.config_file == ConfigFile::kRead)
    words.push_back(fmt::format("--max-lora-rank={}", plan.rank_limit));
  if (plan.machine) words.push_back(fmt::format("--uds=/proc/self/fd/9/{}", kEngineSocket));
  if (plan.machine && !flags.may_set_access_log) words.emplace_back(engines::kUnloggedPollsFlag);
  words.insert(words.end(), flags.words.begin(), flags.words.end());
  json::object engine{{"name", "main"},
                      {"image", fmt::format("vllm/vllm-openai:v{}", plan.vllm.version)},
                      {"args", container_args(words)}};
  // Only then does vLLM report the settings that trainers check. The gateway keeps its other
  // routes closed.
  if (!plan.publish_flags.empty())
    engine["env"] = json::array{json::object{{"name", "VLLM_SERVER_DEV_MODE"}, {"value", "1"}}};
  if (!plan.machine || plan.machine->requests_gpus) {
    const json::object limits{{"nvidia.com/gpu", std::to_string(flags.gpus)}};
    engine["resources"] = json::object{{"limits", limits}};
  }
  json::object spec;
  if (plan.machine) {
    const std::string& cache = plan.machine->cache_dir;
    // The default ends a start after two hours. Here --ready-timeout or the user does.
    engine["startupProbe"] = json::object{{"failureThreshold", INT32_MAX}};
    engine["workingDir"] = plan.machine->working_dir;
    engine["volumeMounts"] =
        json::array{json::object{{"name", "dynamod-adapters"}, {"mountPath", cache}}};
    // With this type, injection leaves the owner and mode of the user's cache as they are.
    const json::object host_path{{"path", cache}, {"type", "Directory"}};
    spec["volumes"] =
        json::array{json::object{{"name", "dynamod-adapters"}, {"hostPath", host_path}}};
    spec["securityContext"] = json::object{{"runAsUser", plan.machine->user}};
  }
  spec["containers"] = json::array{std::move(engine)};
  if (plan.machine || plan.offer != RoomOffer())
    spec["containers"].get_array().push_back(agent_for(plan));
  return spec;
}

}  // namespace

std::string graph_name(const std::string& base_name) {
  std::string name = ui::object_name_for(base_name.substr(base_name.rfind('/') + 1));
  std::ranges::replace(name, '.', '-');
  if (name.empty() || is_digit(name.front())) name.insert(0, "model-");
  name.resize(std::min(name.size(), kGraphNameMax));
  while (name.ends_with('-')) name.pop_back();
  return name;
}

std::string api_keys_secret(const ServePlan& plan) {
  return graph_name(plan.base_name) + "-api-keys";
}

json::object graph_manifest(const ServePlan& plan) {
  const bool starts_vllm = plan.engine == engines::EngineKind::kVllm && plan.engine_url.empty();
  json::object pod{{"spec", starts_vllm ? vllm_pod_spec(plan) : agent_pod_spec(plan)}};
  json::object worker{{"name", "Worker"},
                      {"type", "worker"},
                      {"replicas", plan.workers},
                      {"modelRef", json::object{{"name", plan.base_name}}}};
  json::object annotations;
  if (starts_vllm) annotations["dynamod.dev/agent"] = "inject";
  if (!plan.machine) annotations[kinds::kAdapterGateAnnotation] = "true";
  // The first pods lack this, because it would shorten the time that they get for their answers.
  if (plan.is_replacement) annotations["nvidia.com/deployment-strategy"] = "Recreate";
  if (!annotations.empty()) pod["metadata"] = json::object{{"annotations", annotations}};
  if (plan.machine) worker["sharedMemorySize"] = "0";
  worker["podTemplate"] = std::move(pod);
  return {{"apiVersion", "nvidia.com/v1beta1"},
          {"kind", "DynamoGraphDeployment"},
          {"metadata", json::object{{"name", graph_name(plan.base_name)},
                                    {"annotations", graph_annotations(plan)}}},
          {"spec", json::object{{"components", json::array{std::move(worker)}}}}};
}

// The other half of the slots is for updates and for loads on demand.
ModelManifests::ModelManifests(const ServePlan& plan)
    : base_name_(plan.base_name), kept_max_(host_slots(plan) / 2) {}

bool ModelManifests::is_kept(const std::string& name) const {
  return objects_.contains(name) ? kept_.contains(name) : kept_.size() < kept_max_;
}

Result<json::object> ModelManifests::manifest(const FoundAdapter& adapter) {
  const auto known = objects_.find(adapter.name);
  std::string object = known == objects_.end() ? ui::object_name_for(adapter.name) : known->second;
  if (known == objects_.end() && (object.empty() || taken_.contains(object))) {
    object =
        ui::object_name_for(fmt::format("adapter {} {}", adapter.name.substr(0, kDerivedNameMax),
                                        to_hex(sha256(adapter.name)).substr(0, 12)));
  }
  const bool keeps = is_kept(adapter.name);
  json::object manifest = ui::model_manifest({.name = object,
                                              .model_name = adapter.name,
                                              .base = base_name_,
                                              .source = {.uri = adapter.uri},
                                              .policy = keeps ? "" : "OnDemand"});
  if (adapter.name.empty() || adapter.name == base_name_) {
    return fail(Error::Kind::kInvalid,
                "an adapter needs a name other than the base model's: write NAME= before it");
  }
  const kube::Verdict verdict = kinds::validate_model_json(manifest, nullptr);
  if (!verdict.ok()) return fail(Error::Kind::kInvalid, kube::problems_text(verdict.problems));
  objects_[adapter.name] = object;
  taken_.insert(object);
  if (keeps) kept_.insert(adapter.name);
  return manifest;
}

void ModelManifests::remember(const std::string& name, const std::string& object, bool is_kept) {
  taken_.insert(object);
  if (objects_.emplace(name, object).second && is_kept) kept_.insert(name);
}

std::string ModelManifests::release(const std::string& name) {
  kept_.erase(name);
  const auto entry = objects_.find(name);
  return entry == objects_.end() ? "" : entry->second;
}

std::map<std::string, std::string> inherited_variables(const Env& env) {
  const std::set<std::string_view> passed{"DYNAMOD_CACHE_SIZE",     "DYNAMOD_PLAIN_HTTP_REGISTRIES",
                                          "DYNAMOD_STALL_LIMIT",    "DYNAMOD_STALL_RESTART_LIMIT",
                                          "DYNAMOD_CORS_ORIGIN",    "DYNAMOD_ACCESS_LOG",
                                          "DYNAMOD_MOCK_LOAD_TIME", "DYNAMOD_MOCK_TOKEN_RATE"};
  const std::set<std::string_view> dropped{
      "PATH", "VIRTUAL_ENV", "PYTHONHOME", "PYTHONPATH", "KUBECONFIG", "PWD", "POD_NAMESPACE"};
  std::map<std::string, std::string> variables = env.all();
  std::erase_if(variables, [&](const auto& variable) {
    const std::string& name = variable.first;
    return !passed.contains(name) && (dropped.contains(name) || name.starts_with("DYNAMOD_") ||
                                      name.starts_with("DYN_") || name.starts_with("KUBERNETES_"));
  });
  return variables;
}

}  // namespace dynamod::serve
