// Records what makes a request cheaper on each worker: cached prefixes, files on its disk, and
// sessions. Agents report all three, so every gateway knows the same. A gateway adds its own
// requests until they are reported. It stores only hashes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/lru_map.h"
#include "gateway/routing/worker_sets.h"
#include "protocol/placement/holdings.h"
#include "protocol/placement/prompt.h"
#include "protocol/placement/recent_keys.h"

namespace dynamod::gateway {

// This is taken off the cost of a session's last worker. It outweighs three requests in flight.
inline constexpr Duration kSessionBonus = std::chrono::milliseconds(100);
// Each fleet remembers this many sessions, and forgets the least recently used.
inline constexpr std::size_t kSessionsMax = 65'536;
// For each worker, the gateway remembers this many blocks that the agent has not yet reported.
inline constexpr std::size_t kUnreportedBlocksMax = 2048;

class AffinityIndex {
 public:
  void apply(WorkerId id, const placement::HoldingsUpdate& update);
  // The engine has dropped the version, so its files are on the disk.
  void note_eviction(WorkerId id, const placement::Version& version);
  void note_request(WorkerId id, const placement::Prompt& prompt,
                    const placement::Version& version);
  void forget(WorkerId id);

  // Fills in the affinities, which must be empty. Each presence is kOnDisk or kAbsent.
  void look_up(const placement::Prompt& prompt, const placement::Version& version,
               std::span<Candidate> workers) const;

  // Returns the total number of blocks, files and sessions.
  [[nodiscard]] std::size_t size() const;

 private:
  struct Known {
    placement::RecentKeys sent;
    std::size_t sent_since_update = 0;
    placement::RecentKeys files;
  };

  [[nodiscard]] Known& known(WorkerId id);
  void add_files(WorkerId id, std::uint64_t key);
  void keep_last_sent(WorkerId id, std::size_t count);
  void match_blocks(const placement::Prompt& prompt, const placement::PromptScope& scope,
                    std::size_t group, std::span<Candidate> workers) const;

  std::vector<Known> workers_;
  WorkerSets reported_blocks_;
  WorkerSets sent_blocks_;
  WorkerSets files_;
  LruMap<std::uint64_t, WorkerId> sessions_{kSessionsMax};
};

}  // namespace dynamod::gateway
