// What an agent does once a gateway has told it that a trainer has replaced a version.
#include "protocol/placement/replacement.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "agent/demand/demand_fixture.h"

namespace dynamod::agent {
namespace {

class ReplacementTest : public DemandTest {
 protected:
  // Returns a request for the model "policy" from a gateway that knows this generation.
  CarriedRequest step(const std::string& directory, std::int64_t generation) {
    CarriedRequest request = model("policy", directory);
    const auto files = loop.await(store->fetch(request.uri, std::make_shared<adapter::Watch>()));
    request.version.digest = request.terms.digest = "sha256:" + files->adapter.digest;
    request.generation = generation;
    return request;
  }

  int announce(const CarriedRequest& current) {
    const json::object body{{"uid", current.version.uid},
                            {"generation", current.generation},
                            {"digest", current.version.digest}};
    return call("POST", std::string(placement::kReplacementsPath), encode_json(body)).first;
  }
};

TEST_F(ReplacementTest, RefusesOnlyNewRequestsFromAGatewayThatLags) {
  const LeaseResult running = acquire(step("first", 1));
  ASSERT_TRUE(running);
  EXPECT_EQ(announce(step("second", 2)), 200);
  EXPECT_EQ(ask(step("first", 1)), "elsewhere");
  EXPECT_EQ(ask(step("first", 2)), "elsewhere") << "the operator had not accepted the spec yet";
  EXPECT_FALSE(whole->leases().confirm(*running));
  EXPECT_EQ(ask(step("first", 3)), "hit") << "a rollback";
  EXPECT_TRUE(acquire(step("second", 2)));

  EXPECT_EQ(announce(step("first", 1)), 200);
  EXPECT_EQ(ask(step("first", 1)), "elsewhere") << "a late message undoes nothing";
  EXPECT_EQ(announce(step("first", 0)), 422);
}

TEST_F(ReplacementTest, BehindAFrontendTheOldCopyIsNoLongerOfferedButStaysLoaded) {
  configure_dynamo(4, Naming::kVersioned);
  ASSERT_TRUE(acquire(step("first", 1)));
  ASSERT_TRUE(acquire(step("second", 2)));
  ASSERT_EQ(reported().size(), 2U);
  EXPECT_EQ(announce(step("second", 2)), 200);
  ASSERT_EQ(reported().size(), 1U);
  EXPECT_EQ(reported().front().version.digest, step("second", 2).version.digest);
  EXPECT_EQ(in_engine().size(), 2U);
  EXPECT_EQ(ask(step("first", 1)), "elsewhere");
}

}  // namespace
}  // namespace dynamod::agent
