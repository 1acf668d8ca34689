// Which copies stand in the way of Dynamo's frontend, and which must hear of their use.
#include "gateway/frontend/frontend_plan.h"

#include <gmock/gmock.h>

#include "gateway/routing/fleet_fixture.h"

namespace dynamod::gateway {
namespace {

using placement::CopyState;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

using FrontendPlanTest = FleetTest;

TEST_F(FrontendPlanTest, ConflictsAreOtherModelsAndOutdatedDemandCopies) {
  add({copy()});
  const WorkerId other_model = add({{.version = {"uid-old"}, .name = "a", .is_kept = true}});
  const WorkerId outdated = add({{.version = {"uid-a", "source", "r0"}, .name = "a"}});
  add({{.version = {"uid-a", "source", "r0"}, .name = "a", .is_kept = true}});
  add({{.version = {"uid-a", "next", ""}, .name = "a", .state = CopyState::kLoading}});
  EXPECT_THAT(find_conflicts(fleet_, version_, "a"), ElementsAre(other_model, outdated));
  ASSERT_TRUE(report(other_model, {.copies = {{.version = {"uid-old"}, .name = "renamed"}}}));
  EXPECT_THAT(find_conflicts(fleet_, version_, "a"), ElementsAre(outdated));
}

TEST_F(FrontendPlanTest, TheOperatorsRollingUpdateIsNoConflict) {
  add({{.version = {"uid-a", "previous", ""}, .name = "a"}});
  EXPECT_THAT(find_conflicts(fleet_, {"uid-a", "source", ""}, "a"), IsEmpty());
}

TEST_F(FrontendPlanTest, UseIsReportedOncePerIntervalToHoldersThatMayEvict) {
  const WorkerId id = add({copy()});
  add({{.version = version_, .name = "a", .is_kept = true}});
  const WorkerRoute open = *route();
  const Duration interval = std::chrono::seconds(1);
  EXPECT_THAT(take_use_reports(fleet_, *open.held, {}), ElementsAre(id));
  EXPECT_THAT(take_use_reports(fleet_, *open.held, SteadyTime(interval / 2)), IsEmpty());
  EXPECT_THAT(take_use_reports(fleet_, *open.held, SteadyTime(interval)), ElementsAre(id));
}

}  // namespace
}  // namespace dynamod::gateway
