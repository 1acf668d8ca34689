// Patience in front of a queue that serves in the order of arrival.
#include "gateway/tenants/patience.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <list>
#include <random>

#include <gtest/gtest.h>

namespace dynamod::gateway {
namespace {

using namespace std::chrono_literals;

struct Load {
  std::size_t slots = 4;
  Duration service = 1s;  // the mean
  double spread = 0;      // sigma of its lognormal distribution
  double offered = 10;    // times the capacity
  Duration patience = 4s;
  bool is_patience_random = false;  // from none to twice that
  bool reports_queue = true;
  bool streams = false;
  double slowdown = 0;  // of the service, for each request that runs
};

struct Tally {
  double answered = 0;  // of the capacity
  std::size_t refused = 0;
};

class Queueing {
 public:
  Tally run(const Load& load, Duration time) {
    constexpr Duration kTick = 10ms;
    const double per_tick = static_cast<double>(load.slots) * (1.0 * kTick / load.service);
    Tally tally;
    for (const SteadyTime end = now_ + time; now_ < end; now_ += kTick) {
      std::erase_if(calls_, [&](const Call& call) { return ends(call, load, tally); });
      const int arrivals =
          load.offered > 0 ? std::poisson_distribution(load.offered * per_tick)(random_) : 0;
      for (int count = 0; count < arrivals; ++count) arrive(load, tally);
      std::size_t running = 0;
      for (auto call = calls_.begin(); call != calls_.end() && running++ < load.slots; ++call) {
        if (call->started_at) continue;
        call->started_at = now_;
        call->service = std::chrono::round<Duration>(
            call->service * (1 + (load.slowdown * static_cast<double>(running))));
        if (load.streams)
          patience_.note_first_byte(call->request, queued(*call, load), now_ + kTick);
      }
    }
    tally.answered /= per_tick * (1.0 * time / kTick);
    return tally;
  }

 private:
  struct Call {
    Patience::Request request;
    Duration service;
    SteadyTime leaves_at;
    std::optional<SteadyTime> started_at = std::nullopt;
  };

  [[nodiscard]] Duration queued(const Call& call, const Load& load) const {
    return load.reports_queue ? call.started_at.value_or(now_) - call.request.arrived_at
                              : Duration();
  }

  void arrive(const Load& load, Tally& tally) {
    const std::optional<Patience::Request> request = patience_.admit(now_);
    if (!request) {
      ++tally.refused;
      return;
    }
    const double size =
        std::exp(load.spread * (std::normal_distribution()(random_) - (load.spread / 2)));
    const double stay =
        load.is_patience_random ? std::uniform_real_distribution(0.0, 2.0)(random_) : 1;
    calls_.push_back({*request, std::chrono::round<Duration>(size * load.service),
                      now_ + std::chrono::round<Duration>(stay * load.patience)});
  }

  bool ends(Call call, const Load& load, Tally& tally) {
    const bool is_answered = call.started_at && now_ >= *call.started_at + call.service;
    if (!is_answered && now_ < call.leaves_at) return false;
    if (is_answered) ++tally.answered;
    if (is_answered && !load.streams)
      patience_.note_first_byte(call.request, queued(call, load), now_);
    patience_.end(call.request, is_answered ? Patience::End::kAnswered : Patience::End::kAbandoned,
                  queued(call, load), now_);
    return true;
  }

  Patience patience_;
  std::list<Call> calls_;
  SteadyTime now_ = {};
  std::mt19937 random_{7};  // NOLINT(bugprone-random-generator-seed): the test is repeatable
};

TEST(Patience, UnderOverloadMostOfTheCapacityReachesClients) {
  int row = 0;
  for (const Load& load :
       {Load{}, Load{.offered = 1.5}, Load{.slots = 1, .patience = 6s}, Load{.patience = 1500ms},
        Load{.patience = 20s}, Load{.slots = 100, .service = 3s, .spread = 0.8, .patience = 10s},
        Load{.spread = 0.5, .is_patience_random = true}, Load{.reports_queue = false},
        Load{.slots = 100, .spread = 0.5, .reports_queue = false}, Load{.streams = true},
        Load{.spread = 0.5, .reports_queue = false, .streams = true}}) {
    SCOPED_TRACE(row++);
    Queueing queueing;
    (void)queueing.run(load, 3 * load.patience);
    // An eighth of the clients with a random patience would leave even an idle engine.
    const double share = load.is_patience_random ? 0.8 : 0.85;
    EXPECT_GE(queueing.run(load, std::max<Duration>(5 * load.patience, 20s)).answered, share);
    EXPECT_GE(queueing.run(load, 90 * load.patience).answered, share);
  }
}

// With 400 running, an answer takes 21 s. The capacity is that of 200 running: 18 a second.
TEST(Patience, ABatchThatSlowsDownStopsGrowingBeforeItsClientsLeave) {
  const Load gpu{.slots = 400, .offered = 0.25, .patience = 20s, .slowdown = 0.05};
  Queueing queueing;
  (void)queueing.run(gpu, 100s);
  EXPECT_GE(400 * queueing.run(gpu, 300s).answered, 0.9 * 18);
}

TEST(Patience, ClientsThatWaitAreNeverRefused) {
  EXPECT_EQ(Queueing().run({.patience = 1h}, 1min).refused, 0);
}

TEST(Patience, ClientsThatAbandonMostRequestsOnIdleWorkersAreNotRefused) {
  const Load editor{.slots = 100,
                    .service = 300ms,
                    .spread = 0.3,
                    .offered = 0.3,
                    .patience = 200ms,
                    .is_patience_random = true};
  EXPECT_EQ(Queueing().run(editor, 5min).refused, 0);
}

TEST(Patience, ABatchAfterTheOverloadIsNotRefused) {
  Queueing queueing;
  EXPECT_GT(queueing.run({}, 30s).refused, 0);
  (void)queueing.run({.offered = 0}, 4s);
  EXPECT_EQ(queueing.run({.patience = 1h}, 10s).refused, 0);
}

TEST(Patience, ALimitEndsAlsoIfPatientClientsKeepItReached) {
  Queueing queueing;
  (void)queueing.run({}, 30s);
  (void)queueing.run({.patience = 1h}, 3min);
  EXPECT_EQ(queueing.run({.patience = 1h}, 10s).refused, 0);
}

}  // namespace
}  // namespace dynamod::gateway
