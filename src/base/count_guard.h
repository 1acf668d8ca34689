// Counts the operations that are in progress, also when one is cancelled.
#pragma once

namespace dynamod::base {

// Adds one to `count` for as long as it exists. `count` outlives it.
template <class Count>
class CountGuard {
 public:
  explicit CountGuard(Count& count) : count_(count) { ++count_; }

  CountGuard(const CountGuard&) = delete;
  CountGuard& operator=(const CountGuard&) = delete;

  ~CountGuard() { --count_; }

 private:
  Count& count_;
};

}  // namespace dynamod::base
