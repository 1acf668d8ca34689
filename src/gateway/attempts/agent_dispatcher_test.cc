// What clients see when requests go to agents: routing, holds, refusals and failing workers.
#include <set>

#include "gateway/gateway_fixture.h"
#include "protocol/inference/prompt_reader.h"

namespace dynamod::gateway {
namespace {

// Two workers. The first holds the OnDemand adapter "a" and the Replicas adapter "kept".
class AgentDispatchTest : public GatewayTest {
 protected:
  AgentDispatchTest() : first_(add_worker()), second_(add_worker()) {
    declare("a");
    declare("cold");
    declare("kept", parsed(R"({"spec":{"placement":{"policy":"Replicas"}}})"));
    first_.state.copies = {copy_of("a"), copy_of("kept")};
    options_.answer_limit = seconds(120);
    start();
  }

  [[nodiscard]] std::size_t attempts() const { return first_.seen.size() + second_.seen.size(); }

  ScriptedAgent& first_;
  ScriptedAgent& second_;
};

TEST_F(AgentDispatchTest, SendsARequestToAHolderWithItsVersion) {
  first_.usual = {
      .headers = {{"x-dynamod-load", "hit"}, {"x-dynamod-digest", "sha256:1"}, {"Keep-Alive", "5"}},
      .pieces = {"{\"id\":", "1}"}};
  http::Request request = chat("a");
  request.headers = {
      {"x-dynamod-uri", "s3://forged"}, {"X-Dynamod-Uid", "forged"}, {"x-api-key", "key"}};
  const ClientCall& call = send(std::move(request));
  EXPECT_EQ(call.body, "{\"id\":1}");
  using ::testing::Pair;
  EXPECT_THAT(
      call.headers.fields(),
      ::testing::ElementsAre(Pair("x-dynamod-load", "hit"), Pair("x-dynamod-digest", "sha256:1"),
                             Pair("x-dynamod-worker", "w0"), Pair("x-dynamod-version", "stable"),
                             ::testing::Key("x-request-id"), ::testing::Key("Server-Timing")));
  const placement::Version version = copy_of("a").version;
  EXPECT_THAT(
      first_.seen.at(0).headers.fields(),
      ::testing::ElementsAre(
          Pair("x-dynamod-model", "a"), Pair("x-dynamod-uid", version.uid),
          Pair("x-dynamod-source", version.source), Pair("x-dynamod-revision", "r1"),
          Pair("x-dynamod-uri", percent_encode(uri_of("a"))), Pair("x-dynamod-hold-ms", "30000"),
          Pair("x-dynamod-client-keys", sha256_hex("key")),
          Pair("x-dynamod-report-stages", "body")));
  EXPECT_EQ(first_.seen.at(0).body, R"({"messages":["a prompt"],"model":"a"})");
}

TEST_F(AgentDispatchTest, TheBaseModelGoesToTheLeastLoadedWorker) {
  first_.state.requests = 3;
  propagate();
  EXPECT_EQ(send(chat("base")).worker(), "w1");
  EXPECT_EQ(send(post("{}")).worker(), "w1");
  EXPECT_EQ(second_.seen.at(1).headers.get("x-dynamod-model"), "base");
  EXPECT_FALSE(second_.seen.at(1).headers.find("x-dynamod-uid"));
}

TEST_F(AgentDispatchTest, ABurstForAColdAdapterGoesToOneWorker) {
  first_.usual.delay = second_.usual.delay = seconds(1);
  for (int count = 0; count < 200; ++count) begin(chat("cold"));
  loop.run_for(seconds(2));
  EXPECT_EQ(attempts(), 200);
  EXPECT_TRUE(first_.seen.empty() || second_.seen.empty());
}

TEST_F(AgentDispatchTest, AKeptAdapterWithoutAHolderIsHeldUntilItHasOne) {
  first_.state.copies[1].state = placement::CopyState::kGone;
  propagate();
  const ClientCall& late = send(chat("kept"));
  EXPECT_EQ(late.status, 503);
  EXPECT_EQ(late.took, seconds(30));
  EXPECT_EQ(late.headers.get("retry-after"), "1");

  ClientCall& held = begin(chat("kept"));
  loop.run_for(seconds(10));
  second_.state.copies = {copy_of("kept")};
  EXPECT_EQ(finish(held).worker(), "w1");
  EXPECT_EQ(attempts(), 1);
  EXPECT_FALSE(second_.seen.at(0).headers.find("x-dynamod-uri"));
}

TEST_F(AgentDispatchTest, AKeptAdapterThatFailsEverywhereIsRefusedAtOnce) {
  declare(
      "bad",
      parsed(R"({"spec":{"placement":null},"status":{"endpoints":[{"reason":"RankTooHigh"}]}})"));
  propagate();
  const ClientCall& call = send(chat("bad"));
  EXPECT_EQ(call.took, seconds(0));
  EXPECT_THAT(call.error("message"), HasSubstr("RankTooHigh"));
  EXPECT_EQ(call.headers.get("x-should-retry"), "false");
}

TEST_F(AgentDispatchTest, AFloodOfHeldRequestsGets429AndDelaysNoOther) {
  declare("nowhere", parsed(R"({"spec":{"placement":null}})"));
  propagate();
  for (std::size_t count = 0; count < kHeldRequestsMax; ++count) begin(chat("nowhere"));
  loop.settle();
  const ClientCall& refused = send(chat("nowhere"));
  EXPECT_EQ(refused.status, 429);
  EXPECT_EQ(refused.headers.get("retry-after"), "1");
  EXPECT_EQ(send(chat("a")).took, seconds(0));
}

TEST_F(AgentDispatchTest, PassesOnRefusalsThatNoOtherWorkerCanHelp) {
  for (const auto& [status, word] :
       {std::pair(503, "loading"), {429, "busy"}, {502, "failed"}, {404, "revoked"}}) {
    first_.usual = second_.usual = refusal(status, word);
    const std::size_t before = attempts();
    const ClientCall& call = send(chat("cold"));
    EXPECT_EQ(call.status, status);
    EXPECT_EQ(call.error("message"), fmt::format("agent says {}", word));
    EXPECT_FALSE(call.headers.find("x-dynamod-refusal"));
    EXPECT_EQ(attempts(), before + (status == 502 ? 2 : 1)) << word;
  }
}

TEST_F(AgentDispatchTest, TellsTheClientOfAFullCache) {
  Reply full = refusal(503, "elsewhere");
  full.headers.add("x-dynamod-cause", "disk-full");
  first_.usual = second_.usual = full;
  EXPECT_THAT(send(chat("cold")).error("message"),
              ::testing::HasSubstr("has no room in its adapter cache"));
}

TEST_F(AgentDispatchTest, WhenAnExtraCopyFailsTheBusyHolderAnswers) {
  first_.state.requests = 100;
  second_.usual = refusal(502, "failed");
  propagate();
  EXPECT_EQ(send(chat("a")).worker(), "w0");
  EXPECT_EQ(second_.seen.size(), 1);
}

TEST_F(AgentDispatchTest, NoRequestWaitsForAFurtherCopy) {
  first_.usual.delay = seconds(1);
  second_.usual.delay = seconds(10);
  std::vector<ClientCall*> calls(100);
  for (ClientCall*& call : calls) call = &begin(chat("a"));
  for (ClientCall* call : calls) EXPECT_EQ(finish(*call).took, seconds(1));
  ASSERT_EQ(second_.seen.size(), 1);
  EXPECT_EQ(second_.seen[0].target, placement::kEnsurePath);
}

TEST_F(AgentDispatchTest, AnAgentThatShedsLoadIsToldOfEachMove) {
  declare("a");
  first_.state.capabilities.emplace_back("shedding");
  first_.state.copies.push_back(copy_of("a"));
  second_.replies = {{.delay = seconds(2)}};  // the load
  for (int count = 1; count <= 40; ++count)
    first_.replies.push_back({.delay = count * milliseconds(250)});
  net.close(address_of(0));  // so that the gateway reads the capabilities again
  net.listen(address_of(0), first_);
  loop.run_for(seconds(5));
  std::vector<ClientCall*> calls(40);
  for (ClientCall*& call : calls) call = &begin(post(R"({"model":"a","stream":true})"));
  std::size_t moved = 0;
  for (ClientCall* call : calls) moved += finish(*call).worker() == "w1" ? 1U : 0U;

  std::set<std::string> sent;
  std::set<std::string> announced;
  for (const ScriptedAgent::Seen& seen : first_.seen)
    (seen.target == "/v1/moves" ? announced : sent).insert(seen.headers.get("x-dynamod-move"));
  EXPECT_GE(moved, 10);
  EXPECT_EQ(announced.size(), moved);
  EXPECT_TRUE(std::ranges::includes(sent, announced));
}

TEST_F(AgentDispatchTest, ABacklogOfStreamsMovesToANewCopyAndOtherRequestsStay) {
  for (const char* stream : {"false", "true"}) {
    const std::string name = fmt::format("stream-{}", stream);
    declare(name);
    first_.state.copies.push_back(copy_of(name));
    second_.replies = {{.delay = seconds(2)}};  // the load
    for (int count = 1; count <= 40; ++count)
      first_.replies.push_back({.delay = count * milliseconds(250)});
    propagate();
    std::vector<ClientCall*> calls(40);
    for (ClientCall*& call : calls)
      call = &begin(post(fmt::format(R"({{"model":"{}","stream":{}}})", name, stream)));
    int moved = 0;
    for (ClientCall* call : calls) {
      EXPECT_EQ(finish(*call).status, 200);
      moved += call->worker() == "w1" ? 1 : 0;
    }
    EXPECT_EQ(moved >= 10, stream == std::string_view("true")) << moved;
    EXPECT_LE(moved, stream == std::string_view("true") ? 30 : 0);
    EXPECT_EQ(first_.open_requests(), 0);
  }
}

TEST_F(AgentDispatchTest, ASessionOrALongPrefixStaysOnItsWorker) {
  const auto worker_for = [this](const std::string& members) {
    return send(post(fmt::format(R"({{"model":"base",{}}})", members))).worker();
  };
  // An agent reports these once it has had the request.
  const auto blocks_of = [](const std::string& members) {
    const inference::Route& route = *inference::find_route("/v1/chat/completions");
    const std::string body = fmt::format(R"({{"model":"base",{}}})", members);
    const inference::RequestFacts facts = inference::scan_request(route, {}, body).value();
    std::vector<std::uint64_t> keys = inference::read_prompt(route, facts, "", {}).blocks;
    const placement::PromptScope scope(placement::Version{});
    for (std::uint64_t& key : keys) key = scope.key_of(key);
    return keys;
  };
  std::set<std::string> used;
  for (char id = 'a'; id < 'k'; ++id) {
    const std::string session = fmt::format(R"("prompt_cache_key":"{}")", id);
    const std::string prompt = fmt::format(R"("prompt":"{}")", std::string(8192, id));
    for (const std::string& members : {session, prompt}) {
      const std::string worker = worker_for(members);
      used.insert(worker);
      placement::HoldingsUpdate& state = (worker == "w0" ? first_ : second_).state;
      state.requests = 2;
      state.work.blocks.added = blocks_of(members);
      propagate();
      EXPECT_EQ(worker_for(members), worker);
      first_.state.requests = second_.state.requests = 0;
      propagate();
    }
  }
  EXPECT_EQ(used.size(), 2);
}

TEST_F(AgentDispatchTest, AWorkerThatFailsBeforeTheFirstByteIsReplaced) {
  for (const Reply& reply : {refusal(503, "elsewhere"), events({}, ScriptedBody::End::kBreak),
                             Reply{.pieces = {"{\"half"}, .end = ScriptedBody::End::kBreak},
                             Reply{.headers = {}, .pieces = {"from a server that is no agent"}}}) {
    first_.replies = {reply};
    const ClientCall& call = send(chat("a"));
    EXPECT_EQ(call.worker(), "w1");
    EXPECT_EQ(call.body, "{}");
    EXPECT_EQ(second_.seen.back().body, first_.seen.back().body);
    propagate();
    EXPECT_EQ(send(chat("kept")).worker(), "w0");
    loop.run_for(kOpenTimeMin);
  }
  for (const auto fault :
       {runtime::Fault::kRefuse, runtime::Fault::kBlackhole, runtime::Fault::kResetAfter}) {
    net.set_fault(address_of(0), {.kind = fault, .times = 1});
    EXPECT_EQ(send(chat("a")).worker(), "w1");
    propagate();
  }
}

TEST_F(AgentDispatchTest, AnEnginesErrorIsPassedOn) {
  first_.usual = {.status = 400, .pieces = {"too long"}};
  EXPECT_EQ(send(chat("a")).body, "too long");
  EXPECT_EQ(attempts(), 1);
}

TEST_F(AgentDispatchTest, ARequestThatBreaksEveryWorkerIsTriedTwice) {
  first_.usual = second_.usual = events({}, ScriptedBody::End::kBreak);
  EXPECT_EQ(send(chat("a")).status, 502);
  EXPECT_EQ(attempts(), kDeathsMax);
}

TEST_F(AgentDispatchTest, RefusalsEverywhereEndWithTheHold) {
  first_.usual = second_.usual = refusal(503, "elsewhere");
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.took, seconds(30));
  EXPECT_THAT(call.error("message"), HasSubstr("cannot take it now"));
  EXPECT_LT(attempts(), 300);
}

TEST_F(AgentDispatchTest, AFollowersFailureIsPassedOnIfNoOtherGroupLoads) {
  const std::string message = "Model 'a' cannot be loaded on this worker (FollowerFailed): f1";
  Reply failed = refusal(503, "elsewhere");
  failed.headers.set(placement::kCauseHeader, "follower");
  failed.pieces = {R"({"error":{"message":")" + message + "\"}}"};
  first_.replies = second_.replies = {failed};
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.status, 503);
  EXPECT_EQ(call.error("message"), message);
  EXPECT_LT(call.took, seconds(1));
  EXPECT_EQ(attempts(), 2);

  first_.usual = failed;
  EXPECT_EQ(send(chat("a")).status, 200);
}

