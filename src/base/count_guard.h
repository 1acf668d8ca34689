// Counts the operations that are in progress, also when one is cancelled.
#pragma once

#include <cstddef>

namespace dynamod::base {

// Adds one to `count` for as long as it exists. `count` outlives it.
class CountGuard {
 public:
  explicit CountGuard(std::size_t& count) : count_(count) { ++count_; }

  CountGuard(const CountGuard&) = delete;
  CountGuard& operator=(const CountGuard&) = delete;

  ~CountGuard() { --count_; }

 private:
  std::size_t& count_;
};

}  // namespace dynamod::base
