#include "http/pool/read_gatherer.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <span>
#include <vector>

#include <sys/epoll.h>

namespace dynamod::http {

namespace {

// A little longer than a multiplexed connection gathers, so that it writes after each poll at once.
constexpr Duration kPollInterval = std::chrono::microseconds(1050);
// Polling pays from about two reads a poll, and ends below one.
constexpr Duration kCountedPeriod = std::chrono::milliseconds(100);
constexpr std::size_t kBusyReadsMin = 200;
constexpr std::size_t kCalmReadsMax = 100;
constexpr std::size_t kReadsPerPollMax = 512;

}  // namespace

bool ReadGatherer::note_read() {
  count(1);
  return is_busy_;
}

bool ReadGatherer::add(int descriptor, Socket& socket) {
  if (!epoll_.valid()) epoll_ = UniqueFd(::epoll_create1(EPOLL_CLOEXEC));
  epoll_event event{.events = EPOLLIN, .data = {.ptr = &socket}};
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, descriptor, &event) != 0) return false;
  if (sockets_.empty()) timer_.arm(kPollInterval, [this] { poll(); });
  sockets_.insert(&socket);
  return true;
}

void ReadGatherer::remove(int descriptor, Socket& socket) {
  ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, descriptor, nullptr);
  sockets_.erase(&socket);
}

void ReadGatherer::count(std::size_t reads) {
  if (const SteadyTime now = clock_.now(); now - period_start_ >= kCountedPeriod) {
    if (reads_ < kCalmReadsMax || now - period_start_ >= 2 * kCountedPeriod) is_busy_ = false;
    period_start_ = now;
    reads_ = 0;
  }
  reads_ += reads;
  if (reads_ >= kBusyReadsMin) is_busy_ = true;
}

void ReadGatherer::poll() {
  std::array<epoll_event, kReadsPerPollMax> events;
  const auto ready = static_cast<std::size_t>(
      std::max(::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), 0), 0));
  for (const epoll_event& event : std::span(events).first(ready)) {
    auto* const socket = static_cast<Socket*>(event.data.ptr);
    if (sockets_.contains(socket)) socket->on_readable();
  }
  count(ready);
  if (!is_busy_) {
    for (Socket* socket : std::vector(sockets_.begin(), sockets_.end())) socket->on_calm();
  }
  if (sockets_.empty()) return;
  timer_.arm(ready == events.size() ? Duration(1) : kPollInterval, [this] { poll(); });
}

}  // namespace dynamod::http
