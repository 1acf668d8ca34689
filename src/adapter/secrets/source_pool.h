// The sources for each combination of credentials and allow-list. They keep tokens and connections,
// so they are reused, and a rotated Secret gets new ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "adapter/secrets/secret_cache.h"
#include "adapter/sources/source.h"
#include "adapter/sources/source_guard.h"
#include "base/lru_map.h"

namespace dynamod::adapter {

using Sources = std::map<lora::SourceScheme, std::shared_ptr<Source>>;

// Twice the loads that requests can cause at once.
inline constexpr std::size_t kSourceSetsMax = 256;

// One Source for each URI scheme, all with the same credentials and allow-lists.
struct SourceSet {
  static constexpr std::size_t kReadablePinsMax = 4096;  // an evicted one is checked again

  std::uint64_t id = 0;  // never reused
  Sources sources = {};
  SourceGuard guard = {};
  SecretPtr secret = {};  // null for the agent's own credentials
  // The fingerprints of pinned revisions whose source these credentials have been able to read.
  base::LruSet<std::string> readable_pins{kReadablePinsMax};
  SteadyTime last_used{};
};

struct SourcePoolOptions {
  SourceRestrictions restrictions = {};
  // Returns the sources for these terms; `secret` may be null. Without it, terms with a Secret or
  // an allow-list are refused.
  std::function<Sources(const lora::SourceTerms& terms, SecretPtr secret)> build = {};
  SecretReader* secrets = nullptr;  // outlives the pool
};

class SourcePool {
 public:
  // `clock` outlives the pool. `plain` serves terms without a Secret and without an allow-list.
  SourcePool(Clock& clock, Sources plain, SourcePoolOptions options);

  // Checks `uri` against the allow-lists, then reads the Secret and checks its prefixes; sends
  // nothing to the source. The set lives while the caller holds it. Errors: kForbidden for a
  // refusal, those of SecretCache, and kRateLimited if kSourceSetsMax sets are in use.
  [[nodiscard]] Async<std::shared_ptr<SourceSet>> acquire(std::string uri, lora::SourceTerms terms);

 private:
  // The version of the Secret, and the two lists of prefixes.
  using Key = std::tuple<std::string, std::vector<std::string>, std::vector<std::string>>;

  void drop_earlier_versions(const SourceSecret& current);
  [[nodiscard]] Result<> make_room();

  Clock& clock_;
  SourcePoolOptions options_;
  std::optional<SecretCache> secrets_;
  std::shared_ptr<SourceSet> plain_;
  std::map<Key, std::shared_ptr<SourceSet>> sets_;
  std::uint64_t last_id_ = 0;
};

}  // namespace dynamod::adapter
