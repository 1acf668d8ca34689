// Origins are written as one letter a file: '-' for none, 'S' for the source, else the peer's name.
#include "protocol/weights/assignment.h"

#include <gmock/gmock.h>

namespace dynamod::weights {
namespace {

Report worker_with(std::string files, std::vector<BadPeer> bad_peers = {}) {
  Report report{.found = {.files = files.size(), .size_bytes = 1000 * files.size()}};
  report.files = std::move(files);
  report.can_read = true;
  report.bad_peers = std::move(bad_peers);
  return report;
}

struct Peer {
  std::string address;
  std::string files;
  bool is_behind = false;
};

FileBoard board_of(std::size_t files, const std::vector<Peer>& peers) {
  FileBoard board(files);
  for (const Peer& peer : peers) board.set(peer.address, peer.files, peer.is_behind);
  return board;
}

Origins assign_files(const Report& report, std::vector<Peer> peers, std::uint64_t seed) {
  peers.push_back({"self", report.files});
  return board_of(report.files.size(), peers).assign("self", report, seed);
}

std::string origins_of(const Report& report, const std::vector<Peer>& peers) {
  const Origins origins = assign_files(report, peers, 0);
  std::string text;
  for (const int origin : origins.files) {
    text += origin >= 0 ? origins.peers.at(static_cast<std::size_t>(origin))
                        : (origin == kFromSource ? "S" : "-");
  }
  return text;
}

TEST(AssignFiles, FollowsTheTable) {
  struct Case {
    const char* rule;
    Report report;
    std::vector<Peer> peers;
    const char* origins;
  };

  const std::vector<Case> cases = {
      {"a lone worker reads everything", worker_with("...."), {}, "SSSS"},
      {"it has nothing to get for what it has or copies", worker_with("vc.r"), {}, "--SS"},
      {"cold workers share the reading", worker_with("...."), {{"a", "...."}}, "SS--"},
      {"it waits for a peer's claims", worker_with("...."), {{"a", "rr.."}}, "--SS"},
      {"it waits for a peer's copy", worker_with(".."), {{"a", "cc"}}, "--"},
      {"it keeps its claims", worker_with("rr.."), {{"a", "r..."}}, "SS--"},
      {"a holder replaces a claim", worker_with("r."), {{"a", "vv"}}, "aa"},
      {"an idle worker takes over", worker_with("...."), {{"a", "rrrr", true}}, "--SS"},
      {"a busy one does not", worker_with("r..."), {{"a", ".rrr", true}}, "S---"},
      {"a slow source gets no third reader",
       worker_with("."),
       {{"a", "r", true}, {"b", "r", true}},
       "-"},
      {"a worker that has left counts no more", worker_with(".."), {{"a", "vr"}, {"a", ""}}, "SS"},
      {"holders take turns", worker_with("...."), {{"a", "vvvv"}, {"b", "vvvv"}}, "abab"},
      {"an unreachable peer neither holds nor claims",
       worker_with("..", {{"a"}}),
       {{"a", "vr"}},
       "SS"},
      {"a damaged file comes from another holder",
       worker_with("..", {{"a", 0}}),
       {{"a", "vv"}, {"b", "v."}},
       "ba"},
      {"or from the source", worker_with("..", {{"a", 0}}), {{"a", "vv"}}, "Sa"},
      {"a peer with other files is ignored", worker_with(".."), {{"a", "vvv"}}, "SS"},
      {"a worker that knows no files gets none", worker_with(""), {{"a", "vv"}}, ""},
  };
  for (const Case& one : cases)
    EXPECT_EQ(origins_of(one.report, one.peers), one.origins) << one.rule;
}

TEST(AssignFiles, AssignsNothingToAWorkerThatCannotReadTheSource) {
  Report report = worker_with("..");
  report.can_read = false;
  EXPECT_EQ(origins_of(report, {{"a", "v."}}), "a-");
}

TEST(AssignFiles, LeavesLargeFilesForWorkersThatStartLater) {
  Report report = worker_with("r.........");
  report.found.size_bytes = 50'000'000'000;
  EXPECT_EQ(origins_of(report, {}), "SSSSSS----");
}

TEST(AssignFiles, GivesEachFileToOneOfManyColdWorkers) {
  const std::vector<std::string> names = {"a", "b", "c", "d", "e", "f", "g", "h"};
  std::vector<std::string> files(names.size(), std::string(300, kFileMissing));
  for (std::size_t self = 0; self < names.size(); ++self) {
    std::vector<Peer> peers;
    for (std::size_t other = 0; other < names.size(); ++other) {
      if (other != self) peers.push_back({names[other], files[other]});
    }
    note_claims(assign_files(worker_with(files[self]), peers, self), files[self]);
  }
  for (std::size_t file = 0; file < 300; ++file) {
    const auto claims = [file](const std::string& one) { return one[file] == kFileClaimed; };
    ASSERT_EQ(std::ranges::count_if(files, claims), 1) << file;
  }
}

TEST(AssignFiles, SharesTheConcurrentReadsAmongColdWorkers) {
  const auto reads = [](const std::vector<Peer>& peers) {
    return assign_files(worker_with(".."), peers, 0).reads_at_once;
  };
  EXPECT_EQ(reads({{"a", "vv"}}), 4U);
  EXPECT_EQ(reads({{"a", "v."}}), 2U);
  EXPECT_EQ(reads({{"a", ".."}, {"b", ".."}, {"c", ".."}, {"d", ".."}}), 1U);
}

TEST(AssignFiles, FollowsTheCoresAndTheMemoryOfTheAgent) {
  constexpr std::uint64_t kMebibyte = 1 << 20;
  EXPECT_EQ(files_at_once(1, 64 * kMebibyte), 4U);
  EXPECT_EQ(files_at_once(12, 512 * kMebibyte), 12U);
  EXPECT_EQ(files_at_once(96, UINT64_MAX), 32U);
  Report report = worker_with(std::string(30, '.'));
  report.found.size_bytes = 150'000 * kMebibyte;
  report.files_at_once = files_at_once(96, 512 * kMebibyte);
  const Origins origins = assign_files(report, {}, 0);
  EXPECT_EQ(origins.reads_at_once, 16U);
  EXPECT_EQ(std::ranges::count(origins.files, kFromSource), 18);
  EXPECT_EQ(parse_report(encode_report({.files_at_once = 16}))->files_at_once, 16U);
  EXPECT_EQ(parse_report(R"({"reason": "Resolving"})")->files_at_once, 4U);
}

TEST(ChooseHolders, NamesOnlyReachablePeersWithEveryFile) {
  const std::vector<Peer> peers = {{"a", "vv"}, {"b", "v."}, {"c", "vv"}, {"d", ""}, {"e", "vv"}};
  EXPECT_THAT(board_of(2, peers).holders("self", worker_with("", {{"c"}}), 1),
              ::testing::ElementsAre("e", "a"));
}

TEST(ReaderPace, IsBehindOnlyIfItIsSlowAndFarFromDone) {
  const auto is_behind = [](std::uint64_t size_mb, std::uint64_t mb_in_10_s, double best_rate) {
    Report report = worker_with("r");
    report.found.size_bytes = size_mb * 1'000'000;
    ReaderPace pace;
    pace.observe(report, SteadyTime());
    EXPECT_FALSE(pace.is_behind(best_rate));
    report.done_bytes = report.source_bytes = mb_in_10_s * 1'000'000;
    pace.observe(report, SteadyTime() + std::chrono::seconds(10));
    return pace.is_behind(best_rate);
  };
  EXPECT_TRUE(is_behind(5000, 1, 0));
  EXPECT_TRUE(is_behind(5000, 100, 1e8));
  EXPECT_FALSE(is_behind(5000, 100, 2e7));
  EXPECT_FALSE(is_behind(200, 100, 1e8));
}

}  // namespace
}  // namespace dynamod::weights
