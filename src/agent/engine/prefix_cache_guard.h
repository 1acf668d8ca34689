// Wraps an engine whose prefix cache may identify adapters by name alone. When a name is loaded
// again with other weights, it resets that cache, and has a warning for the name until it succeeds.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/engine/engine_wrapper.h"
#include "base/system/clock.h"
#include "base/system/folders.h"

namespace dynamod::engine {

// A busy engine is made to preempt its requests after this time. Until then, requests with the old
// weights may be running, and would fill the cache again.
inline constexpr Duration kPreemptAfter = std::chrono::minutes(2);

class PrefixCacheGuard final : public EngineWrapper {
 public:
  // `clock` and `folders` outlive the guard. `directory` keeps the ledger for the agent's next run:
  // one file for each name, called after its SHA-256, that contains the path of the old weights.
  PrefixCacheGuard(std::unique_ptr<Engine> engine, const Clock& clock, Folders& folders,
                   std::string directory);

  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<> unload(std::string name) override;
  // Returns the engine's list, and also retries a pending reset.
  [[nodiscard]] Async<std::vector<HeldAdapter>> list() override;
  [[nodiscard]] Async<NextToken> next_token(std::string adapter) override;
  [[nodiscard]] Task<EngineHealth> health() override;
  [[nodiscard]] std::string warning(const std::string& name) const override;

 private:
  Task<> note_unload(std::string name);
  void note_load(const std::string& name, const std::string& folder);
  Task<> reset_if_due();
  void save(const std::string& key);

  std::unique_ptr<Engine> engine_;
  const Clock& clock_;
  Folders& folders_;
  std::string directory_;
  worker::PrefixCacheLedger ledger_;           // It knows each name by its SHA-256.
  std::map<std::string, std::string> loaded_;  // name to directory; "" if the engine does not say
  std::optional<bool> caches_by_name_;
  SteadyTime preempt_at_{};
  std::uint64_t changes_ = 0;  // grows when a load or an unload ends
};

}  // namespace dynamod::engine
