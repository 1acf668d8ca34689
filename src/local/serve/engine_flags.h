// What `dynamod serve` needs to know about the flags that the user passes to vLLM. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "protocol/engines/engine_options.h"
#include "protocol/engines/kv_cache.h"
#include "protocol/engines/lora_ranks.h"
#include "protocol/engines/slot_settings.h"

namespace dynamod::serve {

inline constexpr unsigned kRankMax = engines::kRankLimits.back();

// A file that --config names may set any flag.
enum class ConfigFile : std::uint8_t { kNone, kUnread, kRead };

struct EngineFlags {
  std::vector<std::string> words = {};
  // Each is 0 if the words do not give it.
  unsigned rank_limit = 0;
  unsigned host_slots = 0;
  unsigned batch_size = 0;  // how many requests run at a time
  std::int64_t gpus = 1;    // One worker needs this many.
  bool names_the_model = false;
  bool chooses_the_download = false;  // another revision or directory than the hub's default
  bool may_set_access_log = false;    // with a flag, or in a config file
  ConfigFile config_file = ConfigFile::kNone;
  engines::SlotSettings slots = {};
  engines::CacheSettings cache = {};
  engines::Options options = {};  // They include those of a config file that was read.
};

// Error kInvalid for a flag that `serve` must set itself; it says what to use instead.
[[nodiscard]] Result<EngineFlags> read_engine_flags(std::vector<std::string> words);

// Takes the rank limit, the slots and the cache's settings from `options`, which are those of the
// words and of their config file together.
void add_config_file(EngineFlags& flags, const engines::Options& options);

// The smallest limit that vLLM accepts and that holds `rank`; at least its default of 16.
[[nodiscard]] unsigned rank_limit_for(unsigned rank);

// The kubelet would expand $(NAME) in a container's arguments.
[[nodiscard]] std::string literal_argument(std::string word);

}  // namespace dynamod::serve
