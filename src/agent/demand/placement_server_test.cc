// The routes that gateways, the operator and the kubelet call.
#include "agent/demand/demand_fixture.h"
#include "base/text/url.h"
#include "protocol/placement/capabilities.h"
#include "protocol/worker/ensure.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using placement::CopyState;
using placement::HoldingsUpdate;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

http::Headers headers_of(const CarriedRequest& request) {
  http::Headers headers;
  headers.set(placement::kModelHeader, percent_encode(request.model));
  headers.set(placement::kUidHeader, percent_encode(request.version.uid));
  headers.set(placement::kSourceHeader, request.version.source);
  headers.set(placement::kRevisionHeader, percent_encode(request.version.revision));
  headers.set(placement::kUriHeader, percent_encode(request.uri));
  return headers;
}

Async<> read_updates(std::unique_ptr<http::Body> stream, std::vector<HoldingsUpdate>* updates) {
  for (;;) {
    CO_TRY(const std::optional<std::string> piece, co_await stream->next());
    if (!piece) co_return Result<>();
    for (std::size_t begin = 0; begin < piece->size();) {
      const std::size_t end = piece->find('\n', begin) + 1;
      updates->push_back(*placement::parse_update(piece->substr(begin, end - begin)));
      begin = end;
    }
  }
}

class PlacementRoutesTest : public DemandTest {
 protected:
  ~PlacementRoutesTest() override { loop.await(callers.stop()); }

  http::Response open_holdings() { return std::move(**begin_call({.target = "/v1/holdings"})); }

  void follow() {
    callers.spawn("follow", read_updates(open_holdings().body, &updates));
    loop.settle();
  }

  // What a reader of all updates knows of each name.
  [[nodiscard]] std::map<std::string, placement::Copy> view() const {
    std::map<placement::Version, placement::Copy> versions;
    for (const HoldingsUpdate& update : updates) {
      for (const placement::Copy& copy : update.copies) versions[copy.version] = copy;
    }
    std::map<std::string, placement::Copy> copies;
    for (const auto& [version, copy] : versions) {
      if (copy.state != CopyState::kGone || !copies.contains(copy.name)) copies[copy.name] = copy;
    }
    return copies;
  }

  auto begin_ensure(const CarriedRequest& request) {
    return begin_call({.method = "POST", .target = "/v1/ensure", .headers = headers_of(request)});
  }

  std::vector<HoldingsUpdate> updates;
};

TEST(CarriedRequest, RefusesMalformedHeaders) {
  const CarriedRequest good{"a b", {"u", sha256_hex("s3://b/x"), "r"}, "s3://b/x"};
  EXPECT_EQ(read_carried_request(headers_of(good)), good);
  EXPECT_EQ(read_carried_request({}), CarriedRequest());
  EXPECT_EQ(read_carried_request({{"x-dynamod-hold-ms", "999999999"}})->hold, kHoldMax);
  const std::vector<std::pair<std::string_view, std::string>> cases{
      {placement::kModelHeader, ""},    {placement::kModelHeader, "%zz"},
      {placement::kModelHeader, "%ff"}, {placement::kUidHeader, std::string(1025, 'u')},
      {placement::kSourceHeader, ""},   {placement::kSourceHeader, "another"},
      {placement::kHoldHeader, "-1"},   {placement::kHoldHeader, "1s"}};
  for (const auto& [name, value] : cases) {
    http::Headers headers = headers_of(good);
    headers.set(name, value);
    EXPECT_THAT(read_carried_request(headers).error().message, HasSubstr(name)) << value;
  }
}

TEST_F(PlacementRoutesTest, HoldingsBeginWithASnapshotAndReportChangesAtOnce) {
  keep(model("kept"));
  follow();
  ASSERT_THAT(updates, SizeIs(1));
  EXPECT_TRUE(updates[0].is_snapshot && updates[0].is_ready);
  EXPECT_EQ(updates[0].kept_adapters, 1U);
  EXPECT_EQ(updates[0].base_model, "tiny");
  EXPECT_THAT(updates[0].capabilities, Contains("carry"));
  const std::string content = string_at(listing().at("adapters").at(0), "digest");
  placement::Version loaded = model("kept").version;
  loaded.digest = content;
  EXPECT_THAT(updates[0].copies,
              ElementsAre(placement::Copy{
                  .version = loaded, .name = "kept", .is_kept = true, .content = content}));
  engine.latency = 1s;
  Pending request = begin(model("a"));
  loop.run_for(1ms);
  EXPECT_EQ(view().at("a").state, CopyState::kLoading);
  EXPECT_EQ(view().at("a").requests, 1U);
  loop.run_for(1s);
  EXPECT_EQ(view().at("a").state, CopyState::kLoaded);
  request.reset();
  ask(model("b"));
  unload("kept");
  engine.state = engine::EngineState::kStarting;
  loop.run_for(6s);
  EXPECT_EQ(view().at("a").state, CopyState::kGone);
  EXPECT_EQ(view().at("kept").state, CopyState::kGone);
  EXPECT_FALSE(updates.back().is_ready);
  EXPECT_EQ(updates.back().requests + updates.back().kept_adapters, 0U);
  for (std::size_t i = 0; i < updates.size(); ++i) {
    EXPECT_EQ(updates[i].sequence, updates[0].sequence + i);
  }
}

