// How the files reach workers while peers, the operator, the source and disks fail. With even seeds
// the bucket states checksums.
#include "sim/weights/cold_fleet.h"

#include <filesystem>

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class Transfers : public ColdFleet {
 protected:
  Transfers() { create_model("model", {{"uri", "s3://bucket/model"}}); }

  void add_pods(std::size_t count, const WeightsPod& pod = {}) {
    for (std::size_t i = 0; i < count; ++i) {
      add_pod(pod);
      cluster.run_for(cluster.random_duration(400ms));
    }
  }

  std::string any_pod() {
    return pod_names().at(cluster.loop.rng().between(0, pod_names().size() - 1));
  }

  // As a failing disk does it: without a new time of modification.
  static void flip_bit(const std::string& path) {
    const auto modified = std::filesystem::last_write_time(path);
    std::filesystem::permissions(path, std::filesystem::perms::owner_write,
                                 std::filesystem::perm_options::add);
    ASSERT_TRUE(adapter::DiskFile::create(path)->write(100, "!"));
    std::filesystem::last_write_time(path, modified);
  }

  // Each listing reads one byte, to see that the credentials may.
  static constexpr std::uint64_t kProbeBytes = 40;
};

DYNAMOD_SIM_WORKLOAD(Transfers);

TEST_P(Transfers, EightColdWorkersCostOneDownloadAndFewWrites) {
  add_pods(8);
  ASSERT_TRUE(all_start());
  EXPECT_LE(bucket.shard_bytes, all_shard_bytes() + kProbeBytes);
  ASSERT_TRUE(reaches("Verified"));
  EXPECT_FALSE(cluster.has_event("model", "WeightsFailed"));
  EXPECT_EQ(weights().ready_workers, 8);
  EXPECT_EQ(weights().files, static_cast<std::int32_t>(files.size()));
  EXPECT_EQ(cluster.condition("model", "Ready"), "True Verified");
  EXPECT_EQ(pod_condition("w-7"), "True Verified");
  EXPECT_LE(cluster.api.count("apply pods/status"), 2U * 8);
  const std::size_t writes = cluster.status_writes();
  EXPECT_LE(writes, 40U);
  cluster.run_for(5min);
  EXPECT_EQ(cluster.status_writes(), writes);
}

TEST_P(Transfers, ADownloadStartsWithoutFullPausesBetweenOrders) {
  bucket.latency_max = 1ms;
  cluster.run_for(5s);
  cluster.net.set_latency(kApiAddress, 0ms);
  cluster.net.set_latency(address_of(add_pod()), 0ms);
  cluster.run_for(200ms);
  EXPECT_GT(bucket.shard_bytes, kProbeBytes);
}

TEST_P(Transfers, AColdFleetStartsWhilePeersAndTheOperatorDie) {
  add_pods(6);
  for (int step = 0; step < 8; ++step) {
    cluster.run_for(cluster.random_duration(1500ms));
    const std::string pod = any_pod();
    switch (cluster.loop.rng().between(0, 4)) {
      case 0:
        delete_pod(pod);
        add_pod();
        break;
      case 1:
        cluster.kill_operator();
        cluster.start_operator();
        break;
      case 2:
        cluster.net.set_fault(address_of(pod),
                              {.kind = cluster.toss() ? testing::SimFault::Kind::kHang
                                                      : testing::SimFault::Kind::kCutBody,
                               .times = 3});
        break;
      default:
        kill_agent(pod);
        cluster.run_for(cluster.random_duration(cluster.toss() ? 1s : 15s));
        start_agent(pod);
    }
  }
  ASSERT_TRUE(all_start());
  EXPECT_TRUE(reaches("Verified"));
  EXPECT_LE(bucket.shard_bytes, 4 * all_shard_bytes());
}

TEST_P(Transfers, TheFilesOfADeadReaderGoToAnother) {
  add_pods(3);
  cluster.run_for(cluster.random_duration(2s));
  kill_agent("w-0");
  cluster.run_for(2min);
  EXPECT_TRUE(is_ready("w-1") && is_ready("w-2"));
  EXPECT_EQ(weights().reason, "Unreachable");
  EXPECT_THAT(weights().message, HasSubstr("w-0"));
}

