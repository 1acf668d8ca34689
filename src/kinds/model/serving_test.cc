// What serves, for each combination of a spec and a status.
#include "kinds/model/serving.h"

#include <string>

#include <gtest/gtest.h>

#include "base/text/hash.h"

namespace dynamod::kinds {
namespace {

AcceptedVersion accepted_from(const std::string& uri) {
  return {.model_name = "x", .source_hash = sha256_hex(uri), .revision = "r1"};
}

DynamoModel served_model(Placement placement) {
  DynamoModel model;
  model.spec = {.model_name = "x",
                .model_type = ModelType::kLora,
                .source = ModelSource{.uri = "s3://b/v1"},
                .placement = placement};
  model.status.accepted = accepted_from("s3://b/v1");
  return model;
}

TEST(ServingOf, FollowsThePolicyInForceAndTheCopiesThatAreLeft) {
  using enum PlacementPolicy;

  const struct {
    Placement wanted;
    std::optional<PlacementPolicy> in_force;
    std::int32_t ready;
    Availability availability;
  } cases[] = {
      {{kAll}, kAll, 0, Availability::kKept},
      {{kReplicas}, kReplicas, 0, Availability::kKept},
      {{kReplicas, 0}, kReplicas, 0, Availability::kScaledToZero},
      {{kReplicas, 0}, kReplicas, 1, Availability::kKept},
      {{kReplicas, 0}, kOnDemand, 0, Availability::kOnDemand},
      {{kOnDemand}, kAll, 1, Availability::kKept},
      {{kOnDemand}, std::nullopt, 0, Availability::kOnDemand},
  };

  for (const auto& one : cases) {
    DynamoModel model = served_model(one.wanted);
    model.status.accepted->policy = one.in_force;
    model.status.ready_endpoints = one.ready;
    EXPECT_EQ(serving_of(model.spec, model.status).availability, one.availability) << &one - cases;
    model.status.accepted.reset();
    EXPECT_EQ(serving_of(model.spec, model.status).availability, Availability::kNotAccepted);
  }
}

TEST(ServingOf, LoadsOnDemandOnlyAKnownRevisionThatThePolicyAllows) {
  DynamoModel model = served_model({PlacementPolicy::kOnDemand, 0, 3});
  EXPECT_EQ(serving_of(model.spec, model.status).stable.copies_max, 3U);
  model.status.accepted->loads_denied = true;
  EXPECT_EQ(serving_of(model.spec, model.status).availability, Availability::kKept);
  model.status.accepted->loads_denied = false;
  model.status.accepted->revision.clear();
  EXPECT_EQ(serving_of(model.spec, model.status).availability, Availability::kKept);
}

TEST(ServingOf, HasACanaryWhileTheSpecNamesItsSource) {
  DynamoModel model = served_model({PlacementPolicy::kReplicas, 2});
  model.status.canary = CanaryStatus{.accepted = accepted_from("s3://b/v2"), .weight = 10};
  EXPECT_EQ(serving_of(model.spec, model.status).canary.accepted, nullptr) << "aborted";

  model.spec.canary = Canary{.source = {.uri = "s3://b/v2"}};
  const Serving serving = serving_of(model.spec, model.status);
  EXPECT_EQ(serving.canary.source, &model.spec.canary->source);
  EXPECT_EQ(serving.canary.copies_max, 2U);
  EXPECT_EQ(serving.canary_weight, 10U);

  model.spec.source = model.spec.canary->source;
  model.spec.canary.reset();
  const Serving promoted = serving_of(model.spec, model.status);
  EXPECT_EQ(promoted.canary.source, &*model.spec.source);
  EXPECT_EQ(promoted.stable.source, nullptr);

  model.spec.placement->replicas = 0;
  EXPECT_EQ(serving_of(model.spec, model.status).canary.accepted, nullptr);
}

}  // namespace
}  // namespace dynamod::kinds
