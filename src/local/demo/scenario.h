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

// The gateway's fixed address. `dynamod serve` has port 8000, or 8001 beside an engine.
inline constexpr const char* kDemoHost = "127.0.0.1";
inline constexpr std::uint16_t kDemoPort = 8800;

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
  bool can_mount = true;        // whether pods can have volumes
  bool has_gateway = false;     // It stands in front of Dynamo's frontend.
  bool has_fixed_port = false;  // Its gateway also listens on kDemoPort.
  std::string directory = {};   // The demo's generated files go here.
  std::string hub_cache = {};   // holds the base model
  std::string store_url = {};
  std::string kubeconfig = {};
  std::string program_directory = {};  // It contains this program.

  [[nodiscard]] bool runs_gateway() const { return has_gateway || on_demand; }
};

struct DemoManifest {
  std::string name;
  std::string yaml;
};

[[nodiscard]] std::vector<DemoManifest> demo_manifests(const DemoSetup& setup);

// The value of the graph's annotation dynamod.dev/gateway-args that gives it the fixed address.
[[nodiscard]] std::string fixed_port_argument();

// The engine whose demo with --on-demand runs canaries on this machine. It is a real one if that
// of `setup` is, and the machine allows it.
[[nodiscard]] std::string_view canary_engine(const DemoSetup& setup);
// The demo writes that engine's name to this file in DemoSetup::directory, at each start.
inline constexpr const char* kCanaryEngineFile = "/canary-engine";

// `defaults` are the mappings that `dynamod up` has for the runtimes and for dynamod's own image.
[[nodiscard]] std::vector<node::ImageMapping> demo_images(const DemoSetup& setup,
                                                          std::vector<node::ImageMapping> defaults);

// Where a scenario with tiny weights expects them.
[[nodiscard]] std::string tiny_model_directory(const DemoSetup& setup);

// The models to ask: the base model first.
[[nodiscard]] std::vector<std::string> demo_models(const Scenario& scenario);

}  // namespace dynamod::local
