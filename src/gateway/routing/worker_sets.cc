// A key that no worker of a group has is erased from that group.
#include "gateway/routing/worker_sets.h"

namespace dynamod::gateway {

namespace {

std::uint64_t bit_of(WorkerId id) {
  return std::uint64_t{1} << (id % WorkerSets::kGroupSize);
}

}  // namespace

void WorkerSets::add(WorkerId id, std::uint64_t key) {
  if (id >= counts_.size()) {
    counts_.resize(id + 1);
    groups_.resize((id / kGroupSize) + 1);
  }
  std::uint64_t& workers = groups_[id / kGroupSize][key];
  if ((workers & bit_of(id)) == 0) ++counts_[id];
  workers |= bit_of(id);
}

void WorkerSets::remove(WorkerId id, std::uint64_t key) {
  if (count(id) == 0) return;
  auto& group = groups_[id / kGroupSize];
  const auto entry = group.find(key);
  if (entry == group.end() || (entry->second & bit_of(id)) == 0) return;
  --counts_[id];
  entry->second &= ~bit_of(id);
  if (entry->second == 0) group.erase(entry);
}

void WorkerSets::clear(WorkerId id) {
  if (count(id) == 0) return;
  counts_[id] = 0;
  auto& group = groups_[id / kGroupSize];
  for (auto next = group.begin(); next != group.end();) {
    const auto entry = next++;
    entry->second &= ~bit_of(id);
    if (entry->second == 0) group.erase(entry);
  }
}

std::uint64_t WorkerSets::mask(std::size_t group, std::uint64_t key) const {
  if (group >= groups_.size()) return 0;
  const auto entry = groups_[group].find(key);
  return entry == groups_[group].end() ? 0 : entry->second;
}

}  // namespace dynamod::gateway
