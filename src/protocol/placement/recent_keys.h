// Sets of hashes in the order of their last use, as models of an engine's cache or of a disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <unordered_map>

#include <boost/unordered/unordered_flat_map.hpp>

#include "protocol/placement/work_report.h"

namespace dynamod::placement {

// Each operation takes constant time. The caller limits the size.
class RecentKeys {
 public:
  struct Entry {
    std::uint64_t key = 0;
    std::uint64_t tag = 0;  // the caller's
  };

  RecentKeys() = default;
  RecentKeys(RecentKeys&&) noexcept = default;
  RecentKeys& operator=(RecentKeys&&) noexcept = default;

  // Makes it the most recent one. Returns true if it is new.
  bool touch(std::uint64_t key, std::uint64_t tag = 0);
  // Returns false if it is absent.
  bool erase(std::uint64_t key);
  // Needs an entry.
  std::uint64_t take_oldest();

  [[nodiscard]] bool contains(std::uint64_t key) const { return positions_.contains(key); }

  [[nodiscard]] std::size_t size() const { return positions_.size(); }

  // The oldest first.
  [[nodiscard]] const std::list<Entry>& entries() const { return order_; }

 private:
  std::list<Entry> order_;
  boost::unordered_flat_map<std::uint64_t, std::list<Entry>::iterator> positions_;
};

// RecentKeys with a limit, whose changes are reported to gateways. Only the net changes are kept,
// so they are bounded even if they are never taken.
class ReportedKeys {
 public:
  explicit ReportedKeys(std::size_t size_max) : size_max_(size_max) {}

  void touch(std::uint64_t key, std::uint64_t tag = 0);
  void erase(std::uint64_t key);
  void erase_tagged(std::uint64_t tag);

  void clear() { shrink_to(0); }

  void set_size_max(std::size_t size_max);

  [[nodiscard]] bool contains(std::uint64_t key) const { return keys_.contains(key); }

  [[nodiscard]] std::size_t size_max() const { return size_max_; }

  [[nodiscard]] KeyChanges take_changes();
  // Later changes apply to it only if take_changes() was called just before.
  [[nodiscard]] KeyChanges snapshot() const;

 private:
  enum class Change : std::uint8_t { kAdded, kRemoved };

  void note(std::uint64_t key, Change change);
  void shrink_to(std::size_t size);

  std::size_t size_max_;
  RecentKeys keys_;
  std::unordered_map<std::uint64_t, Change> changes_;
};

}  // namespace dynamod::placement
