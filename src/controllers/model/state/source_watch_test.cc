#include "controllers/model/state/source_watch.h"

#include <chrono>
#include <optional>
#include <string>

#include <gtest/gtest.h>

namespace dynamod::controllers::model {
namespace {

using std::chrono::seconds;

// The operator has read the revision "r1", whose weights are "w1".
class SourceWatchTest : public ::testing::Test {
 protected:
  using Pace = SourceWatch::Pace;

  static lora::Listing aged(const char* weights, int age, int weights_age) {
    return {weights, seconds(age), seconds(weights_age)};
  }

  void see_first() {
    watch_.see_files("r1", {"w1"}, Pace::kRegular, now_);
    now_ += seconds(30);
  }

  // Lists the same files whenever the watch asks for it, and returns how long they took to settle.
  Duration settle(lora::Listing listing, Pace pace = Pace::kRegular) {
    const SteadyTime began = now_;
    watch_.see_files("r2", listing, pace, now_);
    while (const std::optional<SteadyTime> next = watch_.confirm_at(now_)) {
      EXPECT_NE(watch_.look().revision, "r2");
      EXPECT_TRUE(watch_.look().is_pending);
      if (listing.age) *listing.age += *next - now_;
      now_ = *next;
      watch_.see_files("r2", listing, Pace::kRegular, now_);
    }
    EXPECT_EQ(watch_.look().revision, "r2");
    EXPECT_EQ(watch_.look().state, SourceState::kChanged);
    return now_ - began;
  }

  SourceState miss(Pace pace = Pace::kRegular) {
    watch_.see_nothing({lora::EndpointReason::kSourceNotFound, "no"}, pace, now_);
    now_ += seconds(10);
    return watch_.look().state;
  }

  void reset(const SourceWatch::Stored& stored = {.revision = "r1"}) {
    watch_ = SourceWatch(stored);
  }

  SourceWatch watch_{SourceWatch::Stored{.revision = "r1"}};
  SteadyTime now_ = SteadyTime() + std::chrono::hours(2);
};

TEST_F(SourceWatchTest, AChangeWaitsUntilItsFilesHaveSettled) {
  const struct {
    const char* what;
    bool has_earlier_listing;
    lora::Listing listing;
    Pace pace;
    int wait;
  } cases[] = {{"new weights", true, aged("w2", 4, 4), Pace::kRegular, 6},
               {"weights that have settled", true, aged("w2", 20, 20), Pace::kRegular, 0},
               {"only the config", true, aged("w1", 4, 900), Pace::kRegular, 56},
               {"only the config, with equal times", true, aged("w1", 4, 4), Pace::kRegular, 56},
               {"no times", true, {"w2"}, Pace::kRegular, 10},
               {"only the config, and no times", true, {"w1"}, Pace::kRegular, 60},
               {"older than the last listing", true, aged("w2", 900, 900), Pace::kRegular, 10},
               {"overdue", true, aged("w2", 900, 900), Pace::kOverdue, 0},
               {"overdue, but still new", true, aged("w2", 4, 4), Pace::kOverdue, 6},
               {"a registry", true, {.age = lora::kListedAgeMax}, Pace::kRegular, 0},
               {"after a restart", false, aged("w2", 4, 6), Pace::kRegular, 6},
               {"after a restart, only the config", false, aged("w1", 4, 900), Pace::kRegular, 56},
               {"after a restart, no times", false, {"w2"}, Pace::kRegular, 60}};

  for (const auto& one : cases) {
    reset();
    if (one.has_earlier_listing) see_first();
    EXPECT_EQ(settle(one.listing, one.pace), seconds(one.wait)) << one.what;
  }
}

TEST_F(SourceWatchTest, ANewConfigIsNeverReportedWithTheOldWeights) {
  see_first();
  watch_.see_files("mixed", {"w1"}, Pace::kRegular, now_);
  now_ += seconds(50);
  watch_.see_files("mixed", {"w1"}, Pace::kRegular, now_);
  EXPECT_EQ(watch_.look().revision, "r1");
  EXPECT_EQ(settle({"w2"}), kSettleTime);
}

TEST_F(SourceWatchTest, AFirstVersionAndOneAfterADeletionDoNotWait) {
  reset({});
  EXPECT_EQ(settle(aged("w2", 0, 0)), seconds(0));
  reset({.revision = "r1", .is_gone = true});
  EXPECT_EQ(watch_.look().state, SourceState::kGone);
  EXPECT_EQ(settle(aged("w2", 0, 0)), seconds(0));
}

TEST_F(SourceWatchTest, OnlyALastingAbsenceIsADeletion) {
  for (int count = 0; count < 3; ++count) EXPECT_EQ(miss(), SourceState::kUnreachable);
  watch_.see_failure({lora::EndpointReason::kSourceUnavailable, "down"});
  for (int count = 0; count < 3; ++count) EXPECT_EQ(miss(), SourceState::kUnreachable);
  EXPECT_EQ(miss(), SourceState::kGone);
  EXPECT_EQ(watch_.confirm_at(now_), std::nullopt);
  watch_.see_failure({lora::EndpointReason::kSourceUnavailable, "down"});
  EXPECT_EQ(watch_.look().state, SourceState::kGone);
  see_first();
  EXPECT_EQ(watch_.look(), (SourceLook{.state = SourceState::kSame, .revision = "r1"}));
  EXPECT_EQ(miss(Pace::kOverdue), SourceState::kGone);
}

TEST_F(SourceWatchTest, ASourceThatNeverServedIsNotGone) {
  reset({});
  EXPECT_EQ(miss(Pace::kOverdue), SourceState::kUnreachable);
}

TEST_F(SourceWatchTest, ForgetsAListingThatIsOlderThanWhatTheOperatorHasRead) {
  see_first();
  (void)settle(aged("w2", 20, 20));
  EXPECT_FALSE(watch_.set_stored({.revision = "r2"}));
  EXPECT_EQ(watch_.look().state, SourceState::kSame);
  EXPECT_TRUE(watch_.set_stored({.revision = "r3"}));
  EXPECT_EQ(watch_.look(), SourceLook());
}

}  // namespace
}  // namespace dynamod::controllers::model
