// What reaches clients under whole loads. The simulation and bench/gateway run the whole product;
// this model also has a GPU's slowdown and scarce batch slots, and is quick.
#include <gtest/gtest.h>

#include "protocol/placement/queue/load_fixture.h"

namespace dynamod::placement {
namespace {

using enum LoadModel::Mode;

constexpr std::uint64_t kLoadSeed = 41;

// It makes about 24 answers of 150 tokens a second, each in 42 s if its batch is full.
Load on_gpu(std::vector<LoadClients> clients) {
  return {.clients = std::move(clients),
          .sequences = 1024,
          .step = 0.009,
          .step_for_each = 0.000273,
          .counted = {100, 160}};
}

TEST(FairQueueLoad, MostOfTheCapacityReachesClientsThatGiveUp) {
  struct Row {
    const char* name;
    Load load;
    double goodput_min;
  };

  const LoadClients on_24{.rate = 64, .timeout = 5, .tokens = 50, .adapters = 24};
  const std::vector<Row> rows = {
      {"twice", {.clients = {{.rate = 32, .timeout = 5}}}, 0.95},
      {"ten times, on 4 sequences",
       {.clients = {{.rate = 20, .timeout = 5}}, .sequences = 4},
       0.95},
      {"an engine without metrics, whose first answers get slower",
       {.clients = {{.rate = 40, .timeout = 4, .tokens = 50}},
        .sequences = 4,
        .has_counters = false,
        .size = EngineSize::kUnknown},
       0.85},
      {"beside long answers",
       {.clients = {{.rate = 40, .timeout = 5, .tokens = 50, .from = 40},
                    {.pool = 24, .tokens = 1000}},
        .counted = {50, 110}},
       0.9},
      {"24 adapters on 4 slots", {.clients = {on_24}, .batch_slots = 4}, 0.7},
      {"a large batch", on_gpu({{.rate = 48, .timeout = 20, .tokens = 150}}), 0.85},
      {"a large batch, in 6 s", on_gpu({{.rate = 48, .timeout = 6, .tokens = 150}}), 0.66},
  };
  for (const Row& row : rows)
    EXPECT_GE(LoadModel(row.load, kShedding, kLoadSeed).goodput(), row.goodput_min) << row.name;
}

TEST(FairQueueLoad, MostOfAFloodIsRefusedAtOnce) {
  const LoadModel model({.clients = {{.rate = 40, .timeout = 5}}, .sequences = 8}, kShedding,
                        kLoadSeed);
  EXPECT_GT(model.seen(0).refused, 2 * model.seen(0).timed_out);
}

// In each row, the first clients are those that must lose nothing.
TEST(FairQueueLoad, ClientsThatTheOrderOfArrivalServesLoseNoAnswer) {
  const LoadClients editors{.rate = 20, .timeout = 0.2, .timeout_max = 2};
  const LoadClients trainer{.pool = 96, .timeout = 12, .cancel_every = 4};
  const std::vector<std::pair<const char*, Load>> rows = {
      {"editors", {.clients = {{.rate = 10, .timeout = 3}, editors}, .sequences = 64}},
      {"editors on a slow engine",
       {.clients = {{.rate = 8, .timeout = 9}, {.rate = 12, .timeout = 0.6, .timeout_max = 6}},
        .sequences = 256,
        .step = 0.06,
        .counted = {0, 50}}},
      {"editors on a busy GPU", on_gpu({{.rate = 16, .timeout = 12, .tokens = 150}, editors})},
      {"a trainer that cancels groups", {.clients = {trainer}}},
      {"clients that close every stream",
       {.clients = {{.pool = 96, .timeout = 12, .closes_streams = true}}, .counted = {0, 80}}},
      {"the same on a GPU",
       on_gpu({{.pool = 400, .timeout = 40, .tokens = 150, .closes_streams = true}})},
      {"a pool of clients after a pause",
       {.clients = {{.pool = 96, .timeout = 12}}, .pause = {5, 30}, .counted = {60, 80}}},
      {"patient clients in a flood",
       {.clients = {{.rate = 1}, {.rate = 40, .timeout = 5}}, .sequences = 8}},
      {"patient clients that join a flood",
       {.clients = {{.rate = 1, .from = 25}, {.rate = 40, .timeout = 5}},
        .sequences = 8,
        .counted = {20, 70}}},
      {"a trainer that cancels groups in a flood",
       {.clients = {{.pool = 16, .timeout = 15, .cancel_every = 5}, {.rate = 40, .timeout = 5}},
        .sequences = 8,
        .counted = {20, 120}}},
      {"editors on a full engine",
       {.clients = {{.rate = 13, .timeout = 5.5},
                    {.rate = 15, .timeout = 0.4, .timeout_max = 2.5}}}},
      {"another tenant, beside scarce slots",
       {.clients = {{.rate = 1, .timeout = 20, .tokens = 50, .tenant = "b"},
                    {.rate = 64, .timeout = 5, .tokens = 50, .adapters = 24}},
        .batch_slots = 4}},
  };
  for (const auto& [name, load] : rows) {
    EXPECT_EQ(LoadModel(load, kInOrder, kLoadSeed).seen(0).timed_out, 0) << name;
    const LoadModel::Seen seen = LoadModel(load, kShedding, kLoadSeed).seen(0);
    EXPECT_GT(seen.answered, 20) << name;
    EXPECT_EQ(seen.timed_out + seen.refused, 0) << name;
  }
}

// These clients cannot wait for the flood's timeout and then for a whole answer.
TEST(FairQueueLoad, AClientShowsItsPatienceOnlyOnce) {
  const Load load{.clients = {{.rate = 2, .timeout = 6.5}, {.rate = 80, .timeout = 5}},
                  .counted = {30, 70}};
  const LoadModel::Seen seen = LoadModel(load, kShedding, kLoadSeed).seen(0);
  EXPECT_GT(seen.answered, 60);
  EXPECT_EQ(seen.timed_out + seen.refused, 0);
}

TEST(FairQueueLoad, APauseCostsNoMoreAnswersThanInTheOrderOfArrival) {
  for (const LoadClients& clients :
       {LoadClients{.rate = 45, .timeout = 8}, LoadClients{.pool = 200, .timeout = 8}}) {
    for (const bool has_counters : {true, false}) {
      const Load load{.clients = {clients},
                      .sequences = 128,
                      .pause = {10, 25},
                      .counted = {0, 45},
                      .has_counters = has_counters};
      const LoadModel::Seen seen = LoadModel(load, kShedding, kLoadSeed).seen(0);
      EXPECT_GE(seen.answered, LoadModel(load, kInOrder, kLoadSeed).seen(0).answered)
          << clients.pool << " " << has_counters;
      EXPECT_GT(seen.timed_out, 100);
      EXPECT_EQ(seen.refused, 0);
    }
  }
}

TEST(FairQueueLoad, APauseOfAnIdleEngineWithoutCountersCostsNoAnswer) {
  for (const double begins : {0.0, 1.0, 3.0}) {
    for (const double lasts : {4.0, 10.0, 25.0}) {
      const Load load{.clients = {{.rate = 45, .timeout = 5}},
                      .sequences = 128,
                      .pause = {begins, begins + lasts},
                      .counted = {0, 40},
                      .has_counters = false};
      EXPECT_GE(LoadModel(load, kShedding, kLoadSeed).seen(0).answered,
                LoadModel(load, kInOrder, kLoadSeed).seen(0).answered)
          << begins << " " << lasts;
    }
  }
}

TEST(FairQueueLoad, AFloodThatLooksLikeSuchAPauseIsStillHandled) {
  Load load = on_gpu({{.rate = 120, .timeout = 6, .tokens = 150}});
  load.has_counters = false;
  EXPECT_GE(LoadModel(load, kShedding, kLoadSeed).goodput(), 0.66);
}

}  // namespace
}  // namespace dynamod::placement
