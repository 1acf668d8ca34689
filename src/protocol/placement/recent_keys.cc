// A list for the order, and a hash table for the lookup.
#include "protocol/placement/recent_keys.h"

#include <utility>

namespace dynamod::placement {

bool RecentKeys::touch(std::uint64_t key, std::uint64_t tag) {
  const auto [position, is_new] = positions_.try_emplace(key);
  if (is_new) {
    position->second = order_.insert(order_.end(), {key, tag});
  } else {
    order_.splice(order_.end(), order_, position->second);
  }
  return is_new;
}

bool RecentKeys::erase(std::uint64_t key) {
  const auto position = positions_.find(key);
  if (position == positions_.end()) return false;
  order_.erase(position->second);
  positions_.erase(position);
  return true;
}

std::uint64_t RecentKeys::take_oldest() {
  DYN_ASSERT(!order_.empty());
  const std::uint64_t key = order_.front().key;
  erase(key);
  return key;
}

void ReportedKeys::touch(std::uint64_t key, std::uint64_t tag) {
  if (keys_.touch(key, tag)) note(key, Change::kAdded);
  shrink_to(size_max_);
}

void ReportedKeys::erase(std::uint64_t key) {
  if (keys_.erase(key)) note(key, Change::kRemoved);
}

void ReportedKeys::erase_tagged(std::uint64_t tag) {
  for (auto next = keys_.entries().begin(); next != keys_.entries().end();) {
    const RecentKeys::Entry entry = *next++;
    if (entry.tag == tag) erase(entry.key);
  }
}

void ReportedKeys::set_size_max(std::size_t size_max) {
  size_max_ = size_max;
  shrink_to(size_max_);
}

KeyChanges ReportedKeys::take_changes() {
  KeyChanges taken;
  for (const auto& [key, change] : std::exchange(changes_, {})) {
    (change == Change::kAdded ? taken.added : taken.removed).push_back(key);
  }
  return taken;
}

KeyChanges ReportedKeys::snapshot() const {
  KeyChanges all;
  for (const RecentKeys::Entry& entry : keys_.entries()) all.added.push_back(entry.key);
  return all;
}

// The changes of one key alternate, so a second one cancels the first.
void ReportedKeys::note(std::uint64_t key, Change change) {
  const auto [earlier, is_new] = changes_.try_emplace(key, change);
  if (!is_new) changes_.erase(earlier);
}

void ReportedKeys::shrink_to(std::size_t size) {
  while (keys_.size() > size) note(keys_.take_oldest(), Change::kRemoved);
}

}  // namespace dynamod::placement
