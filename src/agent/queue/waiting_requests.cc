#include "agent/queue/waiting_requests.h"

#include <cstdint>

namespace dynamod::agent {

void WaitingRequests::recall(std::string_view recall_id) {
  const auto found = by_id_.find(recall_id);
  if (found == by_id_.end()) return;
  found->second->is_recalled_ = true;
  found->second->wake_();
}

placement::QueueReport WaitingRequests::report(SteadyTime now) const {
  if (began_at_.empty()) return {};
  return {static_cast<std::uint32_t>(began_at_.size()), now - began_at_.front()};
}

WaitingRequest::Wait::Wait(WaitingRequest& request, std::function<void()> wake)
    : request_(request), began_at_(request.clock_.now()) {
  WaitingRequests* const all = request_.all_;
  if (all == nullptr) return;
  request_.wake_ = std::move(wake);
  entry_ = all->began_at_.insert(all->began_at_.end(), began_at_);
  if (!request_.recall_id_.empty()) all->by_id_.emplace(request_.recall_id_, &request_);
  all->on_change_();
}

WaitingRequest::Wait::~Wait() {
  request_.waited_ += request_.clock_.now() - began_at_;
  WaitingRequests* const all = request_.all_;
  if (all == nullptr) return;
  all->began_at_.erase(entry_);
  const auto found = all->by_id_.find(request_.recall_id_);
  if (found != all->by_id_.end() && found->second == &request_) all->by_id_.erase(found);
  all->on_change_();
}

}  // namespace dynamod::agent
