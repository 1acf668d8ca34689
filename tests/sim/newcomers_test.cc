// New All models leave OnDemand models their last host slot, and admitted ones keep theirs.
#include <string>
#include <vector>

#include "kinds/model/assessment.h"
#include "kinds/model/serving.h"
#include "sim/placement_sim.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class NewcomerSim : public PlacementSim {
 protected:
  void declare_all_models(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string& name = all_names.emplace_back(fmt::format("all-{}", i));
      cluster.apply_lora(name, {.name = name, .uri = "s3://adapters/" + name});
    }
  }

  // Returns those of declare_all_models() whose condition Ready is this.
  [[nodiscard]] std::vector<std::string> all_models(std::string_view condition) {
    std::vector<std::string> found;
    for (const std::string& name : all_names) {
      if (cluster.model(name) && ready(name) == condition) found.push_back(name);
    }
    return found;
  }

  std::vector<std::string> all_names;
};

TEST_P(NewcomerSim, ABurstOfAllModelsLeavesTheLastSlotAndTakesAFreedOne) {
  script.host_slots = 4;
  add_agents(2);
  start();
  declare_many(1, "OnDemand", 0);
  cluster.run_for(2s);
  declare_all_models(6);
  cluster.run_for(5s);
  const std::vector<std::string> admitted = all_models("True EndpointsDiscovered");
  ASSERT_EQ(admitted.size(), 3U);
  ASSERT_EQ(all_models("False CapacityExceeded").size(), 3U);
  EXPECT_EQ(cluster.posts(), 6U);
  EXPECT_EQ(ready("m-0"), "True OnDemand");
  EXPECT_THAT(cluster.message(all_models("False CapacityExceeded").front(), "Ready"),
              HasSubstr("give it the policy OnDemand"));

  watch_writes();
  cluster.kill_operator();
  cluster.start_operator();
  cluster.run_for(1min);
  EXPECT_THAT(written, ::testing::IsEmpty());

  // The admitted models keep their slots through an update, and when all workers are replaced.
  cluster.edit_uri(admitted[0], "s3://adapters/next");
  for (const char* pod : {"a-0", "a-1"}) cluster.nodes.delete_pod(pod);
  cluster.run_for(20s);
  cluster.kill_operator();
  cluster.start_operator();
  cluster.run_for(30s);
  add_agents(2);
  cluster.run_for(10s);
  EXPECT_EQ(all_models("True EndpointsDiscovered"), admitted);

  cluster.delete_model(admitted[1]);
  cluster.run_for(5s);
  EXPECT_EQ(all_models("True EndpointsDiscovered").size(), 3U);
  EXPECT_EQ(all_models("False CapacityExceeded").size(), 2U);
  EXPECT_EQ(ready("m-0"), "True OnDemand");
  cluster.delete_model("m-0");
  cluster.run_for(5s);
  EXPECT_EQ(all_models("True EndpointsDiscovered").size(), 5U);
}

TEST_P(NewcomerSim, AllModelsThatWereDeclaredWithoutWorkersLeaveTheLastSlotToo) {
  script.host_slots = 4;
  start();
  declare_many(1, "OnDemand", 0);
  declare_all_models(6);
  cluster.run_for(5s);
  // Gateways hold the requests of an accepted model, which scales the workers up.
  EXPECT_TRUE(cluster.model("all-5")->status.accepted);
  add_agents(1);
  cluster.run_for(10s);
  EXPECT_EQ(all_models("True EndpointsDiscovered").size(), 3U);
  EXPECT_EQ(ready("m-0"), "True OnDemand");
  script.host_slots = 7;
  cluster.run_for(1min);
  EXPECT_EQ(all_models("True EndpointsDiscovered").size(), 6U);
}

TEST_P(NewcomerSim, ALaterOnDemandModelDisplacesNoAllModel) {
  script.host_slots = 4;
  add_agents(1);
  start();
  declare_all_models(5);
  cluster.run_for(5s);
  declare_many(1, "OnDemand", 0);
  cluster.kill_operator();
  cluster.start_operator();
  add_agents(1);
  cluster.run_for(1min);
  EXPECT_EQ(all_models("True EndpointsDiscovered").size(), 5U);
  EXPECT_EQ(holders("all-4"), (Holders{"a-0", "a-1"}));
  EXPECT_EQ(ready("m-0"), "False CapacityExceeded");
}

TEST_P(NewcomerSim, AModelThatMayNotChangeToAllIsStillServedOnDemand) {
  script.host_slots = 2;
  add_agents(1);
  start();
  declare_many(2, "OnDemand", 0);
  declare_all_models(1);
  cluster.run_for(5s);
  cluster.api.patch("dynamomodels", kNamespace, "m-1",
                    json::object{{"spec", json::object{{"placement", nullptr}}}});
  cluster.invariants.note_spec("m-1");
  for (int restarts = 0; restarts < 2; ++restarts) {
    cluster.run_for(1min);
    const kinds::DynamoModel model = *cluster.model("m-1");
    EXPECT_EQ(ready("m-1"), "False CapacityExceeded");
    EXPECT_TRUE(kinds::is_served_on_demand(model.spec, model.status.accepted));
    EXPECT_TRUE(kinds::assess(model, model.status).serves);
    EXPECT_EQ(ready("m-0"), "True OnDemand");
    cluster.kill_operator();
    cluster.start_operator();
  }
  cluster.delete_model("all-0");
  cluster.run_for(1min);
  EXPECT_EQ(ready("m-1"), "True EndpointsDiscovered");
}

DYNAMOD_SIM_WORKLOAD(NewcomerSim);

}  // namespace
}  // namespace dynamod::sim
