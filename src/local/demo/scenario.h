// What `dynamod demo` runs for each engine: manifests, image mappings and questions. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "local/node/image_map.h"

namespace dynamod::local {

inline constexpr std::string_view kDemoModel = "HuggingFaceTB/SmolLM2-135M-Instruct";

// What produces the answers.
enum class Weights : std::uint8_t {
  kReal,  // kDemoModel, from the hub
  kTiny,  // a generated model with random weights, for its tokenizer
  kNone,
};

struct Scenario {
  std::string_view engine;    // the value of --engine
  std::string_view label;     // tells the user what is real and what is not
  std::string_view runtime;   // "" if it needs none
  std::string_view examples;  // bundled directory of its manifests
  std::string_view base_model;
  Weights weights = Weights::kNone;
  bool has_adapters = true;
};

[[nodiscard]] std::span<const Scenario> scenarios();
// `engine` must be that of a scenario.
[[nodiscard]] const Scenario& scenario(std::string_view engine);

struct DemoSetup {
  const Scenario* scenario = nullptr;
  bool on_demand = false;  // a gateway, and the adapters of on_demand.h
  int workers = 2;
  bool can_mount = true;       // whether pods can have volumes
  bool has_gateway = false;    // It stands in front of Dynamo's frontend.
  std::string directory = {};  // The demo's generated files go here.
  std::string hub_cache = {};  // holds the base model
  std::string store_url = {};
  std::string kubeconfig = {};
  std::string program_directory = {};  // It contains this program.
};

struct DemoManifest {
  std::string name;
  std::string yaml;
};

[[nodiscard]] std::vector<DemoManifest> demo_manifests(const DemoSetup& setup);

// `defaults` are the mappings that `dynamod up` has for the runtimes and for dynamod's own image.
[[nodiscard]] std::vector<node::ImageMapping> demo_images(const DemoSetup& setup,
                                                          std::vector<node::ImageMapping> defaults);

// Where a scenario with tiny weights expects them.
[[nodiscard]] std::string tiny_model_directory(const DemoSetup& setup);

// The models to ask: the base model first.
[[nodiscard]] std::vector<std::string> demo_models(const Scenario& scenario);

}  // namespace dynamod::local
