// The decisions about a model's source, as tables.
#include <gmock/gmock.h>

#include "base/text/hash.h"
#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/test_world.h"
#include "controllers/model/state/describe.h"
#include "controllers/model/status/report.h"
#include "kube/condition.h"

namespace dynamod::controllers::model {
namespace {

constexpr const char* kTermsUri = "s3://b/x";

std::string digest_of_digit(char digit) {
  return "sha256:" + std::string(64, digit);
}

struct AgentCopy {
  char digest = '1';
  std::string integrity = {};
  std::string revision = {};
  std::string uid = "model-uid";
};

EndpointBuilder agent_with(const std::string& pod, const AgentCopy& copy) {
  return worker(pod).lists("x", kTermsUri).with([&](TestEndpoint& view) {
    view.traits = {.has_agent = true, .finds_digests = true};
    worker::AdapterReport& report = view.adapters["x"].told.emplace();
    report.state = worker::AdapterState::kLoaded;
    report.digest = digest_of_digit(copy.digest);
    report.integrity = copy.integrity;
    report.revision = copy.revision;
    report.uid = copy.uid;
  });
}

kinds::DynamoModel model_from(kinds::ModelSource source) {
  kinds::DynamoModel model = lora("x").get();
  source.uri = kTermsUri;
  model.spec.source = std::move(source);
  return model;
}

// The annotation has the model's current integrity, and `revision`.
ModelWorld described_world(const kinds::DynamoModel& model, std::vector<EndpointBuilder> endpoints,
                           const std::string& revision = "") {
  const ModelBuilder builder(model);
  ModelWorld world = world_of(builder, applied_for(builder), std::move(endpoints));
  world.source = describe_source({}, model, world.applied);
  world.applied->integrity = world.source.version.integrity;
  world.applied->revision = revision;
  return world;
}

TEST(JudgeTerms, ACopyIsCurrentOnlyWithTheWantedChecksAndRevision) {
  const kinds::ModelSource pinned{.digest = digest_of_digit('1')};
  const kinds::ModelSource moving{.interval = "1m"};
  const kinds::ModelSource secret{.secret_ref = kinds::SourceSecretRef{"team"}};
  const std::string met = lora::integrity_hash({.digest = pinned.digest});

  const struct {
    kinds::ModelSource source;
    std::string revision;
    AgentCopy copy;
    Loaded loaded;
  } cases[] = {
      {{}, "", {}, Loaded::kWanted},
      {{}, "", {.integrity = met}, Loaded::kWanted},  // Its load has required the digest.
      {{}, "", {.integrity = "other"}, Loaded::kOther},
      {pinned, "", {.integrity = met}, Loaded::kWanted},
      {pinned, "", {}, Loaded::kOther},
      {pinned, "", {.integrity = "other"}, Loaded::kOther},
      {moving, "r1", {.revision = "r1"}, Loaded::kWanted},
      {moving, "r2", {.revision = "r1"}, Loaded::kOther},
      {secret, "", {}, Loaded::kWanted},
      {secret, "", {.uid = "a former model"}, Loaded::kOther},
  };

  for (const auto& row : cases) {
    const ModelWorld world =
        described_world(model_from(row.source), {agent_with("w-0", row.copy)}, row.revision);
    const Decided plan = decide(world, kPlanTime);
    EXPECT_EQ(plan.shown[0].loaded, row.loaded) << &row - cases;
    EXPECT_EQ(plan.actions.size(), row.loaded == Loaded::kOther ? 1U : 0U) << &row - cases;
  }
}

TEST(JudgeTerms, AnAgentThatConfirmsALoadWithoutItsTermsIsNotAskedAgainAtOnce) {
  ModelWorld world =
      described_world(model_from({.digest = digest_of_digit('1')}), {agent_with("w-0", {})});
  AdapterView& adapter = world.endpoints[0].adapters["x"];
  adapter.amended = CopyTerms{.source = world.source.version.terms};
  adapter.called_at = kNow;
  const Decided plan = decide(world, kPlanTime);
  EXPECT_EQ(plan.shown[0].reason, lora::EndpointReason::kLoadFailed);
  EXPECT_THAT(plan.actions, ::testing::IsEmpty());
  EXPECT_EQ(plan.agenda.recheck_at, kNow + std::chrono::seconds(30));
  EXPECT_EQ(plan.accepted, std::nullopt);
}

TEST(Target, AnEditedAnnotationCannotStandInForASignature) {
  kinds::DynamoModel model = model_from({.verify = kinds::SourceVerify{"key"}});
  model.spec.placement = kinds::Placement{kinds::PlacementPolicy::kOnDemand};
  ModelWorld world = described_world(model, {});
  model.status.accepted = kinds::AcceptedVersion{.model_name = "x",
                                                 .source_hash = source_hash(kTermsUri),
                                                 .revision = "signed",
                                                 .digest = digest_of_digit('1'),
                                                 .integrity = world.source.version.integrity,
                                                 .policy = kinds::PlacementPolicy::kOnDemand};
  world = described_world(model, {}, "unsigned");
  world.applied->digest = digest_of_digit('2');
  world.placement = PlacementView{.groups = {0}, .routing = Routing::kPresent};
  const Decided plan = decide(world, kPlanTime);
  EXPECT_EQ(plan.agenda.resolves.size(), 1U);
  EXPECT_EQ(plan.accepted, model.status.accepted);
}

TEST(Suspend, ReleasesOnlyTheCopyThatATerminatingAgentWaitsFor) {
  kinds::DynamoModel model = model_from({});
  model.spec.suspend = true;
  model.spec.placement = kinds::Placement{kinds::PlacementPolicy::kReplicas};
  ModelWorld world = described_world(model, {agent_with("w-0", {}), agent_with("w-1", {})});
  world.placement = PlacementView{.copies = 1, .groups = {0}, .routing = Routing::kPresent};
  worker_of(world, 1).terminating = true;
  EXPECT_THAT(decide(world, kPlanTime).actions, ::testing::ElementsAre(unload("w-1", "x")));
}

TEST(DescribeSource, JudgesTheAcceptedVersionByTheCurrentPolicy) {
  using Prefixes = std::vector<std::string>;
  const std::string digest = digest_of_digit('1');
  const kinds::AcceptedVersion current{.source_hash = source_hash(kTermsUri)};
  const kinds::AcceptedVersion older{.source_hash = "older", .allowed_prefixes = {"s3://a/"}};
  const kinds::AcceptedVersion pinned{.digest = digest,
                                      .integrity = lora::integrity_hash({.digest = digest})};
  const kinds::AcceptedVersion verified{
      .digest = digest, .integrity = "of keys", .signers_hash = sha256_hex("signer")};
  const auto signed_under = [&](const std::string& prefix) {
    kinds::AcceptedVersion version = verified;
    version.source_hash = current.source_hash;
    version.allowed_prefixes = {prefix};
    return version;
  };

  const struct {
    kinds::SourceRules rules;
    kinds::AcceptedVersion accepted;
    bool permits;
  } cases[] = {
      {{}, older, true},
      {{.allow = Prefixes{"s3://b/"}}, current, true},
      {{.allow = Prefixes{"s3://a/"}}, current, false},
      {{.allow = Prefixes{"s3://a/", "s3://b/"}}, older, true},
      {{.allow = Prefixes{"s3://b/"}}, older, false},
      {{.allow = Prefixes{"s3://b/"}}, {.source_hash = "from before the policy"}, false},
      {{.require_signature = true}, current, false},
      {{.require_signature = true}, pinned, false},
      {{.require_signature = true}, verified, true},
      // The spec has lost its `verify`, so gateways would go on sending the stored prefixes.
      {{.allow = Prefixes{"s3://b/"}, .require_signature = true}, signed_under("s3://b/"), true},
      {{.allow = Prefixes{"s3://b/"}, .require_signature = true}, signed_under("s3://"), false},
      {{.signers = "signer"}, verified, true},
      {{.signers = "successor"}, verified, false},
  };

  for (const auto& row : cases) {
    kinds::DynamoModel model = model_from({});
    model.status.accepted = row.accepted;
    EXPECT_EQ(describe_source({.cluster = row.rules}, model, std::nullopt).permits_accepted,
              row.permits)
        << &row - cases;
  }
}

TEST(DescribeSource, AnUnrelatedRuleConcernsNoModel) {
  const kinds::SourcePolicy one{.cluster = {.allow = std::vector<std::string>{"s3://b/"}}};
  kinds::SourcePolicy two = one;
  two.cluster.allow->emplace_back("s3://c/");
  EXPECT_FALSE(policy_change_concerns(one, two, model_from({})));
  EXPECT_TRUE(policy_change_concerns({}, two, model_from({})));
  EXPECT_FALSE(describe_source(one, model_from({}), std::nullopt).version.needs_agent);
}

TEST(SourceStatus, KeepsAStoredFailureUntilTheSourceIsTriedAgain) {
  kinds::DynamoModel model = model_from({.interval = "1m"});
  kube::Condition& failed = model.status.conditions.emplace_back();
  failed.type = kinds::kFetchFailedCondition;
  failed.reason = "SourceNotFound";
  failed.observed_generation = model.metadata.generation;
  for (const std::string resolved : {"", "r1"}) {
    ModelWorld world = described_world(model, {agent_with("w-0", {.revision = "r1"})}, "r1");
    if (!resolved.empty()) world.source.look = {.state = SourceState::kSame, .revision = resolved};
    const ModelReport report = report_model(world, decide(world, kPlanTime), kPlanTime, {});
    EXPECT_EQ(kube::find_condition(report.status.conditions, failed.type) != nullptr,
              resolved.empty());
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
