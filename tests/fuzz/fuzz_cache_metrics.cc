// Any bytes as an engine's /metrics: further lines never take back what earlier ones said.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "protocol/worker/prefix_cache.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::worker;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const CacheMetrics all = read_cache_metrics(text);
  const CacheMetrics first = read_cache_metrics(text.substr(0, text.find('\n')));
  DYN_ASSERT(all.is_vllm || !all.is_busy);
  DYN_ASSERT(all.is_busy || !first.is_busy);
  DYN_ASSERT(all.is_unaffected || !first.is_unaffected);
  return 0;
}
