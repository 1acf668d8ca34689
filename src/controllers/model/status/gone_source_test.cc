#include "controllers/model/status/gone_source.h"

#include <chrono>
#include <memory>
#include <optional>

#include <gtest/gtest.h>

namespace dynamod::controllers::model {
namespace {

TEST(GoneSource, LastsUntilTheFilesReturnOrAnotherVersionIsAccepted) {
  using enum SourceState;
  constexpr WallTime kSince{std::chrono::hours(1)};
  const kinds::GoneSource gone{kSince, "rolled-back"};

  const struct {
    const char* what;
    SourceState state;
    const char* listed;
    const char* accepted;
    bool stays;
  } cases[] = {{"still gone", kGone, "r1", "r1", true},
               {"not looked at", kUnknown, "", "r1", true},
               {"the accepted files", kSame, "r1", "r1", false},
               {"the files that were rolled back", kChanged, "rolled-back", "r1", false},
               {"other files that are not accepted", kChanged, "r2", "r1", true},
               {"other files that are accepted", kChanged, "r2", "r2", false}};

  for (const auto& one : cases) {
    kinds::DynamoModel model;
    model.status.accepted = kinds::AcceptedVersion{.revision = "r1"};
    model.status.gone = gone;
    ModelWorld world;
    world.model = std::make_shared<const kinds::DynamoModel>(model);
    world.source.interval = std::chrono::seconds(30);
    world.source.look = {.state = one.state, .revision = one.listed};
    const kinds::AcceptedVersion accepted{.revision = one.accepted};
    EXPECT_EQ(gone_source(world, accepted, kSince + std::chrono::hours(1)),
              one.stays ? std::optional(gone) : std::nullopt)
        << one.what;
    world.source.interval.reset();
    EXPECT_EQ(gone_source(world, accepted, kSince), std::nullopt) << one.what;
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