TEST_F(PlacementRoutesTest, CountsAreCoalescedAndSilenceIsShort) {
  ask(model("a"));
  follow();
  for (int i = 0; i < 1000; ++i) {
    const LeaseResult lease = acquire(model("a"));
    loop.run_for(1ms);
  }
  EXPECT_NEAR(static_cast<double>(updates.size()), 11, 1);
  loop.run_for(1s);
  updates.clear();
  loop.run_for(5 * placement::kHeartbeatInterval);
  EXPECT_THAT(updates, SizeIs(5));
}

TEST_F(PlacementRoutesTest, ASnapshotLacksWhatDynamosWorkerHasLostSinceTheLastPoll) {
  for (const bool has_restarted : {false, true}) {
    engine.instance_id = 1;
    configure_dynamo(8, Naming::kVersioned);
    keep(model("kept"));
    ask(model("a"));
    loop.run_for(1s);
    if (has_restarted) engine.held.clear();
    engine.instance_id = has_restarted ? 2 : 0;  // A reading that fails gives 0.
    const auto response = begin_call({.target = "/v1/holdings"});
    while (!response->has_value()) loop.run_for(10ms);
    updates.clear();
    callers.spawn("follow", read_updates(std::move((*response)->body), &updates));
    loop.settle();
    const auto is_loaded = [](const placement::Copy& copy) {
      return copy.name == "a" && copy.state == CopyState::kLoaded;
    };
    EXPECT_EQ(std::ranges::any_of(updates.at(0).copies, is_loaded), !has_restarted);
    EXPECT_EQ(updates.at(0).instance.id, has_restarted ? 2U : 1U);
  }
}

TEST_F(PlacementRoutesTest, ASnapshotGainsTheBatchSizeOfDynamosWorkerAndKeepsIt) {
  engine.instance_id = 1;
  configure_dynamo(8, Naming::kVersioned);
  loop.run_for(1s);
  for (const std::uint32_t stated : {64U, 0U}) {
    engine.sequences = stated;
    const auto response = begin_call({.target = "/v1/holdings"});
    while (!response->has_value()) loop.run_for(10ms);
    updates.clear();
    callers.spawn("follow", read_updates(std::move((*response)->body), &updates));
    loop.settle();
    EXPECT_EQ(updates.at(0).instance.sequences, 64U);
  }
}

TEST_F(PlacementRoutesTest, AGatewayIsRememberedForFiveMinutes) {
  (void)open_holdings();
  loop.run_for(4min);
  EXPECT_TRUE(true_in(listing(), "gateway"));
  loop.run_for(2min);
  EXPECT_FALSE(true_in(listing(), "gateway"));
}

TEST_F(PlacementRoutesTest, ASlowReaderIsDroppedAndReadersAreLimited) {
  CarriedRequest request = model("a");
  request.version.uid = std::string(1000, 'u');
  const http::Response slow = open_holdings();
  for (int i = 0; i < 1000; ++i) {
    ask(request);
    loop.run_for(100ms);
  }
  EXPECT_FALSE(loop.await(slow.body->next()));
  std::vector<http::Response> readers;
  for (std::size_t i = 0; i < kHoldingsReadersMax; ++i) readers.push_back(open_holdings());
  EXPECT_EQ(readers.back().status, 200);
  EXPECT_EQ(open_holdings().status, 503);
}