TEST_P(Transfers, AWorkerAtRestIsUnreachableOnlyAfterRepeatedFailures) {
  using Kind = testing::SimFault::Kind;
  const std::string address = address_of(add_pod());
  ASSERT_TRUE(all_start());
  ASSERT_TRUE(reaches("Verified"));
  cluster.run_for(1min);
  const std::size_t writes = cluster.status_writes();
  cluster.net.set_fault(address, {.kind = Kind::kRefuse, .times = 2});
  cluster.run_for(2min);
  EXPECT_EQ(cluster.status_writes(), writes);

  cluster.net.set_fault(address, {.kind = Kind::kAnswer, .answer = {500, "text/plain", "no", ""}});
  cluster.run_for(45s);
  EXPECT_EQ(weights().reason, "Unreachable");
  EXPECT_THAT(weights().message, HasSubstr("answers with an error"));
}

TEST_P(Transfers, ANewWorkerStartsWhileTheSourceIsDown) {
  add_pods(1);
  ASSERT_TRUE(all_start());
  if (cluster.toss()) {
    bucket.status = 503;
  } else {
    bucket.latency_max = 1000h;
  }
  add_pods(2);
  EXPECT_TRUE(all_start(1min));
}

TEST_P(Transfers, PeersGiveNothingThatTheSourceRefuses) {
  add_pods(1);
  ASSERT_TRUE(all_start());
  bucket.status = 403;
  const std::string late = add_pod();
  ASSERT_TRUE(reaches("SourceDenied"));
  EXPECT_FALSE(is_ready(late));
  EXPECT_EQ(pod_condition(late), "False SourceDenied");
  EXPECT_EQ(pod_condition("w-0"), "True Verified");
  bucket.status = 200;
  EXPECT_TRUE(all_start());
}

TEST_P(Transfers, EachServiceAccountCostsOneDownload) {
  add_pods(2);
  add_pods(2, {.account = "other"});
  ASSERT_TRUE(all_start());
  EXPECT_GE(bucket.shard_bytes, 2 * all_shard_bytes());
  EXPECT_LE(bucket.shard_bytes, 2 * all_shard_bytes() + kProbeBytes);
}

TEST_P(Transfers, PodsOnOneVolumeKeepOneCopy) {
  add_pods(3, {.volume = "shared"});
  ASSERT_TRUE(all_start());
  EXPECT_LE(bucket.shard_bytes, all_shard_bytes() + kProbeBytes);
}

TEST_P(Transfers, APodThatCannotReadTheSourceLeavesASharedVolumeToAnother) {
  add_pod({.volume = "shared"});
  ASSERT_TRUE(
      cluster.run_until([this] { return bucket.shard_bytes > all_shard_bytes() / 4; }, 1min));
  lose_source("w-0");
  add_pod({.volume = "shared"});
  cluster.run_for(5min);
  EXPECT_EQ(engine_files("w-1"), files);
}

TEST_P(Transfers, AFileThatChangesAfterItsDownloadIsFetchedAgain) {
  add_pod();
  ASSERT_TRUE(
      cluster.run_until([this] { return bucket.shard_bytes > all_shard_bytes() * 3 / 4; }, 1min));
  const std::string partial = volume_of("w-0") + "/partial/";
  ASSERT_TRUE(adapter::write_small(
      partial + adapter::list_folder(partial)->front() + "/config.json", "[]"));
  EXPECT_TRUE(all_start());
}

// A download follows no link, so a link stands for a file that the disk cannot create. It stays in
// place only if it looks like the rest of a download that has a checksum.
TEST_P(Transfers, AnErrorOfTheDiskIsNotBlamedOnTheSource) {
  bucket.web.has_digests = true;
  add_pod();
  ASSERT_TRUE(
      cluster.run_until([this] { return bucket.shard_bytes > all_shard_bytes() / 4; }, 1min));
  const std::string partial = volume_of("w-0") + "/partial/";
  const std::string folder = partial + adapter::list_folder(partial)->front() + "/";
  for (const auto& [name, content] : files) {
    const std::filesystem::path path = folder + name;
    if (std::filesystem::exists(path)) continue;
    std::filesystem::create_directories(path.parent_path());
    std::filesystem::create_symlink("nowhere", path);
    ASSERT_TRUE(adapter::write_small(path.string() + ".parts", ""));
  }
  EXPECT_TRUE(reaches("VolumeFailed"));
}

TEST_P(Transfers, AKilledAgentResumes) {
  add_pod();
  ASSERT_TRUE(
      cluster.run_until([this] { return bucket.shard_bytes > all_shard_bytes() * 3 / 4; }, 1min));
  kill_agent("w-0");
  start_agent("w-0");
  ASSERT_TRUE(all_start());
  EXPECT_LE(bucket.shard_bytes, all_shard_bytes() * 3 / 2);
}

