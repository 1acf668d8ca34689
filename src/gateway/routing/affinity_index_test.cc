// What a gateway knows of prefixes, disks and sessions, from reports and from its own requests.
#include "gateway/routing/affinity_index.h"

#include <cstdint>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::gateway {
namespace {

class AffinityIndexTest : public ::testing::Test {
 protected:
  void report(WorkerId id, placement::WorkReport work = {}) {
    index_.apply(id, {.is_ready = true, .work = std::move(work)});
  }

  // The first `count` blocks of prompt_.
  [[nodiscard]] std::vector<std::uint64_t> keys(std::size_t count) const {
    std::vector<std::uint64_t> some(count);
    for (std::size_t block = 0; block < count; ++block) some[block] = key(prompt_.blocks[block]);
    return some;
  }

  [[nodiscard]] std::uint64_t key(std::uint64_t hash) const {
    return placement::PromptScope(version_).key_of(hash);
  }

  [[nodiscard]] Affinity of(WorkerId id) const {
    std::vector<Candidate> all(200);
    index_.look_up(prompt_, version_, all);
    return all[id].affinity;
  }

  [[nodiscard]] std::size_t cached(WorkerId id) const {
    return of(id).cached_bytes / placement::kBlockBytes;
  }

  AffinityIndex index_;
  placement::Version version_{"uid", "source", "r1"};
  placement::Prompt prompt_{.size_bytes = 3500, .blocks = {11, 12, 13}, .session = 7};
};

TEST_F(AffinityIndexTest, MatchesEachWorkersLongestPrefixOfOneVersion) {
  report(0, {.blocks = {keys(1)}});
  report(63, {.blocks = {keys(3)}});
  report(199, {.blocks = {keys(3)}});
  report(199, {.blocks = {.removed = {key(12)}}});
  EXPECT_EQ(cached(0), 1);
  EXPECT_EQ(cached(1), 0);
  EXPECT_EQ(cached(63), 3);
  EXPECT_EQ(cached(199), 1);
  version_.digest = "sha256:other";
  EXPECT_EQ(cached(63), 0);
}

TEST_F(AffinityIndexTest, ASnapshotReplacesOneWorkersBlocks) {
  report(0, {.blocks = {keys(3)}});
  report(1, {.blocks = {keys(3)}});
  index_.apply(0, {.is_snapshot = true, .work = placement::WorkReport{.blocks = {keys(1)}}});
  EXPECT_EQ(cached(0), 1);
  EXPECT_EQ(cached(1), 3);
}

TEST_F(AffinityIndexTest, ItsOwnRequestCountsUntilTheAgentHasHadTimeToReportIt) {
  report(0, {.blocks = {keys(1)}});
  index_.note_request(0, prompt_, version_);
  report(0);
  EXPECT_EQ(cached(0), 3);
  report(0);
  EXPECT_EQ(cached(0), 1);
}

TEST_F(AffinityIndexTest, FilesAreReportedOrFollowFromAnEviction) {
  const std::vector<std::uint64_t> files{placement::files_key(version_)};
  report(0, {.files = {files}});
  index_.note_eviction(1, version_);
  EXPECT_EQ(of(0).presence, Presence::kOnDisk);
  EXPECT_EQ(of(1).presence, Presence::kOnDisk);
  report(1, {.files = {.removed = files}});
  EXPECT_EQ(of(1).presence, Presence::kAbsent);
}

TEST_F(AffinityIndexTest, OnlyASessionsLastWorkerHasTheBonus) {
  index_.note_request(0, prompt_, version_);
  EXPECT_EQ(of(0).bonus, kSessionBonus);
  report(1, {.sessions = {key(prompt_.session)}});
  EXPECT_EQ(of(0).bonus, Duration::zero());
  EXPECT_EQ(of(1).bonus, kSessionBonus);
}

TEST_F(AffinityIndexTest, IsBoundedAndForgetsARemovedWorker) {
  for (std::uint64_t id = 1; id <= kSessionsMax + 100; ++id) {
    index_.note_request(0, {.blocks = {id}, .session = id}, version_);
  }
  placement::WorkReport flood;
  for (std::uint64_t id = 0; id < 2 * placement::kCachedBlocksMax; ++id) {
    flood.blocks.added.push_back(id);
    flood.files.added.push_back(id);
  }
  report(0, flood);
  EXPECT_EQ(index_.size(), kSessionsMax + kUnreportedBlocksMax + placement::kCachedBlocksMax +
                               placement::kCachedFilesMax);
  index_.forget(0);
  EXPECT_EQ(index_.size(), 0);
}

}  // namespace
}  // namespace dynamod::gateway
