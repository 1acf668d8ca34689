// tests/engine_rules/memory compares the sizes with vLLM's.
#include "protocol/engines/kv_cache.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string_view>

#include "protocol/engines/engine_options.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::engines {

namespace {

// The product of these two fits 64 bits.
constexpr double kTokenBytesMax = 1e9;
constexpr double kContextTokensMax = 1e9;

// vLLM also accepts "32k" and "1.5M". The binary value of each suffix is the larger one.
std::uint64_t stated_context(const OptionValue* value) {
  if (value == nullptr || !value->is_final || !value->word.is_known) return 0;
  const std::string_view text = value->word.text;
  double tokens = 0;
  const std::string_view suffix(std::from_chars(text.begin(), text.end(), tokens).ptr, text.end());
  if (suffix == "k" || suffix == "K") {
    tokens *= 1024;
  } else if (suffix == "m" || suffix == "M") {
    tokens *= 1024 * 1024;
  } else if (!suffix.empty()) {
    return 0;
  }
  return tokens >= 1 ? static_cast<std::uint64_t>(std::min(tokens, kContextTokensMax)) : 0;
}

double token_scale_of(const OptionValue* type) {
  if (type == nullptr || type->word.is("auto") || type->word.text.ends_with("16")) return 1;
  return type->word.text.starts_with("fp8") ? 0.5 : 0.125;
}

}  // namespace

TokenBytes token_bytes(const CacheShape& shape, const SlotSettings& settings) {
  const double heads = std::ceil(static_cast<double>(shape.heads) / settings.tensor_ranks);
  const double layer = heads * static_cast<double>(shape.head_values) * settings.bytes_per_weight;
  const auto of_layers = [&](std::uint64_t layers) {
    const double local = std::ceil(static_cast<double>(layers) / settings.pipeline_ranks);
    return static_cast<std::uint64_t>(std::min(layer * local, kTokenBytesMax));
  };
  return {.least = of_layers(shape.full_layers), .most = of_layers(shape.layers)};
}

CacheSettings read_cache_settings(const Options& options) {
  return {.context_tokens = stated_context(options.find(Option::kContextLength)),
          .is_fixed = options.has(Option::kCacheBytes) || options.has(Option::kCacheLength),
          .token_scale = token_scale_of(options.find(Option::kCacheType))};
}

}  // namespace dynamod::engines
