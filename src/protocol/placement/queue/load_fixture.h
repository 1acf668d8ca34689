// Seeded clients, one FairQueue and a model of an engine, in steps of virtual time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "protocol/placement/queue/fair_queue.h"

namespace dynamod::placement {

// All times are in seconds.
struct LoadClients {
  double rate = 0;       // requests a second, or else
  std::size_t pool = 0;  // clients that each send a request when their last has ended
  double timeout = 1e9;
  double timeout_max = 0;  // if set, each has a random one from `timeout` to this
  double tokens = 100;     // the mean; they vary by 30 %
  unsigned adapters = 1;
  double cancel_every = 1e9;  // a quarter of their requests is cancelled
  std::string tenant = "a";
  bool closes_streams = false;  // when it has read enough, before the engine ends them
  double from = 0;              // The first request of `rate` arrives then.
};

struct Load {
  std::vector<LoadClients> clients;
  std::size_t sequences = 32;
  double step = 0.02;        // for one token of each running request
  double step_for_each = 0;  // a GPU's step grows with its batch
  std::uint32_t batch_slots = 0;
  std::pair<double, double> pause = {};
  std::pair<double, double> counted = {20, 50};
  bool has_counters = true;
  EngineSize size = EngineSize::kKnown;  // If it is unknown, the excess waits inside the engine.

  [[nodiscard]] double step_for(std::size_t batch) const {
    return step + (step_for_each * static_cast<double>(batch));
  }
};

class LoadModel {
 public:
  // Without shedding, the queue is not told how requests end, and keeps their order.
  enum class Mode : std::uint8_t { kInOrder, kShedding };

  // Of the requests that have ended in the counted time.
  struct Seen {
    std::size_t answered = 0;
    std::size_t timed_out = 0;
    std::size_t refused = 0;
  };

  LoadModel(Load load, Mode mode, std::uint64_t seed)
      : load_(std::move(load)), mode_(mode), queue_(load_.batch_slots), random_(seed) {
    for (const LoadClients& clients : load_.clients)
      groups_.push_back({.next_arrival = clients.from, .next_cancel = clients.cancel_every});
    queue_.set_engine_size(load_.size);
    while (now_ < load_.counted.second) step();
  }

  [[nodiscard]] const Seen& seen(std::size_t clients) const { return groups_.at(clients).seen; }

  // The tokens of the answers, as a part of what a full batch makes.
  [[nodiscard]] double goodput() const {
    return tokens_ * load_.step_for(load_.sequences) / static_cast<double>(load_.sequences) /
           (load_.counted.second - load_.counted.first);
  }

 private:
  struct Group {
    Seen seen = {};
    std::size_t open = 0;
    double next_arrival = 0;
    double next_cancel = 0;
  };

  struct Call {
    std::size_t group;
    FairQueue::Handle handle;
    double deadline;
    std::uint64_t tokens;
    std::uint64_t made = 0;
    bool is_running = false;
  };

  // The standard library's distributions differ between its versions.
  double between(double low, double high) {
    return low + ((high - low) * static_cast<double>(random_() % 1'000'000) / 1e6);
  }

  [[nodiscard]] SteadyTime time() const {
    return SteadyTime() + std::chrono::round<Duration>(std::chrono::duration<double>(now_ + 1000));
  }

  void step() {
    const bool is_paused = now_ >= load_.pause.first && now_ < load_.pause.second;
    now_ += load_.step_for(std::min(queue_.running(), load_.sequences));
    if (load_.has_counters) queue_.note_progress(!is_paused, time());
    std::size_t batch = 0;
    for (auto call = calls_.begin(); call != calls_.end();) {
      const bool has_place =
          call->is_running && (load_.size == EngineSize::kKnown || ++batch <= load_.sequences);
      if (has_place && !is_paused) ++call->made;
      call = end_if_due(*call) ? calls_.erase(call) : std::next(call);
    }
    for (std::size_t group = 0; group < groups_.size(); ++group) arrive(group);
    if (now_ >= next_review_) {
      next_review_ = now_ + 0.1;
      (void)queue_.review(time());
    }
    start();
  }

  bool end_if_due(const Call& call) {
    Group& group = groups_[call.group];
    const bool is_answered = call.made == call.tokens;
    const bool is_cancelled = now_ >= group.next_cancel && random_() % 4 == 0;
    if (!is_answered && !is_cancelled && now_ < call.deadline) return false;
    const bool has_ended = is_answered && !load_.clients[call.group].closes_streams;
    const Ending ending{has_ended ? Ending::Kind::kAnswered : Ending::Kind::kClientLeft,
                        is_answered ? call.made : 0};
    queue_.remove(call.handle, mode_ == Mode::kShedding ? ending : Ending(), time());
    --group.open;
    if (now_ < load_.counted.first || is_cancelled) return true;
    ++(is_answered ? group.seen.answered : group.seen.timed_out);
    if (is_answered) tokens_ += static_cast<double>(call.tokens);
    return true;
  }

  void arrive(std::size_t index) {
    const LoadClients& clients = load_.clients[index];
    Group& group = groups_[index];
    if (now_ >= group.next_cancel) group.next_cancel += clients.cancel_every;
    for (std::size_t count = group.open; count < clients.pool; ++count) send(index);
    for (; clients.rate > 0 && group.next_arrival <= now_; send(index))
      group.next_arrival += between(0, 2 / clients.rate);
  }

  void send(std::size_t index) {
    const LoadClients& clients = load_.clients[index];
    const double timeout = between(clients.timeout, std::max(clients.timeout, clients.timeout_max));
    const auto tokens = static_cast<std::uint64_t>(clients.tokens * between(0.7, 1.3));
    const std::string adapter = std::to_string(random_() % clients.adapters);
    if (queue_.overload_of({.tenant = clients.tenant, .client = index}, time())) {
      if (now_ >= load_.counted.first) ++groups_[index].seen.refused;
      return;
    }
    const FairQueue::Request request{.tenant = clients.tenant,
                                     .adapter = adapter,
                                     .tokens = 100,
                                     .is_stream = clients.closes_streams,
                                     .client = index};
    calls_.push_back({index, queue_.add(request, time()), now_ + timeout, tokens});
    ++groups_[index].open;
  }

  void start() {
    const std::size_t window = load_.size == EngineSize::kKnown ? load_.sequences : SIZE_MAX;
    while (const auto next = queue_.start_next(window, time())) {
      const auto call = std::ranges::find(calls_, *next, &Call::handle);
      call->is_running = true;
      if (load_.size == EngineSize::kUnknown) calls_.splice(calls_.end(), calls_, call);
    }
  }

  Load load_;
  Mode mode_;
  FairQueue queue_;
  std::mt19937_64 random_;
  std::vector<Group> groups_;
  std::list<Call> calls_;
  double now_ = 0;
  double next_review_ = 0;
  double tokens_ = 0;
};

}  // namespace dynamod::placement
