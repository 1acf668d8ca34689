// The operator also weighs nodes and free slots. A wrong guess costs only another read.
#include "gateway/publishing/keepers.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>

#include "kinds/model/reasons.h"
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

// Returns nothing for a worker that the status does not list.
std::optional<bool> has_failed(const Keeper& keeper,
                               std::span<const kinds::ModelEndpoint> endpoints) {
  for (const kinds::ModelEndpoint& one : endpoints) {
    if (one.pod_name == keeper.worker->pod.name)
      return !one.ready && kinds::find_reason(one.reason).is_failure();
  }
  return std::nullopt;
}

}  // namespace

bool is_hopeless(std::span<const Keeper> keepers, std::span<const kinds::ModelEndpoint> endpoints) {
  std::map<Role, bool> have_all_failed;
  for (const Keeper& keeper : keepers) {
    const std::optional<bool> failed = has_failed(keeper, endpoints);
    if (keeper.is_available && failed)
      have_all_failed.emplace(keeper.worker->pod.role, true).first->second &= *failed;
  }
  return std::ranges::count(std::views::values(have_all_failed), true) > 0;
}

std::vector<Keeper> without_failed(std::vector<Keeper> keepers,
                                   std::span<const kinds::ModelEndpoint> endpoints) {
  for (Keeper& keeper : keepers)
    keeper.is_available &= keeper.keeps || has_failed(keeper, endpoints) != true;
  return keepers;
}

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
