// Who reads the source first, and whom the others copy from.
#include "controllers/model/planning/peers.h"

#include <gmock/gmock.h>

#include "controllers/model/planning/test_scene.h"

namespace dynamod::controllers::model {

namespace {

// One letter for each agent: Empty, Loading, Failed, Holding, or a Stock worker without the
// adapter.
Decided plan_for_copiers(std::string_view workers) {
  std::vector<EndpointBuilder> endpoints;
  for (const char letter : workers) {
    const std::string pod = "w-" + std::to_string(endpoints.size());
    EndpointBuilder& endpoint = endpoints.emplace_back(pod);
    if (letter == 'L') endpoint.runs(Operation::Kind::kLoad, "x", "s3://b/x");
    if (letter == 'F')
      endpoint.failed(Operation::Kind::kLoad, "x", "s3://b/x", lora::EndpointReason::kSourceDenied);
    if (letter == 'H') endpoint.lists("x", "s3://b/x");
    endpoint.with([&](TestEndpoint& view) {
      view.origin = "http://" + pod;
      view.traits.has_agent = letter != 'S';
      if (letter != 'H') return;
      worker::AdapterReport& told = view.adapters["x"].told.emplace();
      told.source = source_hash("s3://b/x");
      told.digest = "sha256:1";
      told.uid = "model-uid";
    });
  }
  return decide(world_of(lora("x"), applied_for(lora("x")), endpoints), kPlanTime);
}

TEST(PlanPeers, OneAgentReadsTheSourceFirst) {
  const std::pair<std::string_view, std::size_t> cases[] = {{"EEE", 1}, {"LEE", 0}, {"HEE", 2},
                                                            {"FEE", 2}, {"SSS", 3}, {"SEE", 2}};
  for (const auto& [workers, loads] : cases)
    EXPECT_EQ(plan_for_copiers(workers).actions.size(), loads) << workers;
}

TEST(PlanPeers, ALoadNamesTheDigestAndAtMostFourHolders) {
  const PeerHints one = *plan_for_copiers("HE").actions.at(0).hints;
  EXPECT_EQ(one.digest, "sha256:1");
  EXPECT_THAT(one.peers, ::testing::ElementsAre("http://w-0"));
  EXPECT_EQ(plan_for_copiers("HHHHHHE").actions.at(0).hints->peers.size(), 4U);
  EXPECT_EQ(plan_for_copiers("E").actions.at(0).hints, nullptr);
}

TEST(PlanPeers, AnEditThatNeedsAnUnlistedDemandCopyAsksForLists) {
  const struct {
    bool is_edited;
    bool keeps_copy;
    std::string listed;
    bool asks;
  } cases[] = {{true, true, "older", true},
               {true, true, "r0", false},
               {true, false, "older", false},
               {false, true, "older", false}};

  for (const auto& [is_edited, keeps_copy, listed, asks] : cases) {
    Scene scene;
    scene.make_on_demand();
    scene.demand = {{.pod_uid = "w-2-uid", .revision = listed, .digest = "sha256:1"}};
    if (is_edited) ++scene.model.metadata.generation;
    if (keeps_copy) scene.holders = {"w-0"};
    EXPECT_EQ(needs_fresh_lists(scene.world()), asks) << is_edited << keeps_copy << listed;
  }
}

}  // namespace

}  // namespace dynamod::controllers::model
