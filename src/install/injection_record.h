// Which settings of an agent's container came from `dynamod inject`, so that the next run can
// update those and leave the user's alone. Pure.
//
// The record is an annotation of the workload, because one of its pods would restart them. It has
// hashes of the settings: one that the user has edited since no longer counts as injected.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"

namespace dynamod::install {

inline constexpr std::string_view kInjectedAnnotation = "dynamod.dev/injected";
inline constexpr std::string_view kOperatorAccountVariable = "DYNAMOD_OPERATOR_ACCOUNT";
inline constexpr std::string_view kGatewayAccountVariable = "DYNAMOD_GATEWAY_ACCOUNT";

// A setting is a field of a container, or an element of its args, env, envFrom or volumeMounts.
using SettingHashes = std::set<std::string>;

struct InjectionRecord {
  std::string model = {};  // The engine loaded this model; "" if that was not known.
  SettingHashes added = {};
  SettingHashes added_to_followers = {};
};

// Empty if the workload has none. Error kInvalid if it is damaged, or from a newer version.
[[nodiscard]] Result<std::optional<InjectionRecord>> read_record(const json::object& workload);
void write_record(json::object& workload, const InjectionRecord& record);

// The image and the accounts have the same hash whatever their value: flags replace them.
[[nodiscard]] SettingHashes setting_hashes(const json::object& agent);

// Infers what was added by a version that left no record: the settings that follow from the
// engine's or from flags. Empty for an agent whose arguments the user wrote.
[[nodiscard]] SettingHashes infer_added(const json::object& agent, const json::object& engine);

[[nodiscard]] json::object without_settings(const json::object& agent, const SettingHashes& added);

// The `earlier` arguments, with the `added` ones replaced by the `generated` ones. A flag that the
// user has written takes precedence.
[[nodiscard]] json::array merge_arguments(const json::array& earlier, const SettingHashes& added,
                                          const json::array& generated);

// Puts the settings that `earlier` has too in its order, because any change restarts the pods.
void restore_order(json::object& agent, const json::object& earlier);

// The names of the settings that differ, without their values.
[[nodiscard]] std::vector<std::string> changed_settings(const json::object& earlier,
                                                        const json::object& agent);

}  // namespace dynamod::install
