// Calls of the API side by side. They begin with a few and double, so that what fails for all of
// them (a quota, a refused template) fails a few times and not a hundred.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/broadcast.h"
#include "base/task_group.h"

namespace dynamod::runtime {

class Batch {
 public:
  using Job = std::function<Async<>()>;

  explicit Batch(Executor executor, std::size_t first = 1)
      : first_(first), tasks_(std::move(executor)) {}

  // Returns when all have ended, or after the round in which one failed, with the first error. The
  // caller is cancelled before stop().
  Async<> run(std::vector<Job> jobs);

  Task<> stop() { return tasks_.stop(); }

 private:
  struct Round {
    std::size_t left = 0;
    std::optional<Error> error = {};
    Broadcast ended = {};
  };

  static Async<> run_one(Job job, std::shared_ptr<Round> round);

  std::size_t first_;  // jobs in the first round
  TaskGroup tasks_;
};

}  // namespace dynamod::runtime
