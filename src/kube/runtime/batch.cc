// Rounds of growing size.
#include "kube/runtime/batch.h"

#include <algorithm>
#include <utility>

namespace dynamod::runtime {

Async<> Batch::run_one(Job job, std::shared_ptr<Round> round) {
  const Result<> result = co_await job();
  if (!result && !round->error) round->error = result.error();
  --round->left;
  round->ended.notify_all();
  co_return Result<>{};
}

Async<> Batch::run(std::vector<Job> jobs) {
  std::size_t begun = 0;
  for (std::size_t size = first_; begun < jobs.size(); size *= 2) {
    const std::size_t end = std::min(begun + size, jobs.size());
    const auto round = std::make_shared<Round>();
    round->left = end - begun;
    for (; begun < end; ++begun) tasks_.spawn("batch", run_one(std::move(jobs[begun]), round));
    while (round->left > 0) co_await round->ended.wait();
    if (round->error) co_return std::unexpected(*round->error);
  }
  co_return Result<>{};
}

}  // namespace dynamod::runtime
