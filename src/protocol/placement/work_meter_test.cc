// What a worker reports after a series of requests and loads.
#include "protocol/placement/work_meter.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include <gmock/gmock.h>

namespace dynamod::placement {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class WorkMeterTest : public ::testing::Test {
 protected:
  // Prompts with the same `id` are prefixes of each other.
  static Prompt prompt(std::uint64_t id, std::size_t blocks) {
    Prompt made{.size_bytes = blocks * kBlockBytes};
    for (std::size_t block = 0; block < blocks; ++block) made.blocks.push_back((id << 20U) + block);
    return made;
  }

  WorkMeter::Prefill begin(const Prompt& sent, FirstToken first_token = FirstToken::kVisible) {
    return meter_.begin_prefill(sent, version_, first_token, now_);
  }

  void answer_after(const WorkMeter::Prefill& prefill, Duration time) {
    meter_.end_prefill(prefill, WorkMeter::End::kFirstToken, now_ += time);
  }

  WorkReport report() { return meter_.take_report(now_); }

  WorkMeter meter_;
  Version version_{"uid", "source", "r1"};
  SteadyTime now_{1h};
};

TEST_F(WorkMeterTest, AWaitInAnEngineThatWasJustFullIsNoSlowPrefill) {
  const auto first = begin(prompt(1, 4));
  const auto second = begin(prompt(2, 4));
  answer_after(first, 1s);
  answer_after(second, 1s);
  for (std::uint64_t id = 3; id < 7; ++id) answer_after(begin(prompt(id, 4)), 1s);
  EXPECT_EQ(report().speeds.prefill_bytes_per_second, 0);
  now_ += 10s;
  answer_after(begin(prompt(7, 4)), 1s);
  EXPECT_EQ(report().speeds.prefill_bytes_per_second, 4 * kBlockBytes);
}

TEST_F(WorkMeterTest, ALateFirstTokenOfAnIdleEngineIsASlowPrefillAlsoAfterAQueue) {
  const auto first = begin(prompt(1, 4));
  const auto second = begin(prompt(2, 4));
  answer_after(first, 1s);
  answer_after(second, 1s);
  for (std::uint64_t id = 3; id < 5; ++id) {
    auto prefill = begin(prompt(id, 4));
    meter_.enter_engine(prefill, EngineUse::kIdle);
    answer_after(prefill, 1s);
  }
  EXPECT_EQ(report().speeds.prefill_bytes_per_second, 4 * kBlockBytes);
}

TEST_F(WorkMeterTest, OnlyAPromptThatTheEngineHasCanExplainItsSilence) {
  auto prefill = begin(prompt(1, 125));
  EXPECT_EQ(meter_.longest_prefill(), 0s);
  meter_.enter_engine(prefill, EngineUse::kShared);
  EXPECT_EQ(meter_.longest_prefill(), 2s);
  answer_after(prefill, 2s);
  EXPECT_EQ(meter_.longest_prefill(), 0s);
}

TEST_F(WorkMeterTest, AStreamIsQueuedUntilItsFirstTokenAndThenOverdue) {
  const auto first = begin(prompt(1, 125));  // 2 s at the default rate
  const auto second = begin(prompt(1, 250));
  EXPECT_EQ(report().queued_bytes, 256'000) << "the second finds half of its prompt cached";
  now_ += 1s;
  EXPECT_EQ(report().delay, 0s);
  now_ += 4s;
  EXPECT_EQ(report().delay, 3s);
  answer_after(first, 0s);
  EXPECT_EQ(report().queued_bytes, 128'000);
  meter_.end_prefill(second, WorkMeter::End::kOther, now_);
  EXPECT_EQ(report(), WorkReport());
}

TEST_F(WorkMeterTest, AnOvertakenRequestIsNoDelay) {
  (void)begin(prompt(1, 0));
  answer_after(begin(prompt(2, 0)), 10s);
  EXPECT_EQ(report().delay, 0s);
}

TEST_F(WorkMeterTest, OtherRequestsDrainByTheClockOrWithTheirEnd) {
  const auto prefill = begin(prompt(1, 125), FirstToken::kHidden);
  now_ += 500ms;
  EXPECT_EQ(report().queued_bytes, 96'000);
  meter_.end_prefill(prefill, WorkMeter::End::kOther, now_);
  EXPECT_EQ(report().queued_bytes, 0);
}

TEST_F(WorkMeterTest, OneUnstreamedRequestCountsForTenSecondsAtMost) {
  (void)begin(prompt(1, 4000), FirstToken::kHidden);
  now_ += 10s;
  EXPECT_EQ(report().queued_bytes, 0);
}

TEST_F(WorkMeterTest, TheRateLeavesOutCachedBlocksQueueingAndLoads) {
  answer_after(begin(prompt(1, 8)), 1s);
  EXPECT_EQ(report().speeds, Speeds()) << "one sample may be a warm-up";
  answer_after(begin(prompt(1, 16)), 1s);
  EXPECT_EQ(report().speeds.prefill_bytes_per_second, 8192);
  for (std::uint64_t id = 2; id < 20; id += 2) {
    const auto stalled = begin(prompt(id, 8));
    const auto queued = begin(prompt(id + 1, 8));
    meter_.note_engine_load(2s, now_ + 2s);
    answer_after(stalled, 3s);
    answer_after(queued, 1s);
  }
  EXPECT_EQ(report().speeds, (Speeds{8192, 2s}));
}

TEST_F(WorkMeterTest, SpeedsFollowAChangeAndExpireWithinAMinute) {
  for (int count = 0; count < 20; ++count) meter_.note_download(1s, now_);
  for (int count = 0; count < 5; ++count) meter_.note_download(30s, now_);
  EXPECT_EQ(report().speeds.download, 30s);
  now_ += 1min;
  EXPECT_EQ(report().speeds, Speeds());
}

TEST_F(WorkMeterTest, OnlyNewAndEvictedBlocksAreReportedAndEndsLeaveFirst) {
  const PromptScope scope(version_);
  meter_.set_cache_tokens(1000);  // four blocks
  (void)begin(prompt(1, 2));
  EXPECT_THAT(report().blocks.added, SizeIs(2));
  (void)begin(prompt(1, 3));
  EXPECT_THAT(report().blocks.added, ElementsAre(scope.key_of(prompt(1, 3).blocks[2])));
  (void)begin(prompt(2, 2));
  EXPECT_THAT(report().blocks.removed, ElementsAre(scope.key_of(prompt(1, 3).blocks[2])));
  (void)begin(prompt(3, 5));
  EXPECT_EQ(report().blocks, KeyChanges()) << "it does not fit into the cache";
}

TEST_F(WorkMeterTest, PromptsAreForgottenByVersionOrAltogether) {
  (void)begin(prompt(1, 2));
  version_.revision = "r2";
  (void)begin(prompt(1, 3));
  EXPECT_THAT(report().blocks.added, SizeIs(5));
  meter_.forget_prompts_of(version_);
  EXPECT_THAT(report().blocks.removed, SizeIs(3));
  meter_.forget_prompts();
  EXPECT_THAT(meter_.snapshot(now_).blocks.added, IsEmpty());
}

TEST_F(WorkMeterTest, UnreadChangesAreBounded) {
  meter_.set_cache_tokens(UINT64_MAX);
  for (std::uint64_t id = 1; id <= 5000; ++id) {
    Prompt sent = prompt(id, 4);
    sent.session = id;
    (void)begin(sent, FirstToken::kHidden);
  }
  const WorkReport taken = report();
  EXPECT_THAT(taken.blocks.added, SizeIs(kCachedBlocksMax));
  EXPECT_THAT(taken.blocks.removed, IsEmpty());
  EXPECT_THAT(taken.sessions, SizeIs(kReportedSessionsMax));
}

// Agents and gateways of other releases compute these too.
TEST(PromptHasher, HasFixedValues) {
  PromptHasher hasher("salt", "session");
  hasher.add_text(std::string(1500, 'a'));
  hasher.add_text(std::string(600, 'a'));
  const Prompt prompt = std::move(hasher).finish();
  EXPECT_EQ(prompt,
            (Prompt{2100, {0xc83af3cef7a63ffdU, 0x857405b02d147d57U}, 0x70588d8426d3d2f7U}));
  EXPECT_EQ(files_key({"uid", "source", "r1", "digest"}), 0x7dbaa01a95a0d81fU);
  EXPECT_EQ(PromptScope({"uid", "source", "r1", "digest"}).key_of(0), 0x1891c12269e5abd3U);
}

}  // namespace
}  // namespace dynamod::placement