TEST_P(Transfers, ARestartedAgentNeedsNeitherTheOperatorNorTheSource) {
  add_pod();
  ASSERT_TRUE(all_start());
  cluster.kill_operator();
  bucket.status = 503;
  kill_agent("w-0");
  start_agent("w-0");
  EXPECT_TRUE(all_start(1s));
}

TEST_P(Transfers, ABitThatTheSourceFlipsIsAFailureUntilItEnds) {
  bucket.web.has_digests = true;
  bucket.damaged = "model-11.safetensors";
  add_pods(3);
  ASSERT_TRUE(reaches("DownloadFailed"));
  for (int second = 0; second < 60; ++second) {
    cluster.run_for(1s);
    ASSERT_EQ(weights().reason, "DownloadFailed");
  }
  EXPECT_THAT(weights().message, HasSubstr("model-11.safetensors"));
  for (const std::string& pod : pod_names()) EXPECT_TRUE(engine_files(pod).empty());
  bucket.damaged.clear();
  EXPECT_TRUE(all_start(10min));
}

TEST_P(Transfers, WithoutChecksumsThePinnedDigestCatchesAFlippedBit) {
  bucket.web.has_digests = false;
  add_pod();
  ASSERT_TRUE(all_start());
  delete_pod("w-0");
  bucket.damaged = "model-11.safetensors";
  add_pods(4);
  ASSERT_TRUE(reaches("DigestMismatch"));
  EXPECT_FALSE(is_ready("w-1"));
  bucket.damaged.clear();
  EXPECT_TRUE(all_start(30min));
}

TEST_P(Transfers, APeersDamagedOrMissingFileComesFromElsewhere) {
  add_pod();
  ASSERT_TRUE(all_start());
  flip_bit(cached_path("w-0", "model-03.safetensors"));
  const std::string late = add_pod();
  bucket.shard_bytes = 0;
  cluster.run_for(1min);
  EXPECT_EQ(engine_files(late), files);
  EXPECT_LE(bucket.shard_bytes, files.at("model-03.safetensors").size() + kProbeBytes);
}

TEST_P(Transfers, ANewPodRepairsItsVolume) {
  add_pod({.volume = "claim"});
  ASSERT_TRUE(all_start());
  flip_bit(cached_path("w-0", "model-03.safetensors"));
  std::filesystem::remove(cached_path("w-0", "more/model-06.safetensors"));
  delete_pod("w-0");
  bucket.shard_bytes = 0;
  add_pod({.volume = "claim"});
  ASSERT_TRUE(all_start());
  EXPECT_LE(bucket.shard_bytes, all_shard_bytes() / 4);
}

TEST_P(Transfers, AFileThatVanishesUnderARunningWorkerIsHiddenAndFetchedAgain) {
  add_pod();
  ASSERT_TRUE(all_start());
  bucket.status = 503;
  std::filesystem::remove(cached_path("w-0", "model-03.safetensors"));
  ASSERT_TRUE(reaches("SourceUnavailable"));
  EXPECT_TRUE(engine_files("w-0").empty());
  bucket.status = 200;
  bucket.shard_bytes = 0;
  ASSERT_TRUE(all_start());
  EXPECT_LE(bucket.shard_bytes, all_shard_bytes() / 4);
}

TEST_P(Transfers, AModelThatDoesNotFitIsRefusedBeforeTheDownload) {
  add_pod({.room_bytes = 1000});
  ASSERT_TRUE(reaches("NoSpace"));
  EXPECT_THAT(weights().message, HasSubstr("set dynamod.dev/weights-size to at least 17Mi"));
  EXPECT_EQ(cluster.condition("model", "Ready"), "False NoSpace");
  EXPECT_LE(bucket.shard_bytes, kProbeBytes);
}

TEST_P(Transfers, ASlowDownloadIsNoFailureAndAStalledOneIs) {
  bucket.latency_max = 20s;
  add_pod();
  ASSERT_TRUE(reaches("Downloading"));
  for (int second = 0; second < 60; ++second) {
    cluster.run_for(1s);
    ASSERT_EQ(weights().reason, "Downloading");
  }
  EXPECT_GT(weights().workers.at(0).source_bytes, 0);
  bucket.latency_max = 1000h;
  cluster.run_for(2min);
  EXPECT_THAT(weights().reason, ::testing::AnyOf("DownloadFailed", "SourceUnavailable"));
}

}  // namespace
}  // namespace dynamod::sim
