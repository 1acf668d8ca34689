// Concurrent work that ends with the coroutine that has started it, also when that is cancelled.
#pragma once

#include <cstddef>
#include <functional>

#include "base/task_group.h"

namespace dynamod::base {

// Runs `body`, and stops the tasks that it has spawned before it returns.
[[nodiscard]] Async<> with_tasks(std::function<Async<>(TaskGroup* tasks)> body);

// Calls `work` for the indexes below `count`, in order and at most `limit` at a time. The first
// error cancels the other calls, and is returned.
[[nodiscard]] Async<> for_each_index(std::size_t count, std::size_t limit,
                                     std::function<Async<>(std::size_t index)> work);

}  // namespace dynamod::base
