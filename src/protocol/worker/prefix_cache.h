// Before 0.31, vLLM identifies the cached KV blocks of an adapter by its name alone, and an unload
// does not drop them. New weights under an old name then reuse blocks that the old ones computed.
// This file has what the agent and the operator need to deal with that. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/system/clock.h"

namespace dynamod::worker {

// What an engine's or a worker's /metrics says about its prefix cache.
struct CacheMetrics {
  bool is_vllm = false;
  bool is_unaffected = false;  // another engine, vLLM 0.31 or later, or prefix caching is off
  bool is_busy = false;        // requests are running, so vLLM refuses to reset the cache

  void add_line(std::string_view line);

  friend bool operator==(const CacheMetrics&, const CacheMetrics&) = default;
};

[[nodiscard]] CacheMetrics read_cache_metrics(std::string_view text);

struct CacheReset {
  enum class Kind : std::uint8_t {
    kDone,
    kNotNeeded,    // the engine is not affected
    kPending,      // it is busy or did not answer; try again
    kUnsupported,  // it has no route for it
  };

  Kind kind = Kind::kDone;
  std::string warning = {};  // It is shown for the adapters that may get stale blocks.
  Duration pause = {};       // the least time between its start and that of the next attempt
};

// The warning for a cache that was not reset.
[[nodiscard]] std::string stale_cache_warning(std::string_view next_step);
// That of a Dynamo worker without the route. It holds until the worker restarts.
[[nodiscard]] std::string unsupported_worker_warning();

// Which names of one engine process may have cached blocks of other weights than they have now.
class PrefixCacheLedger {
 public:
  // The blocks of names that were unloaded before so many others have probably been evicted.
  static constexpr std::size_t kUnloadedMax = 1024;
  static constexpr Duration kRetryAfter = std::chrono::seconds(4);

  // `weights` identifies the content, and is "" if that is unknown. Returns the name that was
  // forgotten to stay within the limit.
  std::optional<std::string> unloaded(const std::string& name, const std::string& weights);
  // The name becomes stale if it was unloaded with other or unknown weights.
  void loaded(const std::string& name, const std::string& weights);

  [[nodiscard]] bool wants_reset(SteadyTime now) const;
  // Returns the mark for finish_reset(). The reset does not cover names that are unloaded later.
  [[nodiscard]] std::uint64_t begin_reset(SteadyTime now);
  // Returns the names that were forgotten, or whose warning changed.
  std::vector<std::string> finish_reset(std::uint64_t mark, const CacheReset& reset);

  // "" unless the name is stale and the last reset has failed.
  [[nodiscard]] std::string warning(const std::string& name) const;
  // Nothing if the cache has no blocks of an unloaded version; "" if their weights are unknown.
  [[nodiscard]] std::optional<std::string> cached_weights(const std::string& name) const;

  [[nodiscard]] bool has_stale() const { return !stale_.empty(); }

  [[nodiscard]] bool empty() const { return stale_.empty() && unloaded_.empty(); }

 private:
  struct Unloaded {
    std::string weights;
    std::uint64_t mark = 0;
  };

  std::map<std::string, Unloaded> unloaded_;
  std::map<std::string, std::uint64_t> stale_;  // loaded names, with the mark of their unload
  std::uint64_t last_mark_ = 0;
  CacheReset last_reset_;
  SteadyTime begun_at_{};  // the last reset
  SteadyTime retry_at_{};
};

}  // namespace dynamod::worker
