// What a token takes in an engine's KV cache, and the flags that decide the cache's size. Pure.
#pragma once

#include <cstdint>

#include "protocol/engines/slot_settings.h"

namespace dynamod::engines {

struct Options;

struct CacheShape {
  std::uint64_t layers = 0;  // those with attention
  // At least this many layers keep every token. The others may keep only a window.
  std::uint64_t full_layers = 0;
  std::uint64_t heads = 1;           // Tensor parallelism divides them.
  std::uint64_t head_values = 0;     // A head keeps this many values of a token.
  std::uint64_t context_tokens = 0;  // The longest request that the config allows; 0 if unknown.
};

// The bounds of a token's size on each GPU, if the cache has the model's type.
struct TokenBytes {
  std::uint64_t least = 0;
  std::uint64_t most = 0;

  friend bool operator==(const TokenBytes&, const TokenBytes&) = default;
};

[[nodiscard]] TokenBytes token_bytes(const CacheShape& shape, const SlotSettings& settings);

struct CacheSettings {
  std::uint64_t context_tokens = 0;  // 0 unless a flag gives a number
  // A flag sets the cache's size, so that it does not shrink to make room for more slots.
  bool is_fixed = false;
  double token_scale = 1;  // A quantized cache takes at least this share of TokenBytes.
};

[[nodiscard]] CacheSettings read_cache_settings(const Options& options);

}  // namespace dynamod::engines
