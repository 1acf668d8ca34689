// What each version of an engine does with the modules of an adapter, where that is anything but
// applying them under their own name. tests/engine_rules/adapters compares it with their loaders.
//
// Injection does not add vLLM's --enable-lora-embedding-modules, because vLLM then refuses
// prompt_logprobs. No loader between vLLM 0.14 and 0.31 is tested, so where those two differ, the
// versions between them get a note instead of a refusal.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

enum class Handling : std::uint8_t {
  kSkipped,     // the adapter is served without the module
  kRefused,     // the load fails
  kEndsServer,  // the load succeeds, and the first request ends the server
  kPromptOnly,  // applied while it reads the prompt, and not while it generates
  kNoSlot,      // kEndsServer, or kSkipped with Behavior::kSkipsUnknownWeights
};

// The encoders of a multimodal model include their projectors.
enum class ModelPart : std::uint8_t { kLanguageModel, kEncoders };

// Lists are separated by spaces.
struct ModuleRule {
  EngineKind engine = EngineKind::kVllm;
  std::string_view types = {};  // model_type of the model or its decoder; "" for every model
  std::string_view names = {};  // whole parts of a module's path; "^" starts a path
  Handling handling = Handling::kRefused;
  Versions versions = {};
  std::string_view advice = {};
  ModelPart part = ModelPart::kLanguageModel;
  std::string_view unless_with = {};  // no rule if the adapter has all of these beside the module
  Evidence evidence = Evidence::kExecuted;

  [[nodiscard]] bool covers(std::string_view path) const;
  // False if it was seen in the oldest supported version, and the version that ends it is not
  // known.
  [[nodiscard]] bool is_certain(EngineVersion version) const;
};

// The engine reads `from` in a tensor's name as `to`.
struct ModuleRename {
  EngineKind engine = EngineKind::kVllm;
  std::string_view types = {};
  std::string_view from = {};
  std::string_view to = {};
};

struct ModelTypes {
  std::string_view outer = {};
  std::string_view decoder = {};
};

[[nodiscard]] std::span<const ModuleRule> all_module_rules();
// Returns the rules in the order in which they apply. Empty types select the rules that hold for
// every model.
[[nodiscard]] std::vector<const ModuleRule*> module_rules(EngineKind engine, EngineVersion version,
                                                          const ModelTypes& types);
[[nodiscard]] std::vector<ModuleRename> module_renames(EngineKind engine, const ModelTypes& types);

// Whether it takes names without their leading "model." for this type of text model.
[[nodiscard]] bool adds_model_prefix(EngineKind engine, EngineVersion version,
                                     std::string_view type);

// The only modules for which the engine can have slots. Empty for an engine without such a list.
[[nodiscard]] std::vector<std::string_view> fixed_targets(EngineKind engine, EngineVersion version);
// The name in that list for an entry of a config's target_modules: "qkv_proj" for "k_proj".
[[nodiscard]] std::string_view target_of_entry(std::string_view entry);
// Returns the name in that list for the module of a tensor, for which the engine knows a few more
// names.
[[nodiscard]] std::string_view target_of_module(std::string_view path);

enum class AdapterForm : std::uint8_t {
  kClassificationHead,
  kBias,               // lora_B has a bias, which is loaded and ignored.
  kOtherExpertLayout,  // fused where the model expects a pair for each expert, or the reverse
  kSharedExperts,      // one factor for all experts of a layer
};

struct FormSupport {
  EngineKind engine = EngineKind::kVllm;
  AdapterForm form = AdapterForm::kClassificationHead;
  Versions versions = {};
  std::string_view flag = {};  // "" if it needs none
};

// Null if no version of the engine takes the form.
[[nodiscard]] const FormSupport* form_support(EngineKind engine, AdapterForm form);

// The words of a list.
[[nodiscard]] std::vector<std::string_view> names_in(std::string_view list);

}  // namespace dynamod::engines