TEST_F(AgentDispatchTest, ARetryReadsTheCatalogueAgain) {
  Reply revoked = refusal(404, "revoked");
  revoked.delay = seconds(1);
  first_.replies = {revoked};
  const std::string old_uid = copy_of("a").version.uid;
  ClientCall& call = begin(chat("a"));
  propagate();
  api.remove("dynamomodels", "ns", "a");
  declare("a");
  const ScriptedAgent& agent = finish(call).worker() == "w0" ? first_ : second_;
  EXPECT_EQ(call.status, 200);
  EXPECT_NE(copy_of("a").version.uid, old_uid);
  EXPECT_EQ(agent.seen.back().headers.get("x-dynamod-uid"), copy_of("a").version.uid);
}

TEST_F(AgentDispatchTest, AHeldRequestNeverFallsThroughToABaseModelOfItsName) {
  const ScriptedAgent& other = add_worker(json::object(), "other");
  declare("other", parsed(R"({"spec":{"placement":null}})"));
  propagate();
  ClientCall& call = begin(chat("other"));
  propagate();
  api.remove("dynamomodels", "ns", "other");
  EXPECT_EQ(finish(call).status, 404);
  EXPECT_TRUE(other.seen.empty());
}

TEST_F(AgentDispatchTest, RequestsLeaveASilentWorker) {
  first_.usual.delay = kNever;
  ClientCall& hanging = begin(chat("a"));
  loop.run_for(seconds(60));
  EXPECT_FALSE(hanging.is_done) << "a long generation on a worker that sends heartbeats";
  first_.is_silent = true;
  EXPECT_EQ(finish(hanging).worker(), "w1");
  EXPECT_LE(hanging.took, seconds(61) + kAgentSilenceLimit);
  EXPECT_EQ(second_.seen.at(0).headers.get("x-dynamod-hold-ms"), "30000");
  EXPECT_EQ(send(chat("base")).worker(), "w1");
  EXPECT_EQ(send(chat("base")).worker(), "w1");
  EXPECT_EQ(first_.open_requests(), 0);
}

