// The classes of base model with which an engine does not start once LoRA is enabled.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

// What holds after a row's versions, if they have an end.
enum class LaterVersions : std::uint8_t { kLackTheClass, kSupportLora };

struct ClassWithoutLora {
  std::string_view name;  // It is spelled as in `architectures` of config.json.
  Versions versions = {};
  LaterVersions later = LaterVersions::kLackTheClass;
};

// For vLLM, returns all such classes of its registry, whose source the oracle reads. SGLang
// declares none, so its list has only those that failed with "--lora-target-modules all" when the
// oracle built them.
[[nodiscard]] std::span<const ClassWithoutLora> classes_without_lora(EngineKind engine);

// Null if this version supports LoRA for the class, or does not know the class.
[[nodiscard]] const ClassWithoutLora* find_class_without_lora(EngineKind engine,
                                                              EngineVersion version,
                                                              std::string_view name);

}  // namespace dynamod::engines