TEST_F(PlacementRoutesTest, ARevokedModelIsRefusedAndDroppedWhenIdle) {
  Pending running = begin(model("a"));
  engine.latency = 5s;
  const Pending held = begin(model("b"));
  EXPECT_EQ(call("POST", "/v1/revocations", R"({"uids":["uid-a","uid-b"]})").first, 200);
  loop.settle();
  EXPECT_EQ(word_of(held), "revoked");
  EXPECT_EQ(ask(model("a")), "revoked");
  loop.run_for(6s);
  EXPECT_THAT(in_engine(), ElementsAre("a"));
  running.reset();
  loop.run_for(1ms);
  EXPECT_THAT(in_engine(), IsEmpty());
}

TEST(Revocations, ForgetTheOldestFirst) {
  Revocations revocations;
  for (std::size_t i = 0; i <= kRevocationsMax; ++i) revocations.add(std::to_string(i));
  EXPECT_FALSE(revocations.contains("0"));
  EXPECT_TRUE(revocations.contains("1"));
}

TEST_F(PlacementRoutesTest, ResolvesWithoutLoading) {
  const auto resolve = [this](const std::string& name) {
    return call("POST", "/v1/resolve", R"({"source":{"uri":")" + uri(name) + "\"}}").second;
  };
  const std::string revision = model("a").version.revision;
  EXPECT_EQ(resolve("a"), R"({"status":"success","revision":")" + revision + R"(","rank":2})");
  write_adapter(folder.path() + "/big", {.rank = 64});
  EXPECT_THAT(resolve("big"), HasSubstr(R"("reason":"RankTooHigh")"));
  EXPECT_THAT(resolve("none"), HasSubstr(R"("reason":"SourceNotFound")"));
  EXPECT_THAT(*store->cache().list(), IsEmpty());
  EXPECT_THAT(engine.calls, IsEmpty());
}

TEST_F(PlacementRoutesTest, AListingReadsAndChecksNoFile) {
  const auto list_only = [this](const std::string& name) {
    const std::string body = R"({"listOnly":true,"source":{"uri":")" + uri(name) + "\"}}";
    return call("POST", "/v1/digest", body);
  };
  write_adapter(folder.path() + "/big", {.rank = 64});
  EXPECT_EQ(list_only("big").first, 200);
  EXPECT_THAT(list_only("none").second, HasSubstr(R"("reason":"SourceNotFound")"));
  EXPECT_THAT(*store->cache().list(), IsEmpty());
}

TEST_F(PlacementRoutesTest, RefusesBadCalls) {
  EXPECT_EQ(call("POST", "/v1/resolve", "{bad").first, 400);
  EXPECT_EQ(call("POST", "/v1/resolve", "{}").first, 422);
  EXPECT_EQ(call("POST", "/v1/revocations", R"({"uids":[1]})").first, 422);
  EXPECT_EQ(call("POST", "/v1/revocations", std::string(2 << 20, ' ')).first, 413);
  EXPECT_EQ(call("POST", "/v1/ensure").first, 400);
  EXPECT_EQ(call("POST", "/v1/drain").first, 405);
  EXPECT_EQ(call("POST", "/v1/loras", R"({"lora_name":"a","source":{"uri":"u"},"uid":1})").first,
            422);
}

TEST_F(PlacementRoutesTest, AnEnsuredCopyIsSparedForItsRequest) {
  configure_dynamo(1);
  EXPECT_THAT(list(), ::testing::Not(HasSubstr("carry")));
  EXPECT_EQ((*begin_ensure(model("a")))->headers.get(placement::kLoadHeader), "fetch");
  const auto next = begin_ensure(model("b"));
  loop.run_for(kEnsuredFor - 1ms);
  EXPECT_THAT(in_engine(), ElementsAre("a"));
  loop.run_for(1s);
  EXPECT_EQ((*next)->status, 200);
  EXPECT_EQ((*begin_ensure(without_uri(model("a"))))->headers.get(placement::kRefusalHeader),
            "elsewhere");
}

TEST_F(PlacementRoutesTest, EnsureWithoutAUriUnloadsAnotherVersionUnlessItOnlyReportsUse) {
  configure_dynamo(2);
  ASSERT_TRUE(acquire(model("a")));
  const auto ensure = [this](const CarriedRequest& request, const char* hold_ms) {
    http::Headers headers = headers_of(without_uri(request));
    headers.set(placement::kHoldHeader, hold_ms);
    const auto response =
        begin_call({.method = "POST", .target = "/v1/ensure", .headers = headers});
    loop.run_for(10s);
    return (*response)->status;
  };
  EXPECT_EQ(ensure(model("a"), "1000"), 200);
  EXPECT_EQ(ensure(model("a", "next"), "0"), 503);
  EXPECT_THAT(in_engine(), ElementsAre("a"));
  EXPECT_EQ(ensure(model("a", "next"), "1000"), 503);
  EXPECT_TRUE(in_engine().empty());
}