TEST_F(AgentDispatchTest, RequestsLeaveAWorkerWhoseEngineStaysUnready) {
  first_.usual.delay = kNever;
  ClientCall& hanging = begin(chat("a"));
  loop.settle();
  first_.state.is_ready = false;
  EXPECT_EQ(finish(hanging).worker(), "w1");
  EXPECT_GT(hanging.took, kEngineUnreadyLimit - seconds(1));
}

TEST_F(AgentDispatchTest, AnEngineThatNeverAnswersGets504) {
  first_.usual.delay = kNever;
  const ClientCall& late = send(chat("a"));
  EXPECT_EQ(late.status, 504);
  EXPECT_THAT(late.error("message"), ::testing::HasSubstr("from worker w0"));
  EXPECT_EQ(late.worker(), "w0");
  EXPECT_EQ(attempts(), 1);
}

TEST_F(AgentDispatchTest, AStreamThatNeverBeginsGets504) {
  first_.usual = events({}, ScriptedBody::End::kTimeout);
  first_.usual.gap = options_.answer_limit;
  EXPECT_EQ(send(chat("a")).status, 504);
  EXPECT_EQ(attempts(), 1);
}

TEST_F(AgentDispatchTest, ATerminatingPodServesOnlyWhatNoOtherHolds) {
  api.patch("pods", "ns", "w0", parsed(R"({"metadata":{"finalizers":["grace"]}})"));
  api.remove("pods", "ns", "w0");
  propagate();
  EXPECT_EQ(send(chat("kept")).worker(), "w0");
  EXPECT_EQ(send(chat("cold")).worker(), "w1");
  second_.state.copies = {copy_of("kept")};
  second_.state.requests = 5;
  propagate();
  EXPECT_EQ(send(chat("kept")).worker(), "w1");
}

