// Prints what a token takes in the KV cache of a model, and its context.
#include <cstddef>
#include <cstdio>
#include <optional>
#include <span>

#include <fmt/format.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/slot_use.h"
#include "base/document/json.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/slot_settings.h"

int main(int argc, char** argv) {
  using namespace dynamod;
  const std::span arguments(argv, static_cast<std::size_t>(argc));
  const auto base = adapter::parse_base_config(argc == 3 ? arguments[1] : "");
  const auto slots = engines::parse_slot_settings(arguments.back(), engines::EngineKind::kVllm);
  const auto cost = base && slots ? adapter::slot_cost_of(*base, {.slots = *slots}) : std::nullopt;
  if (!cost) {
    fmt::print(stderr, "usage: {} CONFIG_TEXT ENGINE_FLAGS\n", arguments[0]);
    return 2;
  }
  fmt::print("{}\n", base::encode_json(base::json::object{{"least", cost->token_bytes.least},
                                                          {"most", cost->token_bytes.most},
                                                          {"context", cost->context_tokens}}));
  return 0;
}