TEST_F(PlacementRoutesTest, WhatAFrontendCanReachIsReportedUnderOneVersion) {
  configure_dynamo(2);
  CarriedRequest recreated = model("a");
  recreated.version.uid = "recreated";
  begin_ensure(model("a"));
  begin_ensure(recreated);
  EXPECT_THAT(reported_as_requested(), ElementsAre(placement::Copy{recreated.version, "a"}));
  call("POST", "/v1/revocations", R"({"uids":["recreated"]})");
  loop.run_for(kEnsuredFor - 1ms);
  EXPECT_THAT(reported(), SizeIs(1));
  loop.run_for(1s);
  EXPECT_THAT(reported(), IsEmpty());
  EXPECT_THAT(engine.calls, ElementsAre("load a", "unload a"));
}

TEST_F(PlacementRoutesTest, ADrainWaitsForRequestsAndForCopiesThatMove) {
  configure(Naming::kVersioned, 4);
  keep(model("moves"));
  load("stays", uri("one"));
  follow();
  const auto drained = begin_call({.target = "/v1/drain"});
  loop.run_for(1min);
  EXPECT_TRUE(updates.back().is_draining);
  EXPECT_EQ(ask(model("cold")), "elsewhere");
  EXPECT_FALSE(*drained);
  Pending running = begin({"stays"});
  unload("moves");
  loop.run_for(kDrainLimit);
  EXPECT_FALSE(*drained);
  running.reset();
  loop.settle();
  EXPECT_TRUE(*drained);
  loop.run_for(kDrainingLasts);
  EXPECT_EQ(ask(model("cold")), "fetch");
}

TEST_F(PlacementRoutesTest, ADrainIsShortWhenNothingMovesAndAlwaysBounded) {
  load("stays", uri("one"));
  const auto timed = [this] {
    const SteadyTime begun = loop.now();
    EXPECT_EQ(call("GET", "/v1/drain").first, 200);
    return loop.now() - begun;
  };
  EXPECT_EQ(timed(), kDrainMin);
  keep(model("moves"));
  EXPECT_EQ(timed(), kDrainLimit);
  engine.state = engine::EngineState::kStarting;
  EXPECT_LE(timed(), 6s);
}

TEST_F(PlacementRoutesTest, TheEnginesOwnModelsAreReportedOnceAndNeverEvicted) {
  follow();
  engine.bases = {"chat", "chat-v1"};
  engine.held["sql"] = "/models/sql";
  loop.run_for(6s);
  for (const char* name : {"a", "b", "c"}) EXPECT_EQ(ask(model(name)), "fetch");
  loop.run_for(20min);
  EXPECT_THAT(in_engine(), ElementsAre("c", "sql"));
  follow();
  const std::optional expected = placement::EngineModels{{"chat", "chat-v1"}, 0, {"sql"}};
  EXPECT_EQ(std::ranges::count(updates, expected, &HoldingsUpdate::models), 2);
}

class EngineVersionTest : public PlacementRoutesTest {
 protected:
  EngineVersionTest() {
    stop();
    options.find_version = [this](bool /*has_started*/) { return slow_version(); };
    start();
  }

  Task<std::optional<engines::EngineVersion>> slow_version() {
    co_await loop.sleep_for(2s);
    co_return version_;
  }

  engines::EngineVersion version_{0, 31};
};

TEST_F(EngineVersionTest, AnEngineIsNeverReportedReadyWithTheVersionOfItsLastRun) {
  loop.run_for(10s);
  follow();
  EXPECT_EQ(updates.back().engine, engine.kind());
  EXPECT_EQ(updates.back().engine_version, "0.31");
  engine.state = engine::EngineState::kStarting;
  loop.run_for(10s);
  updates.clear();
  version_ = {0, 36};
  engine.state = engine::EngineState::kReady;
  loop.run_for(10s);
  const auto ready = std::ranges::find_if(updates, &HoldingsUpdate::is_ready);
  ASSERT_NE(ready, updates.end());
  EXPECT_EQ(ready->engine_version, "0.36");
}

TEST_F(PlacementRoutesTest, WithoutAMonitorTheThirdSlowPollMakesTheEngineUnready) {
  engine.state = engine::EngineState::kStarting;
  engine.cause = engine::HealthCause::kBusy;
  for (const int status : {200, 200, 503}) {
    loop.await(adapters->poll_soon());
    EXPECT_EQ(call("GET", "/health").first, status);
  }
}

