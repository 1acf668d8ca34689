// A drawn job is tried on the bare engines, and made smaller until it is cheap enough to simulate.
#include <algorithm>
#include <cmath>
#include <optional>

#include <fmt/format.h>

#include "base/seconds.h"
#include "base/system/rng.h"
#include "sim/oracle/bare_fleet.h"
#include "sim/oracle/workload.h"

namespace dynamod::sim {

namespace {

using namespace std::chrono_literals;

// The simulation's cost follows the sum of the times for which requests are open, and their bytes.
constexpr double kOpenSecondsMax = 120'000;
constexpr std::size_t kJobBytesMax = 80'000'000;
// An extreme job may be this much larger, which is beyond one gateway's memory.
constexpr unsigned kLargeJobFactor = 4;
// Most requests end within --answer-limit.
constexpr Duration kJobTimeMax = 40min;

struct Span {
  double low;
  double high;
};

class Dice {
 public:
  explicit Dice(std::uint64_t seed) : rng_(seed) {}

  bool chance(unsigned percent) { return rng_.between(1, 100) <= percent; }

  int between(unsigned low, unsigned high) { return static_cast<int>(rng_.between(low, high)); }

  double fraction() { return static_cast<double>(rng_.between(0, 999'999)) / 1e6; }

  // Each order of magnitude is as likely.
  std::size_t within(Span span) {
    return static_cast<std::size_t>(
        std::lround(span.low * std::pow(span.high / span.low, fraction())));
  }

  Duration seconds(Span span) {
    return std::chrono::milliseconds(within({1000 * span.low, 1000 * span.high}));
  }

  template <class T>
  T one_of(std::initializer_list<T> choices) {
    return choices.begin()[rng_.between(0, choices.size() - 1)];
  }

 private:
  Rng rng_;
};

struct Mix {
  std::size_t count;
  std::size_t adapters;
  bool is_skewed;
  unsigned base_percent;
  Span answers;
  unsigned long_percent;
  Span prompts;
};

Mix draw_mix(Dice& dice) {
  return {
      .count = dice.chance(20) ? 3000 : dice.within({20, 3000}),
      .adapters = dice.chance(10) ? 1000 : dice.within({1, 1000}),
      .is_skewed = dice.chance(40),
      .base_percent = dice.one_of({0U, 0U, 0U, 10U, 50U}),
      .answers = dice.one_of<Span>({{1, 2}, {1, 10}, {6, 6}, {1, 120}, {30, 300}, {1, 1500}}),
      .long_percent = dice.one_of({0U, 0U, 0U, 1U, 12U}),
      .prompts = dice.one_of<Span>(
          {{1e3, 2e3}, {1e3, 2e3}, {1e3, 2e4}, {1e3, 2e5}, {1e5, 1e5}, {1e3, 1e6}, {5e5, 1e6}})};
}

// Chance alone rarely reaches these sizes within the bounds, so three seeds of thirty have them.
std::optional<Mix> extreme_mix(std::uint64_t seed, Mix mix) {
  if (seed % 10 != 0) return std::nullopt;
  mix.long_percent = 0;
  mix.answers = {1, 3};
  mix.prompts = {1e3, 2e3};
  if (seed % 30 == 10) {
    mix.count = mix.adapters = 1000;
    mix.is_skewed = false;
    mix.base_percent = 0;
  } else if (seed % 30 == 20) {
    mix.count = 3000;
  } else {
    mix.count = 400;
    mix.prompts = {5e5, 1e6};
  }
  return mix;
}

std::vector<Ask> draw_asks(Dice& dice, const Mix& mix) {
  const unsigned streamed_percent = dice.one_of({0U, 50U, 100U});
  const unsigned exact_percent = dice.one_of({0U, 50U, 100U});
  std::vector<Ask> asks(mix.count);
  for (std::size_t i = 0; i < mix.count; ++i) {
    Ask& ask = asks[i];
    const std::size_t adapter =
        mix.is_skewed ? dice.within({1, static_cast<double>(mix.adapters)}) - 1 : i % mix.adapters;
    if (!dice.chance(mix.base_percent)) ask.adapter = fmt::format("m{}", adapter);
    ask.answer = dice.seconds(dice.chance(mix.long_percent) ? Span{100, 1500} : mix.answers);
    ask.prompt_bytes = dice.within(mix.prompts);
    ask.is_streamed = dice.chance(streamed_percent);
    if (!dice.chance(exact_percent))
      ask.max_tokens = dice.one_of({MaxTokens::kGenerous, MaxTokens::kAbsent});
  }
  return asks;
}

void draw_arrivals(Dice& dice, Workload& workload) {
  const int form = dice.between(0, 4);
  if (form == 0) workload.pool = std::min(dice.within({4, 1000}), workload.asks.size());
  if (form != 1 && form != 2) return;
  const Duration window = dice.seconds({10, 900});
  for (Ask& ask : workload.asks) ask.at = std::chrono::round<Duration>(window * dice.fraction());
  std::ranges::sort(workload.asks, {}, &Ask::at);
}

// Returns how long the job then takes on the bare engines.
Duration shrink(Dice& dice, Workload& workload, unsigned factor) {
  const bool keeps_count = dice.chance(40);
  std::vector<Ask>& asks = workload.asks;
  std::size_t bytes = 0;
  asks.erase(std::ranges::find_if(asks,
                                  [&](const Ask& ask) {
                                    bytes += ask.prompt_bytes;
                                    return bytes > factor * kJobBytesMax;
                                  }),
             asks.end());
  for (;;) {
    const JobResult job = run_on_bare_engines(workload, {});
    double open = 0;
    for (const Verdict& one : job.verdicts) open += to_seconds(one.ended - one.sent);
    if (open <= factor * kOpenSecondsMax && job.took <= kJobTimeMax) return job.took;
    if (keeps_count && std::ranges::max(asks, {}, &Ask::answer).answer > 1s) {
      for (Ask& ask : asks) ask.answer = std::max<Duration>(1s, ask.answer / 2);
    } else {
      asks.resize(asks.size() * 2 / 3);
    }
  }
}

// A missing worker always comes within --hold-limit.
void draw_events(Dice& dice, Workload& workload, Duration length) {
  using enum PlannedEvent::Kind;
  const Duration at = std::chrono::round<Duration>(length * (0.05 + (0.45 * dice.fraction())));
  std::vector<PlannedEvent>& events = workload.events;
  const auto workers = static_cast<unsigned>(workload.workers);
  const int choice = dice.between(0, 8);
  if (choice <= 1) {
    workload.summary = "no event";
  } else if (choice == 2 && workers > 1) {
    const int fewer = dice.between(1, workers - 1);
    workload.summary = fmt::format("scale in by {}", fewer);
    events.assign(static_cast<std::size_t>(fewer), {at, kDeleteWorker});
  } else if (choice <= 3 && workers < 4) {
    const int more = dice.between(1, 4 - workers);
    workload.summary = fmt::format("scale out by {}", more);
    events.assign(static_cast<std::size_t>(more), {at, kAddWorker});
  } else if (choice <= 4) {
    workload.summary = fmt::format("scale from zero to {}", workers);
    workload.workers = 0;
    for (Duration ready = dice.seconds({1, 20}); events.size() < workers;
         ready += dice.seconds({1, 10}))
      events.emplace_back(ready, kAddWorker);
  } else if (choice == 5) {
    workload.summary = "an eviction";
    events = {{at, kDeleteWorker}, {at + dice.seconds({5, workers > 1 ? 120. : 20.}), kAddWorker}};
  } else if (choice == 6) {
    workload.summary = "a roll of the workers";
    workload.roll_workers(at, dice.seconds({5, 120}));
  } else if (choice == 7) {
    workload.summary = "a roll of the gateways";
    events = {{at, kRollGateways}};
  } else {
    workload.summary = "a roll of the gateways and the workers";
    events = {{at, kRollGateways}};
    workload.roll_workers(at, dice.seconds({5, 120}));
  }
}

}  // namespace

Workload random_workload(std::uint64_t seed) {
  Dice dice(seed);
  Workload workload{.workers = dice.between(1, 4), .gateways = dice.between(1, 2)};
  if (dice.chance(30))
    workload.slots = dice.one_of<placement::Slots>({{8, 2}, {16, 4}, {8, 8}, {64, 16}});
  workload.sequences = dice.one_of<std::size_t>({8, 64, 256, 256, 1024});
  const Mix mix = draw_mix(dice);
  const std::optional<Mix> extreme = extreme_mix(seed, mix);
  workload.asks = draw_asks(dice, extreme.value_or(mix));
  if (extreme) workload.workers = std::max(workload.workers, 2);
  if (seed % 60 == 30) workload.gateways = 1;
  if (!extreme) draw_arrivals(dice, workload);
  const Duration length = shrink(dice, workload, extreme ? kLargeJobFactor : 1);
  if (dice.chance(25)) workload.kept = std::min<std::size_t>(3, workload.adapters().size());
  draw_events(dice, workload, length);
  return workload;
}

}  // namespace dynamod::sim
