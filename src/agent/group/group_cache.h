// What a sync reads from the leader's cache and changes in a follower's. All of it is blocking.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "adapter/cache/cache.h"
#include "adapter/copies/peer_api.h"
#include "agent/engine/sglang/sglang_links.h"
#include "agent/group/sync_api.h"

namespace dynamod::agent {

// Where the agent of `cache` keeps SGLang's links. `folders` outlives the result.
[[nodiscard]] engine::SglangPaths sglang_paths_in(const adapter::Cache& cache, Folders& folders);

// The files of `like.digest`, whichever model they were read for. Error kNotFound.
[[nodiscard]] Result<adapter::FileOffer> offer_to_follower(const adapter::Cache& cache,
                                                           adapter::ContentRead like);

// Changes the holds and links, and returns the needed digests that the cache lacks. It drops no
// digest or link that is in `spared`.
[[nodiscard]] Result<std::vector<std::string>> apply_sync_plan(adapter::Cache& cache,
                                                               Folders& folders,
                                                               const SyncPlan& plan,
                                                               const std::set<std::string>& spared);

// Erases what was copied from the leader at `origin` and has left its cache, unless an engine holds
// it or a model of this cache has it.
[[nodiscard]] Result<> erase_stale_copies(adapter::Cache& cache, const std::string& origin,
                                          const std::set<std::string>& leaders);

}  // namespace dynamod::agent
