// What callers see when the engine denies the agent or has a warning, and what a deletion leaves.
#include "agent/agent_fixture.h"
#include "base/system/files.h"

namespace dynamod::agent {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class EngineTrouble : public AgentTest {
 protected:
  void deny(engine::EngineState new_state) {
    engine.state = new_state;
    engine.denial = "401 Unauthorized: set the key";
    loop.run_for(6s);
  }

  static auto names_the_denial() {
    return AllOf(HasSubstr(R"("reason":"EngineDenied")"), HasSubstr("401 Unauthorized"));
  }

  const Error denied{Error::Kind::kUnauthorized, "401 Unauthorized"};
};

TEST_F(EngineTrouble, EveryRouteNamesADenial) {
  deny(engine::EngineState::kStarting);
  EXPECT_EQ(call("GET", "/health").first, 503);
  for (const std::string& body :
       {call("GET", "/health").second, list(), load("a", uri("one")), unload("a")})
    EXPECT_THAT(body, names_the_denial());
  engine.state = engine::EngineState::kReady;
  engine.denial.clear();
  loop.run_for(2s);
  EXPECT_THAT(call("GET", "/health").second, Not(HasSubstr("reason")));
  EXPECT_EQ(load("a", uri("one")), loaded("a").body);
}

TEST_F(EngineTrouble, AnEngineThatDeniesOnlyChangesStaysInService) {
  load("a", uri("one"));
  deny(engine::EngineState::kReady);
  const auto [status, body] = call("GET", "/health");
  EXPECT_EQ(status, 200);
  EXPECT_THAT(body, AllOf(names_the_denial(), HasSubstr(R"("load_lora":"notready")")));
  EXPECT_THAT(list(), HasSubstr(R"("loras":{"a":)"));
}

TEST_F(EngineTrouble, ADenialIsNotHeldAgainstTheAdapter) {
  load("a", uri("one"));
  engine.load_failures[""] = denied;
  EXPECT_THAT(load("a", uri("two")), names_the_denial());
  EXPECT_EQ(load("a", uri("two")), swapped("a").body);

  const auto held = std::exchange(engine.held, {});  // a restart with a new key
  engine.load_failures[""] = denied;
  loop.run_for(12s);
  EXPECT_EQ(engine.held, held);
}

TEST_F(EngineTrouble, AWarningIsInTheAnswerAndTheList) {
  engine.warnings["a"] = "stale";
  EXPECT_THAT(load("a", uri("one")), HasSubstr(R"("warning":"stale")"));
  EXPECT_THAT(list(), HasSubstr(R"("state":"Loaded","warning":"stale")"));
  engine.warnings.clear();
  EXPECT_THAT(list(), Not(HasSubstr("warning")));
}

TEST_F(EngineTrouble, AnUnloadLeavesNothingOfAName) {
  load("doomed-served", uri("one"));
  load("doomed-missing", uri("none"));
  engine.load_failures[""] = {Error::Kind::kInvalid, "out of memory"};
  load("doomed-refused", uri("two"));
  for (const char* name : {"doomed-served", "doomed-missing", "doomed-refused"}) unload(name);
  loop.run_for(6s);
  EXPECT_THAT(list(), Not(HasSubstr("doomed")));
  EXPECT_THAT(metrics.text(), Not(HasSubstr("doomed")));
  EXPECT_EQ(make_real_files()->read(store->cache().agent_file("journal.json")), encode_journal({}));
  EXPECT_THAT(*store->cache().holds(), IsEmpty());
  load("doomed-refused", uri("one"));
  EXPECT_EQ(load("doomed-refused", uri("two")), swapped("doomed-refused").body);
}

TEST_F(EngineTrouble, AFailureThatIsNotRetriedExpires) {
  load("a", uri("one"));
  load("a", uri("none"));
  load("b", uri("none"));
  loop.run_for(14min);
  EXPECT_THAT(list(), HasSubstr(R"("name":"b")"));
  loop.run_for(2min);
  EXPECT_THAT(list(), AllOf(HasSubstr(R"("name":"a")"), Not(HasSubstr(R"("name":"b")"))));
}

}  // namespace
}  // namespace dynamod::agent
