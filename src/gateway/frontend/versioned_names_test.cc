// In front of Dynamo's workers with versioned names: which name the frontend and the client get.
#include "gateway/frontend/frontend_fixture.h"

namespace dynamod::gateway {
namespace {

class VersionedNamesTest : public FrontendTest {
 protected:
  VersionedNamesTest() { declare_kept("k"); }

  static std::string digest_of(char digit) { return "sha256:" + std::string(64, digit); }

  static std::string name_of(char digit, const std::string& name = "k") {
    return name + "@" + std::string(16, digit);
  }

  void keep(ScriptedAgent& agent, char digit) {
    agent.state.capabilities.emplace_back("versioned-names");
    agent.state.copies = {copy_of("k")};
    agent.state.copies[0].is_kept = true;
    agent.state.copies[0].content = digest_of(digit);
  }

  std::set<std::string> names_sent() const {
    std::set<std::string> names;
    for (const auto& seen : frontend_.seen) names.insert(string_at(parsed(seen.body), "model"));
    return names;
  }
};

TEST_F(VersionedNamesTest, TheFrontendGetsTheVersionedNameAndTheClientItsOwn) {
  keep(agent_, '1');
  frontend_.replies = {
      {.headers = {}, .pieces = {R"({"model":"k@11)", R"(11111111111111"})"}},
      events({"data: {\"model\":\"" + name_of('1') + "\"}\n\n"}, ScriptedBody::End::kClean)};
  start();
  const ClientCall& call = send(chat("k"));
  EXPECT_EQ(call.body, R"({"model":"k"})");
  EXPECT_EQ(call.headers.get("x-dynamod-digest"), digest_of('1'));
  EXPECT_EQ(send(chat("k")).body, "data: {\"model\":\"k\"}\n\n");
  EXPECT_EQ(send(chat("base")).status, 200);
  EXPECT_THAT(names_sent(), ::testing::ElementsAre("base", name_of('1')));
  EXPECT_TRUE(agent_.seen.empty());
}

TEST_F(VersionedNamesTest, ALoadOnDemandTellsTheName) {
  keep(agent_, '1');
  agent_.usual.headers = {{"x-dynamod-load", "fetch"}, {"x-dynamod-digest", digest_of('2')}};
  start();
  for (int count = 0; count < 2; ++count) EXPECT_EQ(send(chat("a")).status, 200);
  EXPECT_THAT(names_sent(), ::testing::ElementsAre(name_of('2', "a")));
}

TEST_F(VersionedNamesTest, OnlyANameThatBothRolesHoldIsUsed) {
  ScriptedAgent& prefill = add_prefill_worker();
  keep(agent_, '1');
  keep(add_worker(), '2');
  keep(prefill, '3');
  start();
  ClientCall& held = begin(chat("k"));
  loop.run_for(seconds(5));
  EXPECT_TRUE(frontend_.seen.empty());
  prefill.state.copies[0].content = digest_of('2');
  EXPECT_EQ(finish(held).status, 200);
  frontend_.usual.delay = seconds(1);
  for (int count = 0; count < 20; ++count) begin(chat("k"));
  loop.run_for(seconds(2));
  EXPECT_THAT(names_sent(), ::testing::ElementsAre(name_of('2')));
}

TEST_F(VersionedNamesTest, ThePlainNameServesUntilBothRolesHaveVersionedNames) {
  keep(agent_, '1');
  add_prefill_worker().has_holdings = false;
  start();
  EXPECT_EQ(send(chat("k")).status, 200);
  EXPECT_THAT(names_sent(), ::testing::ElementsAre("k"));
  keep(add_prefill_worker(), '1');
  propagate();
  EXPECT_EQ(send(chat("k")).headers.get("x-dynamod-digest"), digest_of('1'));
}

TEST_F(VersionedNamesTest, ARequestWaitsUntilTheFrontendKnowsTheNameForBothRoles) {
  keep(agent_, '1');
  keep(add_prefill_worker(), '1');
  frontend_.usual = status(404);
  start();
  ClientCall& call = begin(chat("k"));
  loop.run_for(seconds(5));
  frontend_.usual = status(503);
  loop.run_for(seconds(5));
  frontend_.usual = status(200);
  EXPECT_EQ(finish(call).status, 200);
  frontend_.usual = status(404);
  EXPECT_THAT(send(chat("k")).error("message"), HasSubstr("frontend does not know it"));
  frontend_.usual = status(503);
  EXPECT_LT(send(chat("k")).took, seconds(1)) << "the copies are old, so it is overloaded";
}

TEST_F(VersionedNamesTest, ARequestOutlastsTheUnloadOfACopyThatARestartedAgentDoesNotReport) {
  keep(agent_, '1');
  ScriptedAgent& spare = add_worker();
  keep(spare, '1');
  spare.state.copies[0].is_kept = false;
  start();
  spare.state.epoch = "2";
  spare.state.copies.clear();
  loop.run_for(placement::kOldVersionIdleMax + seconds(5));
  frontend_.replies = {status(400), status(400), status(400)};
  EXPECT_EQ(send(chat("k")).status, 200);
  loop.run_for(seconds(30));
  frontend_.replies = {status(400), status(400), status(400)};
  EXPECT_EQ(send(chat("k")).status, 400);
}

TEST_F(VersionedNamesTest, TheUseOfAReplacedCopyIsReported) {
  keep(agent_, '1');
  agent_.state.copies[0].is_kept = false;
  start();
  EXPECT_EQ(send(chat("k")).status, 200);
  loop.settle();
  EXPECT_EQ(agent_.seen.at(0).target, "/v1/ensure");
}

TEST_F(VersionedNamesTest, AReplacedCopyOfTheAcceptedVersionIsKeptInUseWithoutRequests) {
  keep(agent_, '1');
  agent_.state.copies.push_back(agent_.state.copies[0]);
  agent_.state.copies[0].is_kept = false;
  agent_.state.copies[1].version.source = "next";
  start();
  loop.run_for(seconds(20));
  EXPECT_EQ(agent_.seen.size(), 4);
  declare("k",
          parsed(R"({"spec":{"placement":null},"status":{"accepted":{"sourceHash":"next"}}})"));
  loop.run_for(seconds(20));
  EXPECT_EQ(agent_.seen.size(), 4);
}

TEST_F(VersionedNamesTest, ACanaryIsLoadedOnlyWhereItGetsItsOwnNameOrFallsBack) {
  const json::value canary{{"source", json::object{{"uri", uri_of("new")}}}, {"weight", 100}};
  const json::value accepted{
      {"modelName", "k"}, {"sourceHash", sha256_hex(uri_of("new"))}, {"revision", "r2"}};
  declare("k", {{"spec", {{"placement", nullptr}, {"canary", canary}}},
                {"status",
                 {{"readyEndpoints", 1}, {"canary", {{"accepted", accepted}, {"weight", 100}}}}}});
  keep(agent_, '1');
  agent_.usual.headers = {{"x-dynamod-load", "fetch"}, {"x-dynamod-digest", digest_of('2')}};
  const ScriptedAgent& plain = add_worker();
  frontend_.usual.delay = seconds(1);
  start();
  agent_.replies = {refusal(502, "failed")};
  EXPECT_EQ(send(chat("k")).headers.get("x-dynamod-digest"), digest_of('1'));
  frontend_.seen.clear();
  for (int count = 0; count < 30; ++count) begin(chat("k"));
  EXPECT_EQ(send(chat("k")).headers.get("x-dynamod-version"), "canary");
  EXPECT_THAT(names_sent(), ::testing::ElementsAre(name_of('2')));
  EXPECT_TRUE(plain.seen.empty());

  const Reply healthy = std::exchange(frontend_.usual, Reply{.status = 404});
  ClientCall& unlisted = begin(chat("k"));
  loop.run_for(options_.hold_limit * 3 / 4);
  frontend_.usual = healthy;
  EXPECT_EQ(finish(unlisted).headers.get("x-dynamod-digest"), digest_of('1'));
}

TEST(ReadFrontendAnswer, RetriesWhatALateViewCanCause) {
  using enum FrontendVerdict;
  const std::pair<FrontendAnswer, FrontendVerdict> rows[] = {
      {{.status = 200}, kFinal},
      {{.status = 500}, kBroken},
      {{.status = 404}, kLagging},
      {{.status = 404, .is_for_adapter = true}, kLagging},
      {{.status = 400}, kFinal},
      {{.status = 400, .pins = Pins::kAll}, kDoubtful},
      {{.status = 503, .says_not_ready = true}, kUnready},
      {{.status = 404, .lacks_workers = true}, kUnready},
      {{.status = 400, .lacks_workers = true}, kFinal},
      {{.status = 500, .pins = Pins::kPrefill, .may_refuse_pin = true, .may_redraw = true},
       kRedraw},
      {{.status = 500, .pins = Pins::kPrefill, .may_redraw = true}, kBroken},
      {{.status = 400, .may_refuse_pin = true, .may_redraw = true}, kFinal},
      {{.status = 400, .is_for_adapter = true}, kDoubtful},
      {{.status = 400, .is_for_adapter = true, .was_doubtful = true}, kFinal},
      {{.status = 400, .has_versioned_name = true, .has_changed = true}, kLagging},
      {{.status = 503, .is_for_adapter = true, .has_versioned_name = true}, kDoubtful},
      {{.status = 503, .has_versioned_name = true, .has_prefill = true, .has_changed = true},
       kLagging},
      {{.status = 529, .is_for_adapter = true}, kFinal}};
  for (const auto& [answer, verdict] : rows)
    EXPECT_EQ(read_frontend_answer(answer), verdict) << answer.status;
}

}  // namespace
}  // namespace dynamod::gateway
