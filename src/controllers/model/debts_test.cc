// What is done about the names a pod owes.
#include "controllers/model/debts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"

namespace dynamod::controllers::model {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(PlanDebts, UnloadsWhatIsThereAndForgetsWhatIsGone) {
  const auto plan = plan_debts({"there", "gone"}, worker("w-0").lists("there").get(), {}, kNow);
  EXPECT_THAT(plan.unload, ElementsAre("there"));
  EXPECT_THAT(plan.unpaid, ElementsAre("there"));
}

TEST(PlanDebts, UnloadsWhatAnAgentIsAboutToRestore) {
  const auto restarted = worker("w-0").with([](auto& w) {
    w.adapters["lost"].told.emplace().source = source_hash("s3://b/x");
    w.adapters["failed"].told.emplace().uri = "s3://b/x";
  });
  const auto plan = plan_debts({"lost", "failed"}, restarted.get(), {}, kNow);
  EXPECT_THAT(plan.unload, ElementsAre("lost"));
  EXPECT_THAT(plan.unpaid, ElementsAre("lost"));
}

TEST(PlanDebts, WaitsForAWorkerThatDoesNotAnswer) {
  const auto hung = worker("w-0").with(
      [](auto& w) { w.contact = Failure{lora::EndpointReason::kTimeout, "no answer"}; });
  const auto plan = plan_debts({"x"}, hung.get(), {}, kNow);
  EXPECT_THAT(plan.unload, IsEmpty());
  EXPECT_THAT(plan.unpaid, ElementsAre("x"));
}

TEST(PlanDebts, WaitsForTheEndOfALoadThatNobodySaw) {
  const SteadyTime end = kNow + std::chrono::hours(1);
  const auto loading =
      worker("w-0").with([&](auto& w) { w.adapters["x"].load = PendingLoad::unanswered(end); });
  const auto plan = plan_debts({"x"}, loading.get(), {}, kNow);
  EXPECT_THAT(plan.unload, IsEmpty());
  EXPECT_THAT(plan.unpaid, ElementsAre("x"));
  EXPECT_EQ(plan.recheck_at, end);
}

TEST(PlanDebts, ANameThatLivesAgainIsPaidByALoadOfItsNewModel) {
  const WantedDebts wanted{{"x", source_hash("s3://b/x")}};

  const struct {
    const char* what;
    EndpointBuilder endpoint;
    bool paid;
  } cases[] = {
      {"nobody knows its source", worker("w-0").lists("x"), false},
      {"the deleted model loaded it", worker("w-0").lists("x", "s3://b/old"), false},
      {"an unload of the deleted model is not answered yet",
       worker("w-0").lists("x", "s3://b/x").runs(Operation::Kind::kUnload, "x"), false},
      {"the new model loaded it", worker("w-0").lists("x", "s3://b/x"), true},
  };

  for (const auto& c : cases) {
    const auto plan = plan_debts({"x"}, c.endpoint.get(), wanted, kNow);
    EXPECT_THAT(plan.unload, IsEmpty()) << c.what;
    EXPECT_EQ(plan.unpaid.empty(), c.paid) << c.what;
  }
}

TEST(PlanDebts, RetriesAFailedUnloadWhenItsTimeHasCome) {
  const auto failed = worker("w-0").lists("x").failed(Operation::Kind::kUnload, "x", "",
                                                      lora::EndpointReason::kLoadFailed);
  const auto plan = plan_debts({"x"}, failed.get(), {}, kNow);
  EXPECT_THAT(plan.unload, IsEmpty());
  EXPECT_EQ(plan.recheck_at, kNow + std::chrono::seconds(20));
}

}  // namespace
}  // namespace dynamod::controllers::model
