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
  EXPECT_EQ(reads(std::vector<Peer>(7, {"a", ".."})), 1U);
}

TEST(ChooseHolders, NamesOnlyReachablePeersWithEveryFile) {
  const std::vector<Peer> peers = {{"a", "vv"}, {"b", "v."}, {"c", "vv"}, {"d", ""}, {"e", "vv"}};
  EXPECT_THAT(choose_holders(worker_with("", {{"c"}}), peers, 1), ::testing::ElementsAre("e", "a"));
}

}  // namespace
}  // namespace dynamod::weights
