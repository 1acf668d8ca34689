// Superseded downloads, busy names and listed failures, on a whole agent.
#include <filesystem>

#include <fmt/format.h>

#include "agent/demand/demand_fixture.h"
#include "protocol/worker/ensure.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

class FetchTest : public DemandTest {
 protected:
  FetchTest() {
    files->before_read = [this](const std::string& directory) {
      return loop.sleep_for(directory.ends_with("slow") ? 20s : 0s);
    };
  }

  using Call = std::shared_ptr<std::optional<http::Response>>;

  Call begin_keep(const CarriedRequest& request) {
    return begin_call({"POST",
                       "/v1/loras",
                       {{"Content-Type", "application/json"}},
                       http::text_body(load_body(request))});
  }

  std::string body_of(const Call& pending) {
    return *pending ? *loop.await(http::read_all(std::move((*pending)->body), 4096)) : "waiting";
  }

  worker::LoraAnswer answer() { return *worker::parse_lora_answer(list()); }

  // Its source is slow from now on.
  CarriedRequest slow_model(const std::string& name) {
    auto before = std::exchange(files->before_read, nullptr);
    CarriedRequest request = model(name, "slow");
    files->before_read = std::move(before);
    return request;
  }
};

TEST(Supersedes, OnlyAnotherSourceOnTheSameTrack) {
  using enum Purpose;
  const std::tuple<Purpose, Purpose, bool> cases[] = {
      {kKept, kKept, true},      {kKept, kDemand, true},   {kKept, kCanary, false},
      {kDemand, kKept, false},   {kDemand, kDemand, true}, {kDemand, kCanary, false},
      {kCanary, kDemand, false}, {kCanary, kKept, false},  {kCanary, kCanary, true}};
  for (const auto& [later, earlier, expected] : cases) {
    const FetchRequest first{"a", "u", {}, earlier};
    EXPECT_EQ(supersedes({"a", "other", {}, later}, first), expected);
    EXPECT_EQ(supersedes({"a", "u", {.revision = "r"}, later}, first), expected);
    EXPECT_EQ(supersedes({"a", "u", {.terms = {.secret = "s"}}, later}, first), expected);
    EXPECT_FALSE(supersedes({"a", "u", {.peers = {"http://p"}}, later}, first));
  }
}

TEST_F(FetchTest, AnotherSourceEndsTheRunningAndTheQueuedDownload) {
  const CarriedRequest slow = slow_model("a");
  const CarriedRequest fast = model("a", "fast");
  const Call running = begin_keep(slow);
  const Call queued = begin_keep(slow);
  loop.run_for(1s);
  ASSERT_EQ(files->open_reads, 1U);
  const Call last = begin_keep(fast);
  loop.run_for(1s);
  EXPECT_THAT(body_of(running), HasSubstr("superseded"));
  EXPECT_THAT(body_of(queued), HasSubstr("superseded"));
  EXPECT_EQ(body_of(last), loaded("a").body);
  EXPECT_EQ(files->open_reads, 0U);
}

TEST_F(FetchTest, AHigherRankIsLeftToTheNextWorkerAndIsNoFailure) {
  stop();
  rank_ceiling = 64;
  start();
  const std::string cache = folder.path() + "/cache";
  const auto of_rank = [this](const std::string& name, const adapter::TestAdapter& content) {
    write_adapter(folder.path() + "/" + name, content);
    revisions[name] = loop.await(store->resolve(uri(name)))->revision;
    return model(name);
  };
  EXPECT_EQ(ask(of_rank("fits", {.rank = 16})), "fetch");
  EXPECT_EQ(ask(of_rank("huge", {.rank = 128})), "failed");
  EXPECT_EQ(ask(of_rank("bad", {.rank = 64, .extra = R"(,"use_dora":true)"})), "failed");
  EXPECT_THAT(adapter::read_room_requests(cache), IsEmpty());

  EXPECT_EQ(ask(of_rank("asked", {.rank = 32})), "elsewhere");
  EXPECT_THAT(adapter::read_room_requests(cache), ElementsAre(adapter::RoomRequest{"asked", 32}));
  const Call kept = begin_keep(of_rank("kept", {.rank = 64}));
  loop.run_for(1h);
  EXPECT_EQ(body_of(kept), "waiting");
  EXPECT_THAT(adapter::read_room_requests(cache), ElementsAre(adapter::RoomRequest{"kept", 64}));
  EXPECT_THAT(in_engine(), Not(::testing::Contains("kept")));
  unload("kept");
  loop.run_for(1s);
  EXPECT_THAT(body_of(kept), HasSubstr("superseded"));
}