TEST_F(AgentDispatchTest, EventsArePassedOnAsTheyArrive) {
  first_.usual =
      events({"data: 1\n\n", "data: ", "2\n\n", "data: [DONE]\n\n"}, ScriptedBody::End::kClean);
  ClientCall& call = begin(chat("a"));
  loop.run_for(milliseconds(15));
  EXPECT_EQ(call.body, "data: 1\n\n");
  EXPECT_EQ(finish(call).body, "data: 1\n\ndata: 2\n\ndata: [DONE]\n\n");
  EXPECT_FALSE(call.is_cut);
}

TEST_F(AgentDispatchTest, AStreamWhoseWorkerDiesOrHangsEndsWithAnErrorEvent) {
  for (const auto end : {ScriptedBody::End::kBreak, ScriptedBody::End::kHang}) {
    first_.usual = events({"data: 1\n\n", "data: {\"half"}, end);
    first_.is_silent = end == ScriptedBody::End::kHang;
    const ClientCall& call = send(chat("a"));
    EXPECT_THAT(call.body, ::testing::StartsWith("data: 1\n\nevent: error\ndata: {\"error\":"));
    EXPECT_TRUE(call.is_cut);
  }
  EXPECT_TRUE(second_.seen.empty());
  EXPECT_THAT(scrape(), HasSubstr(R"(requests_total{result="interrupted"} 2)"));
}

TEST_F(AgentDispatchTest, ALargeAnswerThatBreaksIsCutOff) {
  first_.usual = {.pieces = {std::string(kBufferedAnswerBytesMax, 'x'), "y"},
                  .end = ScriptedBody::End::kBreak};
  const ClientCall& call = send(chat("a"));
  EXPECT_EQ(call.body.size(), kBufferedAnswerBytesMax + 1);
  EXPECT_TRUE(call.is_cut);
}

TEST_F(AgentDispatchTest, AClientThatLeavesClosesItsUpstreamRequest) {
  for (const Reply& reply :
       {Reply{.delay = kNever}, events({"data: 1\n\n"}, ScriptedBody::End::kHang)}) {
    first_.usual = reply;
    ClientCall& call = begin(chat("a"));
    propagate();
    EXPECT_EQ(first_.open_requests(), 1);
    call.leave->interrupt();
    finish(call);
    EXPECT_EQ(first_.open_requests(), 0);
  }
  EXPECT_EQ(attempts(), 2);
  EXPECT_THAT(scrape(), HasSubstr(R"(requests_total{result="cancelled"} 2)"));
}

}  // namespace
}  // namespace dynamod::gateway
