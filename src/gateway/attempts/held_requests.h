// Wakes held requests when their model, its copies or the workers change. Any thread may use it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/broadcast.h"
#include "base/context.h"
#include "base/mutex.h"

namespace dynamod::gateway {

class HeldRequests {
 public:
  // Returns after the next wake-up for `model`, or after `limit`. `context` outlives the wait.
  [[nodiscard]] Task<> wait(const Context& context, std::string model, Duration limit);

  void wake(std::string_view model);
  void wake_all();

 private:
  // A wake-up that another thread has posted may outlive the wait.
  using Waiters = std::map<std::uint64_t, std::pair<Executor, std::shared_ptr<Broadcast>>>;

  static void post_to(const Waiters& waiters);
  void remove(const std::string& model, std::uint64_t id);

  Mutex mutex_;
  std::uint64_t last_id_ DYN_GUARDED_BY(mutex_) = 0;
  std::map<std::string, Waiters, std::less<>> by_model_ DYN_GUARDED_BY(mutex_);
};

}  // namespace dynamod::gateway
