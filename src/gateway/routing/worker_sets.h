// Maps each key to the workers that have it. One lookup answers for 64 workers, which keeps a
// choice among hundreds quick.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "gateway/routing/candidate.h"

namespace dynamod::gateway {

class WorkerSets {
 public:
  static constexpr std::size_t kGroupSize = 64;

  void add(WorkerId id, std::uint64_t key);
  void remove(WorkerId id, std::uint64_t key);
  // Linear in the keys of its group, unless it has none.
  void clear(WorkerId id);

  // The number of its keys.
  [[nodiscard]] std::size_t count(WorkerId id) const {
    return id < counts_.size() ? counts_[id] : 0;
  }

  // Bit n stands for the worker `group` x kGroupSize + n.
  [[nodiscard]] std::uint64_t mask(std::size_t group, std::uint64_t key) const;

 private:
  std::vector<boost::unordered_flat_map<std::uint64_t, std::uint64_t>> groups_;
  std::vector<std::size_t> counts_;
};

}  // namespace dynamod::gateway
