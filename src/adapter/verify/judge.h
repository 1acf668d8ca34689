// Whether an engine can serve an adapter, decided from its config and the names, shapes and values
// of its tensors. Pure: inspect.h reads the files.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/safetensors.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/slot_settings.h"
#include "protocol/lora/adapter_summary.h"
#include "protocol/lora/endpoint_reason.h"

namespace dynamod::adapter {

// The engine whose rules apply.
enum class Loader : std::uint8_t { kVllm, kSglang };

// Dynamo and the mock have vLLM's rules.
[[nodiscard]] Loader loader_of(engines::EngineKind engine);

struct EngineLimits {
  enum class Setup : std::uint8_t {
    kDefault,  // the engine has its default flags
    kUnknown,  // what depends on flags is a note, and the engine decides
  };

  unsigned rank_max = 0;  // 0: not known
  Loader loader = Loader::kVllm;
  Setup setup = Setup::kDefault;
  std::optional<engines::EngineVersion> version = {};  // empty: the engine's assumed one
  engines::SlotSettings slots = {};
  bool has_chosen_targets = false;  // `dynamod serve` chose slots.targets, not the user
  // `dynamod serve` raises rank_max to this if an adapter needs it. With 0, the limit is fixed.
  unsigned rank_ceiling = 0;
  bool adds_vocabulary = false;  // It likewise sets slots.has_vocabulary_flag.
  bool knows_vocabulary = false;  // No flag that `slots` lacks can enable those modules.

  [[nodiscard]] engines::EngineKind kind() const;
  [[nodiscard]] std::string_view name() const;

  [[nodiscard]] engines::EngineVersion version_or_assumed() const {
    return version.value_or(engines::traits_of(kind()).versions.assumed);
  }
};

struct Expected {
  EngineLimits engine = {};
  std::optional<BaseModel> base = {};
  std::string base_name = {};  // what the user calls the base model; it counts only without `base`
};

struct Problem {
  lora::EndpointReason reason = lora::EndpointReason::kInvalidAdapter;
  std::string message;  // the value, the limit, and what to do

  friend bool operator==(const Problem&, const Problem&) = default;
};

struct AdapterReport {
  AdapterConfig config;
  unsigned rank = 0;                           // the largest of any module
  std::map<std::string, std::size_t> modules;  // "q_proj" to the number of layers that have it
  std::map<std::string, std::size_t> skipped;  // those of them that the engine does not apply
  std::set<std::string> dtypes;
  std::uint64_t weight_bytes = 0;
  // What a batch slot of `slot_rank` takes on each GPU. Without the base model's sizes that rank is
  // 0, and this is a lower bound from the adapter's own modules.
  std::uint64_t slot_bytes = 0;
  unsigned slot_rank = 0;
  std::uint64_t host_slot_bytes = 0;  // in all processes of the engine
  std::set<std::string> targets;      // its modules, as --lora-target-modules names them
  bool has_effect = false;         // the engine applies some weight that is not zero
  std::vector<Problem> problems;   // none: an engine can serve it
  std::vector<std::string> notes;  // worth knowing, no reason to refuse
  // Those of the notes that say why it will not answer as it was trained.
  std::vector<lora::AnswerWarning> warnings;
  std::optional<ChatTemplate> chat_template;  // It is read only if the base model's is known.
  // The engine must get this rank limit before the load, which its rank_ceiling allows; or 0.
  unsigned awaited_rank = 0;
  bool awaits_vocabulary = false;  // The same holds for EngineLimits::adds_vocabulary.

  [[nodiscard]] lora::AdapterSummary summary() const;
};

// Why the engine can serve no adapter at all on this base model; empty if it can, or if that is
// not known.
[[nodiscard]] std::optional<std::string> base_model_refusal(const BaseModel& base,
                                                            const EngineLimits& engine);

[[nodiscard]] AdapterReport judge_adapter(AdapterConfig config, const std::vector<Tensor>& tensors,
                                          const Expected& expected);

}  // namespace dynamod::adapter