TEST_F(PlacementRoutesTest, ASlowFetchDoesNotKeepOtherFilesInTheCache) {
  load("a", uri("one"));
  files->before_look = [this] { return loop.sleep_for(20s); };
  call("POST", "/v1/loras", worker::encode_load_request({"slow", uri("two")}), "respond-async");
  loop.run_for(1s);
  unload("a");
  loop.run_for(10s);
  EXPECT_THAT(*store->cache().holds(), IsEmpty());
  loop.run_for(1min);
  EXPECT_THAT(in_engine(), ElementsAre("slow"));
  EXPECT_THAT(*store->cache().holds(), SizeIs(1));
}

TEST_F(PlacementRoutesTest, AShutdownLetsRequestsFinish) {
  follow();
  Pending running = begin(model("a"));
  engine.latency = 1min;
  const Pending held = begin(model("b"));
  loop.at(loop.now() + 6min, [&] {
    EXPECT_EQ(word_of(held), "elsewhere");
    EXPECT_FALSE(updates.back().is_ready);
    EXPECT_TRUE(updates.back().is_draining);
    running.reset();
  });
  const SteadyTime begun = loop.now();
  engine.state = engine::EngineState::kStarting;  // it has closed its port
  loop.await(whole->shut_down());
  EXPECT_EQ(loop.now() - begun, 6min);
  EXPECT_EQ(ask(model("a")), "elsewhere");
  loop.settle();
  EXPECT_EQ(callers.size(), 0U) << "the stream of holdings has ended";
}

class CheckTest : public DemandTest {
 protected:
  using Kind = worker::EnsureOutcome::Kind;

  // As the operator reads the answer.
  worker::EnsureOutcome ensure(bool is_check) {
    const worker::EnsureRequest wanted{.name = "a",
                                       .uid = a_.version.uid,
                                       .uri = a_.uri,
                                       .revision = a_.version.revision,
                                       .hold = 5s,
                                       .is_canary = false,
                                       .is_check = is_check};
    http::Request request{"POST", "/v1/ensure", worker::ensure_headers(wanted)};
    http::Response response = loop.await(whole->handler().handle(std::move(request))).value();
    const std::string body = loop.await(http::read_all(std::move(response.body), 4096)).value();
    if (response.status == 200) {
      return {.kind = Kind::kLoaded, .digest = response.headers.get(placement::kDigestHeader)};
    }
    worker::Answer answer = worker::read_answer(response.status, "application/json", body);
    answer.refusal = placement::read_refusal(response.status, response.headers, body);
    return worker::read_ensure_answer(wanted, answer);
  }

  CarriedRequest a_ = model("a");
};

TEST_F(CheckTest, LoadsTheOrdinaryCopyAlthoughItsLoadHasJustFailed) {
  engine.load_failures[""] = {Error::Kind::kInvalid, "refused"};
  EXPECT_EQ(ensure(false).kind, Kind::kFailed);
  EXPECT_EQ(ensure(false).kind, Kind::kFailed);
  const worker::EnsureOutcome checked = ensure(true);
  EXPECT_EQ(checked.kind, Kind::kLoaded);
  EXPECT_FALSE(adapters->slots().table().copies().snapshot().at(0).is_canary);
  EXPECT_EQ(acquire(without_uri(a_))->digest(), checked.digest);
}

TEST_F(CheckTest, FailsOnlyOnTheEnginesServerError) {
  using enum Error::Kind;
  for (const auto& [error, expected] : {std::pair(kInvalid, Kind::kLoaded),
                                        {kTimeout, Kind::kLoaded},
                                        {kMayHaveArrived, Kind::kRefused},
                                        {kInternal, Kind::kNoOutput}}) {
    engine.answer_failure = Error{error, "no"};
    EXPECT_EQ(ensure(true).kind, expected);
    EXPECT_EQ(ensure(false).kind, Kind::kLoaded);
  }
  EXPECT_THAT(adapters->failures().list(), SizeIs(1));
  adapters->set_progress({placement::EngineProgress::kSuspect});
  EXPECT_EQ(ensure(true).kind, Kind::kLoaded);
  adapters->set_progress({});
  engine.answer_failure.reset();
  EXPECT_EQ(ensure(true).kind, Kind::kLoaded);
  EXPECT_THAT(adapters->failures().list(), IsEmpty());
}

}  // namespace
}  // namespace dynamod::agent