TEST_F(FetchTest, AnUnloadOrARevocationEndsADownloadAndListsNoFailure) {
  const CarriedRequest slow = slow_model("a");
  for (const bool revokes : {false, true}) {
    const Call running = begin_keep(slow);
    loop.run_for(1s);
    ASSERT_THAT(answer().adapters, SizeIs(1));
    EXPECT_TRUE(answer().adapters[0].is_busy);
    revokes ? call("POST", "/v1/revocations", R"({"uids":["uid-a"]})").second : unload("a");
    loop.run_for(1s);
    EXPECT_THAT(body_of(running), HasSubstr("superseded"));
    EXPECT_THAT(answer().adapters, IsEmpty());
    EXPECT_EQ(files->open_reads, 0U);
  }
}

TEST_F(FetchTest, ASupersededLoadOnDemandEndsWhenItsLastRequestLeaves) {
  CarriedRequest slow = slow_model("a");
  slow.hold = 5s;
  const Pending waiting = begin(slow);
  EXPECT_EQ(ask(model("a", "fast")), "fetch");
  loop.run_for(1s);
  EXPECT_EQ(files->open_reads, 1U);
  loop.run_for(5s);
  EXPECT_EQ(word_of(waiting), "loading");
  EXPECT_EQ(files->open_reads, 0U);
  EXPECT_THAT(answer().failures, IsEmpty());
}

TEST_F(FetchTest, ADownloadThatAnotherNameSharesGoesOn) {
  const Call first = begin_keep(slow_model("a"));
  const Call second = begin_keep(slow_model("b"));
  loop.run_for(1s);
  unload("a");
  loop.run_for(1min);
  EXPECT_THAT(body_of(first), HasSubstr("superseded"));
  EXPECT_EQ(body_of(second), loaded("b").body);
  EXPECT_FALSE(answer().adapters.at(0).is_busy);
}

TEST_F(FetchTest, AFailedLoadIsListedUntilItsVersionLoadsOrForFiveMinutes) {
  const CarriedRequest request = model("a");
  engine.load_failures[""] = {Error::Kind::kInternal, "out of memory"};
  ASSERT_EQ(ask(request), "failed");
  EXPECT_THAT(answer().failures,
              ElementsAre(worker::VersionFailure{request.version, true, "LoadFailed",
                                                 "Failed to add LoRA 'a': out of memory"}));
  loop.run_for(kFailureRemembered);
  ASSERT_EQ(ask(request), "disk");
  EXPECT_THAT(answer().failures, IsEmpty());

  whole->leases().note_failure(request, lora::EndpointReason::kTimeout, "stalled");
  EXPECT_THAT(answer().failures,
              ElementsAre(worker::VersionFailure{request.version, false, "Timeout", "stalled"}));
  EXPECT_EQ(ask(request), "hit");
  whole->leases().note_success(request);
  EXPECT_THAT(answer().failures, IsEmpty());

  whole->leases().note_failure(request, lora::EndpointReason::kTimeout, "stalled");
  loop.run_for(worker::kFailureListedFor);
  EXPECT_THAT(answer().failures, IsEmpty());
}

TEST_F(FetchTest, AFullCacheIsAFailureThatNamesTheDisk) {
  cache_bytes = 1;
  configure(Naming::kVersioned, 2);
  EXPECT_EQ(ask(model("a")), "elsewhere");
  ASSERT_THAT(answer().failures, SizeIs(1));
  EXPECT_EQ(answer().failures[0].reason, "CapacityExceeded");
  EXPECT_THAT(answer().failures[0].message, HasSubstr("disk"));
}

