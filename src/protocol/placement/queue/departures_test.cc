// Which departures show an overload, and when a further request is hopeless.
#include "protocol/placement/queue/departures.h"

#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

using namespace std::chrono_literals;

class DeparturesTest : public ::testing::Test {
 protected:
  static constexpr Duration kTimeout = 4s;

  // Each tick of 100 ms has these events.
  struct Tick {
    int departures = 0;
    int answers = 0;
    int arrivals = 0;
  };

  void run(Duration time, Tick tick) {
    for (const SteadyTime end = now_ + time; now_ < end; now_ += 100ms) {
      for (int count = 0; count < tick.departures; ++count)
        seen_.note_departure(client_, kTimeout, now_);
      for (int count = 0; count < tick.answers; ++count) {
        seen_.note_start(client_, 0s, now_);
        seen_.note_answer(client_, 1s, now_);
      }
      for (int count = 0; count < tick.arrivals; ++count) seen_.note_arrival(now_);
    }
  }

  void flood(Duration time) { run(time, {.departures = 9, .answers = 1, .arrivals = 10}); }

  // Whether a burst of arrivals is cut short.
  bool refuses(std::size_t waiting) {
    for (int count = 0; count < 100 && !seen_.is_hopeless(client_, waiting, now_); ++count)
      seen_.note_arrival(now_);
    return seen_.is_hopeless(client_, waiting, now_);
  }

  ClientId client_ = 1;
  SteadyTime now_ = SteadyTime() + 1h;
  Departures seen_{now_};
};

TEST_F(DeparturesTest, ThePatienceIsTheLongestStayThatIsRemembered) {
  seen_.note_departure(client_, 10s, now_);
  seen_.note_departure(client_, 2s, now_ + 1s);
  seen_.note_departure(client_, 3s, now_ + 19s);
  EXPECT_EQ(seen_.patience(now_ + 19s), 10s);
  EXPECT_EQ(seen_.patience(now_ + 20s), 3s);
  EXPECT_EQ(seen_.patience(now_ + 25s), 0s);
}

TEST_F(DeparturesTest, SingleEventsAreNoOverloadHoweverLargeOrFrequent) {
  for (int group = 0; group < 20; ++group) {
    run(100ms, {.departures = 500});
    run(600ms, {.answers = 1});
    EXPECT_FALSE(seen_.is_overloaded(now_));
  }
}

TEST_F(DeparturesTest, AFewDeparturesAmongManyAnswersAreNoOverload) {
  run(1min, {.departures = 1, .answers = 3});
  EXPECT_FALSE(seen_.is_overloaded(now_));
}

TEST_F(DeparturesTest, SteadyDeparturesAreAnOverloadUntilTheyAreForgotten) {
  run(kTimeout / 4, {.departures = 1, .answers = 1});
  EXPECT_FALSE(seen_.is_overloaded(now_));
  run(400ms, {.departures = 1, .answers = 1});
  EXPECT_TRUE(seen_.is_overloaded(now_));
  EXPECT_TRUE(seen_.is_overloaded(now_ + kTimeout));
  EXPECT_FALSE(seen_.is_overloaded(now_ + (2 * kTimeout)));
}

TEST_F(DeparturesTest, OneLongStayDoesNotMaskShortTimeouts) {
  seen_.note_departure(client_, 1min, now_);
  flood(kTimeout / 2);
  EXPECT_TRUE(seen_.is_overloaded(now_));
  EXPECT_LT(seen_.usual_stay(), kTimeout + 100ms);
  EXPECT_EQ(seen_.patience(now_), 1min);
}

TEST_F(DeparturesTest, ASlowEngineNeedsNoMinimalRate) {
  for (int count = 0; count < 5; ++count) seen_.note_departure(client_, 1min, now_ += 20s);
  EXPECT_TRUE(seen_.is_overloaded(now_));
}

TEST_F(DeparturesTest, OnlyALastingOverloadWithALongQueueIsHopeless) {
  flood(2 * kTimeout);
  EXPECT_FALSE(refuses(1000));
  flood(200ms);
  EXPECT_FALSE(refuses(30)) << "they start within the patience";
  EXPECT_TRUE(refuses(50));
  EXPECT_FALSE(seen_.is_hopeless(client_, 50, now_ + 100ms)) << "a fresh request is needed";
}

TEST_F(DeparturesTest, AShortQueueIsNeverHopeless) {
  run(3 * kTimeout, {.departures = 1});
  EXPECT_FALSE(refuses(8));
  EXPECT_TRUE(refuses(9));
}

TEST_F(DeparturesTest, OnePatientClientEndsTheRefusalsForThisOverload) {
  flood(3 * kTimeout);
  seen_.note_start(client_, kTimeout, now_);
  EXPECT_TRUE(refuses(1000));
  seen_.note_start(client_, kTimeout * 5 / 4, now_);
  flood(100 * kTimeout);
  EXPECT_FALSE(refuses(1000));
}

TEST_F(DeparturesTest, AWaitIsNotPatientOnceOthersHaveLeftLaterStill) {
  seen_.note_departure(client_, 1s, now_);
  seen_.note_answer(client_, 2s, now_);
  flood(3 * kTimeout);
  EXPECT_TRUE(refuses(1000));
}

TEST_F(DeparturesTest, OnlyAClientThatKeepsLeavingItselfIsRefused) {
  flood(3 * kTimeout);
  client_ = 2;
  EXPECT_FALSE(refuses(1000));
  flood(kTimeout);
  EXPECT_FALSE(refuses(1000));
  flood(2 * kTimeout);
  EXPECT_TRUE(refuses(1000));
  client_ = 1;
  EXPECT_FALSE(refuses(1000)) << "it has not left for a while";
  flood(kTimeout);
  EXPECT_FALSE(refuses(1000));
}

TEST_F(DeparturesTest, AShortStayDoesNotInterruptTheRefusals) {
  flood(3 * kTimeout);
  seen_.note_departure(client_, 10ms, now_);
  EXPECT_TRUE(refuses(1000));
}

TEST_F(DeparturesTest, AFloodOfClientsThatEachAskOnceIsJudgedAsOne) {
  for (; client_ < 1500; ++client_) seen_.note_departure(client_, kTimeout, now_ += 10ms);
  EXPECT_TRUE(refuses(1000));
  seen_.note_start(0, 2 * kTimeout, now_);
  EXPECT_FALSE(refuses(1000));
}

TEST_F(DeparturesTest, APatientClientDoesNotEndTheRefusalsOfAnother) {
  flood(3 * kTimeout);
  seen_.note_start(2, 2 * kTimeout, now_);
  EXPECT_TRUE(refuses(1000));
}

TEST_F(DeparturesTest, PatientRequestsRaiseThePatienceOnlyIfMostOfThemLeave) {
  flood(kTimeout);
  for (int count = 0; count < 400; ++count) {
    if (count % 3 == 0) seen_.note_departure(2, 6s, now_);
    seen_.note_answer(2, 6s, now_);
  }
  EXPECT_EQ(seen_.patience(now_), kTimeout);
  for (int count = 0; count < 30; ++count) seen_.note_departure(2, 6s, now_);
  EXPECT_EQ(seen_.patience(now_), 6s);
}

}  // namespace
}  // namespace dynamod::placement
