// The examples of the repository, adapted to the base model and to the machine.
#include "local/demo/scenario.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "adapter/sources/hub_layout.h"
#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "local/bundle/bundle.h"
#include "local/demo/on_demand.h"
#include "local/runtimes/catalog.h"
#include "protocol/engines/polled_paths.h"

namespace dynamod::local {

namespace {

using Variables = std::map<std::string, std::string>;

constexpr std::string_view kExampleModel = "Qwen/Qwen3-0.6B";  // The examples name this model.
constexpr std::string_view kQuickStart = "examples/quickstart";

constexpr std::array kScenarios{
    Scenario{"vllm", "Dynamo's frontend and vLLM workers, with a real language model", kVllmRuntime,
             kQuickStart, kDemoModel, Weights::kReal},
    Scenario{"plain-vllm", "vLLM without Dynamo, with the agent and a real language model",
             kVllmRuntime, "examples/plain-vllm", kDemoModel, Weights::kReal},
    Scenario{
        "dynamo",
        "Dynamo's frontend and runtime with a MOCK engine: a hash of the weights picks the words",
        kDynamoRuntime, kQuickStart, kExampleModel, Weights::kTiny},
    Scenario{"mocker", "Dynamo's frontend and its MOCK engine, the mocker: tokens are random",
             kDynamoRuntime, "examples/mocker", "nvidia/Llama-3.1-8B-Instruct-FP8", Weights::kTiny,
             false},
    Scenario{"mock", "a MOCK engine: adapters are fetched and verified, but no model runs", "",
             kQuickStart, kExampleModel}};

void replace_model(json::value& value, std::string_view model) {
  if (value.is_string() && value.get_string() == kExampleModel) value = model;
  if (json::array* array = value.if_array()) {
    for (json::value& element : *array) replace_model(element, model);
  }
  if (json::object* object = value.if_object()) {
    for (auto& field : *object) replace_model(field.value(), model);
  }
}

void fit_worker(json::object& service, const DemoSetup& setup) {
  service["replicas"] = setup.workers;
  // vLLM has one batch slot by default, and only a gateway makes the operator raise that.
  if (setup.runs_gateway() || !setup.scenario->has_adapters) return;
  make_array(make_object(make_object(service, "extraPodSpec"), "mainContainer"), "args")
      .emplace_back("--max-loras=8");
}

void quiet_polls(json::object& worker) {
  json::object& pod = make_object(make_object(worker, "podTemplate"), "spec");
  make_array(make_array(pod, "containers").at(0).as_object(), "args")
      .emplace_back(engines::kUnloggedPollsFlag);
}

// Graphs list their components as `services` in v1alpha1 and as `components` in v1beta1.
void fit_to_machine(json::object& spec, const DemoSetup& setup) {
  if (json::value* services = spec.if_contains("services")) {
    for (auto& entry : services->as_object()) {
      json::object& service = entry.value().as_object();
      if (service.contains("modelRef")) fit_worker(service, setup);
      if (!setup.can_mount) service["sharedMemory"] = json::object{{"disabled", true}};
    }
  }
  if (json::value* components = spec.if_contains("components")) {
    for (json::value& entry : components->as_array()) {
      json::object& component = entry.as_object();
      if (component.contains("modelRef")) component["replicas"] = setup.workers;
      if (setup.scenario->engine == "plain-vllm") quiet_polls(component);
      if (!setup.can_mount) component["sharedMemorySize"] = "0";
    }
  }
}

json::value fitted_manifest(std::string_view yaml, const DemoSetup& setup) {
  json::value object = decode_yaml(yaml).value();
  replace_model(object, setup.scenario->base_model);
  if (json::value* spec = object.as_object().if_contains("spec"))
    fit_to_machine(spec->as_object(), setup);
  if (!setup.runs_gateway() || string_at(object, "kind") != "DynamoGraphDeployment") return object;
  json::object& annotations =
      make_object(make_object(object.as_object(), "metadata"), "annotations");
  annotations["dynamod.dev/gateway"] = "true";
  if (setup.has_fixed_port) annotations["dynamod.dev/gateway-args"] = fixed_port_argument();
  return object;
}

std::vector<DemoManifest> on_demand_manifests(const DemoSetup& setup) {
  const Scenario& chosen = *setup.scenario;
  std::string path = std::string(kQuickStart) + "/my-deployment.yaml";
  if (chosen.engine == "plain-vllm") path = "examples/on-demand/my-fleet.yaml";
  if (chosen.weights == Weights::kNone) path = "examples/mock/my-fleet.yaml";
  const json::value graph = fitted_manifest(bundled_file(path), setup);
  return {{path.substr(path.rfind('/') + 1), encode_yaml(graph)},
          {"customers.yaml", on_demand_models(chosen.base_model)}};
}

Variables store_variables(const DemoSetup& setup) {
  return {{"AWS_ENDPOINT", setup.store_url},  // Dynamo's name for the next one
          {"AWS_ENDPOINT_URL", setup.store_url}, {"AWS_ALLOW_HTTP", "true"},
          {"AWS_ACCESS_KEY_ID", "demo"},         {"AWS_SECRET_ACCESS_KEY", "demo"},
          {"AWS_REGION", "us-east-1"},           {"AWS_EC2_METADATA_DISABLED", "true"}};
}

Variables engine_variables(const DemoSetup& setup) {
  Variables variables = store_variables(setup);
  // Without volumes a pod has no service account token.
  if (!setup.can_mount) variables["KUBECONFIG"] = setup.kubeconfig;
  if (setup.scenario->weights == Weights::kNone) {
    variables["HF_ENDPOINT"] = setup.store_url;
    return variables;
  }
  variables["HF_HUB_CACHE"] = setup.hub_cache;
  variables["HF_HUB_OFFLINE"] = "1";
  variables["DYN_ENABLE_ANTHROPIC_API"] = "true";
  variables["DYN_LORA_PATH"] = "adapters";
  variables["DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS"] = "1";
  if (setup.scenario->engine == "dynamo") {
    variables["PYTHONPATH"] = setup.directory + "/engine";
    variables["DYNAMOD_TINY_MODEL"] = tiny_model_directory(setup);
  }
  return variables;
}

}  // namespace

std::span<const Scenario> scenarios() {
  return kScenarios;
}

const Scenario& scenario(std::string_view engine) {
  const auto* found = std::ranges::find(kScenarios, engine, &Scenario::engine);
  DYN_ASSERT(found != kScenarios.end());
  return *found;
}

std::vector<DemoManifest> demo_manifests(const DemoSetup& setup) {
  if (setup.on_demand) return on_demand_manifests(setup);
  std::vector<BundledFile> files = bundled_directory(setup.scenario->examples);
  if (setup.scenario->has_adapters)
    std::ranges::copy(bundled_directory("examples/demo"), std::back_inserter(files));
  std::vector<DemoManifest> manifests;
  for (const BundledFile& file : files)
    manifests.push_back(
        {std::string(file.path), encode_yaml(fitted_manifest(file.content, setup))});
  return manifests;
}

std::string fixed_port_argument() {
  return fmt::format("--extra-address={}:{}", kDemoHost, kDemoPort);
}

std::string_view canary_engine(const DemoSetup& setup) {
  return setup.scenario->weights == Weights::kReal && setup.can_mount ? "plain-vllm" : "mock";
}

std::vector<node::ImageMapping> demo_images(const DemoSetup& setup,
                                            std::vector<node::ImageMapping> defaults) {
  const Scenario& chosen = *setup.scenario;
  std::vector<node::ImageMapping> images;
  for (node::ImageMapping& image : defaults) {
    const bool is_own = image.virtualenv.empty();
    if (!is_own && (chosen.runtime.empty() || !image.virtualenv.ends_with(chosen.runtime)))
      continue;
    Variables variables = is_own ? store_variables(setup) : engine_variables(setup);
    if (is_own && chosen.weights == Weights::kNone) variables["HF_ENDPOINT"] = setup.store_url;
    if (is_own && !setup.can_mount) {
      variables["KUBECONFIG"] = setup.kubeconfig;          // The gateway reads this.
      variables["DYNAMOD_KUBECONFIG"] = setup.kubeconfig;  // Agents read this.
    }
    variables.merge(image.variables);
    image.variables = std::move(variables);
    // These scenarios run the quick start's vLLM image without vLLM.
    if (!is_own && chosen.weights == Weights::kTiny) image.pattern = "nvcr.io/nvidia/ai-dynamo/*";
    images.push_back(std::move(image));
  }
  if (chosen.runtime.empty()) {
    images.push_back({.pattern = "nvcr.io/nvidia/ai-dynamo/*",
                      .path = {setup.directory + "/mock", setup.program_directory},
                      .variables = engine_variables(setup)});
  }
  return images;
}

std::string tiny_model_directory(const DemoSetup& setup) {
  return adapter::HubLayout(setup.hub_cache, setup.scenario->base_model).snapshot("tiny");
}

std::vector<std::string> demo_models(const Scenario& scenario) {
  if (!scenario.has_adapters) return {std::string(scenario.base_model)};
  return {std::string(scenario.base_model), "my-custom-lora", "robot"};
}

}  // namespace dynamod::local