TEST_F(FetchTest, FailuresAreBoundedAndRedacted) {
  const std::string signed_uri = "https://h/a?signature=hunter2";
  for (std::size_t i = 0; i <= kFailuresMax; ++i) {
    if (i == 1 || i == kFailuresMax) loop.run_for(1ms);
    adapters->failures().add({"a", {fmt::format("{:05}", i), "s"}, signed_uri},
                             {.message = "cannot read " + signed_uri},
                             placement::Refusal{placement::Refusal::Kind::kFailed});
  }
  EXPECT_FALSE(adapters->failures().recent_answer({"a", {"00000", "s"}}));
  EXPECT_TRUE(adapters->failures().recent_answer({"a", {"00001", "s"}}));
  EXPECT_THAT(listing().at("failures").as_array(), SizeIs(worker::kListedFailuresMax));
  EXPECT_EQ(answer().failures.back().version.uid, fmt::format("{:05}", kFailuresMax));
  EXPECT_THAT(list(), Not(HasSubstr("hunter2")));
}

TEST(PeerHints, ReachTheAgentOrAreRefused) {
  const std::string digest = "sha256:" + std::string(64, 'a');
  worker::LoadRequest load{.name = "a", .uri = "s3://b/a", .peers = {"http://10.0.0.1:9090"}};
  load.known_digest = digest;
  const auto read = [&load] {
    return read_load_request("application/json", worker::encode_load_request(load));
  };
  const auto carry = [&load] {
    return read_carried_request(worker::ensure_headers(
        {.name = "a", .uid = "u", .peers = load.peers, .known_digest = load.known_digest}));
  };
  EXPECT_EQ(read(), load);
  EXPECT_EQ(carry().value().peers, load.peers);
  EXPECT_EQ(carry().value().known_digest, digest);
  load.known_digest = "../x";
  EXPECT_EQ(read().error().status, 422);
  EXPECT_FALSE(carry());
  load.known_digest = digest;
  load.peers = {"http://10.0.0.1/path"};
  EXPECT_EQ(read().error().status, 422);
  EXPECT_FALSE(carry());
}

TEST_F(FetchTest, AnIdleCopyGivesWayWhenTheCacheIsSmallerThanTheSlots) {
  ASSERT_EQ(ask(model("first")), "fetch");
  cache_bytes = 2 * store->cache().list()->front().bytes;
  configure(Naming::kVersioned, 8);
  ASSERT_TRUE(acquire(model("first")));
  const LeaseResult busy = acquire(model("busy"));
  EXPECT_EQ(ask(model("third")), "fetch");
  EXPECT_THAT(in_engine(), ElementsAre("busy", "third"));
  EXPECT_THAT(keep(model("kept")), HasSubstr("success"));
  EXPECT_THAT(in_engine(), ElementsAre("busy", "kept"));
  EXPECT_NE(ask(model("fifth")), "fetch");
}

TEST_F(FetchTest, AnUpdateWaitsForTheFilesOfReplacedVersionsToBeReleased) {
  engine.lingering = 1min;
  keep(model("a", "v1"));
  cache_bytes = 2 * store->cache().list()->front().bytes;
  configure(Naming::kVersioned, 8);
  keep(model("a", "v2"));
  const SteadyTime begun = loop.now();
  EXPECT_THAT(keep(model("a", "v3")), HasSubstr("success"));
  EXPECT_GE(loop.now() - begun, 1min);

  const std::string read = encode_json(
      json::object{{"source", json::object{{"uri", model("a", "v4").uri}}}, {"wantsDigest", true}});
  EXPECT_THAT(call("POST", "/v1/resolve", read).second, HasSubstr(R"("digest":)"));

  keep(model("b"));
  loop.run_for(3min);
  const SteadyTime full_at = loop.now();
  EXPECT_THAT(keep(model("c")), HasSubstr("CapacityExceeded"));
  EXPECT_LT(loop.now() - full_at, 1s);
}

TEST_F(FetchTest, ACopyThatGivesWayKeepsItsFilesWhileTheEngineMayReadThem) {
  engine.lingering = 1min;
  const std::string files_of_first =
      store->cache().folder_of(adapter::hex_of_digest(acquire(model("first"))->digest()));
  cache_bytes = store->cache().list()->front().bytes;
  configure(Naming::kVersioned, 8);
  ASSERT_TRUE(acquire(model("first")));
  loop.run_for(2min);
  EXPECT_NE(ask(model("second")), "fetch");
  loop.run_for(50s);
  EXPECT_THAT(in_engine(), ElementsAre());
  EXPECT_TRUE(std::filesystem::exists(files_of_first));
  loop.run_for(20s);
  EXPECT_EQ(ask(model("second")), "fetch");
}

}  // namespace
}  // namespace dynamod::agent
