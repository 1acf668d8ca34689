// Takes the operator's messages for an agent's cache, and decides when that cache is swept.
//
// Stored names may be stale, so only deleted models' copies go unless an operator has sent its
// whole log to this process, has called lately, and all that it said is on the disk. A sweep runs
// after a change and when a copy is due, so a cache at rest is not read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapter/cache/retention.h"
#include "adapter/store.h"
#include "agent/demand/revocations.h"
#include "base/async_mutex.h"
#include "base/lru_map.h"
#include "base/system/offload.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

// The operator names a first load within seconds, so few wait for that at once.
inline constexpr std::size_t kUnnamedLoadsMax = 1000;

class CacheKeeper {
 public:
  // Both must outlive the keeper.
  CacheKeeper(adapter::Store& store, Offload& offload);

  // What cannot be stored now is tried again by sweep(), which reports the error.
  [[nodiscard]] Task<placement::RetentionAnswer> take(placement::RetentionUpdate update,
                                                      SteadyTime now);
  // Call after something was read for the model with this UID, which may be "".
  [[nodiscard]] Task<> note_read(std::string uid, bool may_be_new);

  // Call when a load has got files that pass the checks. They count as serving until the operator
  // names the model, which it can do only once it has heard of a first load.
  [[nodiscard]] Task<> note_load(std::string uid, std::string digest, placement::SourceProbe probe);

  // Returns the loads that an earlier agent of this cache may not have reported, because it ended
  // before the operator's next list.
  [[nodiscard]] Task<std::vector<placement::Version>> unnamed_loads();

  void note_release() { is_due_ |= awaits_release_; }

  // Asks the remote sources of the named versions that evictions have wanted to remove; see
  // adapter/cache/eviction_board.h. If that raises finished_checks(), there may be room now.
  [[nodiscard]] Task<> check_sources();

  [[nodiscard]] std::uint64_t finished_checks() const { return finished_checks_; }

  // Call every few seconds. It returns at once unless there is work.
  [[nodiscard]] Async<> sweep(SteadyTime now);

 private:
  Async<> store(placement::RetentionUpdate update);
  Task<> store_owners();
  Async<> sweep_if_due(SteadyTime now);
  Async<> check_source(std::string digest, std::vector<std::string> uids);
  Async<adapter::SourceAnswer> ask_for_model(std::string digest, std::string uid);
  Async<bool> source_has(placement::SourceProbe probe, std::string digest,
                         adapter::ModelRecord record);
  Async<> discard_downloads();

  adapter::Store& store_;
  adapter::Cache& cache_;
  Offload& offload_;
  adapter::Sweeper sweeper_;
  AsyncMutex working_;
  AsyncMutex checking_;
  std::uint64_t finished_checks_ = 0;
  SteadyTime now_ = {};                                   // of the last call that has told the time
  std::map<std::string, placement::NamedDigests> names_;  // The key is the model's UID.
  base::LruMap<std::string, placement::SourceProbe> load_sources_{
      kUnnamedLoadsMax};  // by UID and digest
  Revocations deleted_;
  std::vector<std::string> downloading_;  // These deleted models may still have a download.
  std::set<std::string> unstored_;        // the UIDs whose names or deletion are not on the disk
  WallTime sent_at_ = {};                 // of the last message
  std::string fleet_;                     // of the last message
  std::set<std::string> logged_;          // The present operator's log has named these UIDs.
  std::set<std::string> unowned_;         // These were read without names, since the last message.
  bool has_first_ = false;
  bool knows_fleet_ = false;  // It has had the whole log.
  std::optional<SteadyTime> current_at_;
  bool is_due_ = true;  // The last process may have left work.
  bool was_current_ = false;
  bool awaits_release_ = false;
  std::optional<SteadyTime> due_at_;
  SteadyTime rests_until_ = SteadyTime::min();
};

}  // namespace dynamod::agent
