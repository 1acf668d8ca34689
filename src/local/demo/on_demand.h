// The adapters of `dynamod demo --on-demand`: many names for the two bundled ones. Pure.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::local {

inline constexpr int kOnDemandAdapters = 1000;

// `number` counts from 1.
[[nodiscard]] std::string on_demand_name(int number);

// Its key prefix in the demo's store.
[[nodiscard]] std::string on_demand_prefix(int number);

// The bundled adapter that has its weights.
[[nodiscard]] constexpr std::string_view on_demand_weights(int number) {
  return number % 2 == 1 ? "pirate" : "robot";
}

// A YAML stream with a DynamoModel for each.
[[nodiscard]] std::string on_demand_models(std::string_view base_model);

}  // namespace dynamod::local
