// Declares every annotation, label and pod condition with the prefix dynamod.dev/. Values are read
// by this table, and the warnings and docs/reference/annotations.md come from it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

inline constexpr std::string_view kKeyPrefix = "dynamod.dev/";

struct SettingKey {
  enum class Place : std::uint8_t {
    kModel,
    kGraph,
    kGateway,  // It stands on a graph that has a gateway.
    kGraphOrWorker,
    kWorker,
    kSecret,
    kState,  // dynamod writes it.
  };
  // Text and JSON have a grammar of their own, which the code that uses them checks.
  enum class Type : std::uint8_t { kText, kJson, kSwitch, kInject, kCount, kDuration };

  std::string_view name;  // This omits the prefix.
  Place place;
  std::string_view meaning;  // This is Markdown.
  Type type = Type::kText;
  std::string_view fallback = {};
  std::int32_t maximum = 0;

  [[nodiscard]] bool accepts(std::string_view value) const;
  // Completes the sentence "It must be ...".
  [[nodiscard]] std::string type_text() const;
};

[[nodiscard]] std::span<const SettingKey> all_setting_keys();
// Takes the whole key, and returns null if it is not declared.
[[nodiscard]] const SettingKey* find_setting_key(std::string_view key);

// These take a declared key. A switch that is absent or invalid has its default.
[[nodiscard]] bool is_setting_on(const kube::Labels& annotations, std::string_view key);
// Fails with kInvalid if the annotation is there and has a value of another type.
[[nodiscard]] Result<> check_setting(const kube::Labels& annotations, std::string_view key);
// Returns nothing if the annotation is absent or invalid.
[[nodiscard]] std::optional<std::int32_t> setting_count(const kube::Labels& annotations,
                                                        std::string_view key);

}  // namespace dynamod::kinds
