// The operator also weighs nodes and free slots. A wrong guess costs only another read.
#include "gateway/publishing/keepers.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>

#include "protocol/placement/rendezvous.h"

namespace dynamod::gateway {

namespace {

struct RoleCounts {
  std::int32_t available = 0;
  std::int32_t keeping = 0;
};

std::map<Role, RoleCounts> count_by_role(std::span<const Keeper> keepers) {
  std::map<Role, RoleCounts> roles;
  for (const Keeper& keeper : keepers) {
    RoleCounts& counts = roles[keeper.worker->pod.role];
    counts.available += keeper.is_available ? 1 : 0;
    counts.keeping += keeper.is_available && keeper.keeps ? 1 : 0;
  }
  return roles;
}

}  // namespace

bool is_kept(std::span<const Keeper> keepers, std::int32_t copies) {
  return !keepers.empty() &&
         std::ranges::all_of(count_by_role(keepers), [copies](const auto& role) {
           return role.second.keeping >= std::max(1, std::min(copies, role.second.available));
         });
}

std::vector<WorkerPtr> likely_keepers(std::span<const Keeper> keepers, std::string_view name) {
  const std::uint64_t key = placement::rendezvous_key(name);
  std::multimap<std::uint64_t, WorkerPtr, std::greater<>> ranked;
  for (const Keeper& keeper : keepers) {
    if (!keeper.is_available) continue;
    const std::uint64_t own = placement::rendezvous_key(keeper.worker->pod.uid);
    ranked.emplace(placement::rendezvous_score(key, own), keeper.worker);
  }
  std::vector<WorkerPtr> chosen;
  std::map<Role, std::int32_t> taken;
  for (const auto& [score, worker] : ranked) {
    if (taken[worker->pod.role]++ < kPublishedCopies) chosen.push_back(worker);
  }
  return chosen;
}

}  // namespace dynamod::gateway
