#include "gateway/attempts/held_requests.h"

#include <boost/asio/post.hpp>

#include "base/with_timeout.h"

namespace dynamod::gateway {

namespace {

Async<> wait_for(std::shared_ptr<Broadcast> woken) {
  co_await woken->wait();
  co_return Result<>();
}

}  // namespace

Task<> HeldRequests::wait(const Context& context, std::string model, Duration limit) {
  struct Entry {
    HeldRequests& all;
    std::string model;
    std::uint64_t id = 0;

    ~Entry() { all.remove(model, id); }
  };

  const auto woken = std::make_shared<Broadcast>();
  Entry entry{*this, std::move(model)};
  {
    const MutexLock lock(mutex_);
    entry.id = ++last_id_;
    by_model_[entry.model].try_emplace(entry.id, context.executor, woken);
  }
  (void)co_await with_timeout(context.clock, limit, "", wait_for(woken));
}

void HeldRequests::wake(std::string_view model) {
  const MutexLock lock(mutex_);
  const auto found = by_model_.find(model);
  if (found == by_model_.end()) return;
  post_to(found->second);
  by_model_.erase(found);
}

void HeldRequests::wake_all() {
  const MutexLock lock(mutex_);
  for (const auto& [model, waiters] : by_model_) post_to(waiters);
  by_model_.clear();
}

// A wake-up is posted to the waiter's thread, so it cannot run before the wait has begun.
void HeldRequests::post_to(const Waiters& waiters) {
  for (const auto& [id, waiter] : waiters)
    net::post(waiter.first, [woken = waiter.second] { woken->notify_all(); });
}

void HeldRequests::remove(const std::string& model, std::uint64_t id) {
  const MutexLock lock(mutex_);
  const auto found = by_model_.find(model);
  if (found == by_model_.end()) return;
  found->second.erase(id);
  if (found->second.empty()) by_model_.erase(found);
}

}  // namespace dynamod::gateway
