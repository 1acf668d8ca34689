// The states of a canary, from the spec and the agents' answers to the status and the calls.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "controllers/model/planning/plan_parts.h"
#include "controllers/model/planning/test_scene.h"
#include "controllers/model/status/writes.h"
#include "kube/encode.h"

namespace dynamod::controllers::model {
namespace {

using lora::EndpointReason;

// A model on w-0 and w-1, with a new canary. w-2 does not hold it.
struct CanaryScene : Scene {
  CanaryScene() { model.spec.canary = kinds::Canary{.source = {.uri = "s3://b/v2"}, .weight = 10}; }

  void resolve(const std::string& revision = "r1", const std::string& digest = "") {
    canary_resolution = {.revision = revision,
                         .digest = digest,
                         .next_at = now.steady + kCanaryRoundPeriod,
                         .generation = model.metadata.generation};
  }

  void fail_resolve(EndpointReason reason) {
    resolve("");
    canary_resolution.failure = Failure{reason, "no"};
  }

  void answer(const std::string& pod, Ensured kind) {
    Scene::answer(Track::kCanary, pod,
                  {kind, EndpointReason::kRankTooHigh, "no", "sha256:" + std::string(64, 'd')});
  }

  void accept() {
    resolve();
    answer("w-0", Ensured::kLoaded);
    answer("w-1", Ensured::kLoaded);
    store();
  }

  void promote() {
    accept();
    model.spec.source = model.spec.canary->source;
    model.spec.canary.reset();
  }

  void restart() {
    trials.clear();
    canary_resolution = {};
    for (WorkerView& one : workers) one.predates_process = true;
  }

  // "<reason> <weight>% <ready>/<total>", and the calls.
  [[nodiscard]] std::string summary() const {
    const Decided decided = plan();
    if (decided.canary.state == CanaryState::kNone) return "none";
    const kinds::CanaryStatus& status = decided.canary.status;
    std::string text =
        fmt::format("{} {}% {}/{}", canary_condition(*decided.world, decided.canary).reason,
                    status.weight, status.ready_endpoints, status.total_endpoints);
    if (status.accepted) text += " @" + status.accepted->revision;
    if (std::ranges::count(decided.agenda.resolves, Track::kCanary, &ResolveCall::track) > 0)
      text += " resolve";
    for (const std::string& pod : calls(Track::kCanary)) text += " " + pod;
    return text;
  }
};

struct CanaryCase {
  std::string name;
  void (*arrange)(CanaryScene&);
  CanaryState state;
  std::string summary;
};

void check_canary_cases(const std::vector<CanaryCase>& cases) {
  for (const CanaryCase& one : cases) {
    CanaryScene scene;
    one.arrange(scene);
    EXPECT_EQ(scene.summary(), one.summary) << one.name;
    EXPECT_EQ(scene.plan().canary.state, one.state) << one.name;
  }
}

// clang-format off
TEST(PlanCanary, TakesTrafficOnceAWorkerHasLoadedIt) {
  using enum CanaryState;
  constexpr auto kSourceNotFound = EndpointReason::kSourceNotFound;
  using S = CanaryScene;
  check_canary_cases({
      {"new", [](S&) {}, kLoading, "Loading 0% 0/2 resolve"},
      {"resolved", [](S& s) { s.resolve(); }, kLoading, "Loading 0% 0/2 w-0 w-1"},
      {"slow load", [](S& s) { s.resolve(); s.answer("w-0", Ensured::kLoading); },
       kLoading, "Loading 0% 0/2 w-0 w-1"},
      {"one of two",
       [](S& s) { s.resolve(); s.answer("w-0", Ensured::kFailed); s.answer("w-1", Ensured::kLoaded); },
       kServing, "Loaded 10% 1/2 @r1"},
      {"missing source", [](S& s) { s.fail_resolve(kSourceNotFound); },
       kFailed, "SourceNotFound 0% 0/2"},
      {"retry", [](S& s) { s.fail_resolve(kSourceNotFound); s.wait(kCanaryRoundPeriod); },
       kFailed, "SourceNotFound 0% 0/2 resolve"},
      {"engines refuse",
       [](S& s) { s.resolve(); s.answer("w-0", Ensured::kFailed); s.answer("w-1", Ensured::kFailed); },
       kFailed, "RankTooHigh 0% 0/2"},
      {"full holders",
       [](S& s) { s.resolve(); s.answer("w-0", Ensured::kRefused); s.answer("w-1", Ensured::kRefused); },
       kLoading, "Loading 0% 0/3 w-2"},
      {"no kept copy",
       [](S& s) {
         s.holders.clear();
         s.resolve();
         s.answer("w-1", Ensured::kLoaded);
       },
       kServing, "Loaded 10% 1/1 @r1"},
      {"failure after a restart",
       [](S& s) { s.fail_resolve(kSourceNotFound); s.store(); s.restart(); },
       kFailed, "SourceNotFound 0% 0/2 resolve"},
      {"failure of an earlier spec",
       [](S& s) { s.fail_resolve(kSourceNotFound); s.store(); s.restart(); ++s.model.metadata.generation; },
       kLoading, "Loading 0% 0/2 resolve"}});
}

TEST(PlanCanary, CallsNoWorkerWhileSomethingForbidsIt) {
  using enum CanaryState;
  using S = CanaryScene;
  check_canary_cases({
      {"invalid", [](S& s) { s.model.spec.canary->source.uri = "ftp://x"; },
       kRejected, "InvalidSpec 0% 0/0"},
      {"stable source", [](S& s) { s.model.spec.canary->source.uri = "s3://b/x"; },
       kRejected, "SameSource 0% 0/0"},
      {"prefix withdrawn", [](S& s) { s.accept(); s.policy.cluster.allow = {{"s3://b/x"}}; },
       kRejected, "SourceDenied 0% 0/0 @r1"},
      {"signature required", [](S& s) { s.accept(); s.policy.cluster.require_signature = true; },
       kRejected, "SourceDenied 0% 0/0 @r1"},
      {"scaled to zero",
       [](S& s) { s.accept(); s.model.spec.placement = {.policy = kinds::PlacementPolicy::kReplicas, .replicas = 0}; },
       kWaiting, "Waiting 0% 0/0 @r1"},
      {"scaled to zero while suspended",
       [](S& s) {
         s.accept();
         s.model.spec.suspend = true;
         s.model.status.ready_endpoints = 2;
         s.model.spec.placement = {.policy = kinds::PlacementPolicy::kReplicas, .replicas = 0};
       },
       kServing, "Loaded 10% 2/2 @r1"},
      {"Dynamo", [](S& s) { s.workers[2].is_dynamo = true; s.workers[2].traits.holds_versions = false; }, kRejected, "CanaryUnsupported 0% 0/0"},
      {"plain names", [](S& s) { s.workers[0].traits.holds_versions = false; },
       kRejected, "CanaryUnsupported 0% 0/0"},
      {"no gateway", [](S& s) { for (auto& one : s.workers) one.traits = {}; },
       kRejected, "GatewayRequired 0% 0/0"},
      {"the gateway is about to connect",
       [](S& s) { for (auto& one : s.workers) { one.traits.has_gateway = false; one.awaits_gateway = true; } },
       kWaiting, "Waiting 0% 0/0"},
      {"still no gateway after a restart",
       [](S& s) {
         for (auto& one : s.workers) { one.traits.has_gateway = false; one.awaits_gateway = true; }
         kube::Condition& stored = s.model.status.conditions.emplace_back();
         stored.type = kinds::kCanaryReadyCondition;
         stored.reason = "GatewayRequired";
         stored.observed_generation = s.model.metadata.generation;
       },
       kRejected, "GatewayRequired 0% 0/0"},
      {"suspended", [](S& s) { s.model.spec.suspend = true; }, kWaiting, "Suspended 0% 0/0"},
      {"no stable version", [](S& s) { s.accept(); s.model.status.accepted.reset(); s.model.spec.source->digest = "sha256:1"; }, kWaiting, "Waiting 0% 0/0 @r1"},
      {"no worker", [](S& s) { s.workers.clear(); }, kWaiting, "NoReadyEndpoints 0% 0/0"},
      {"deleted", [](S& s) { s.accept(); s.model.metadata.deletion_timestamp = kWall; },
       kNone, "none"}});
}

TEST(PlanCanary, StaysAcceptedUntilItsSourceChanges) {
  using enum CanaryState;
  using S = CanaryScene;
  check_canary_cases({
      {"restart", [](S& s) { s.accept(); s.restart(); }, kServing, "Loaded 10% 2/2 @r1 w-0 w-1"},
      {"round", [](S& s) { s.accept(); s.wait(kCanaryRoundPeriod); },
       kServing, "Loaded 10% 2/2 @r1 w-0 w-1"},
      {"evicted and busy", [](S& s) { s.accept(); s.answer("w-0", Ensured::kRefused); },
       kServing, "Loaded 10% 2/2 @r1"},
      {"new holder", [](S& s) { s.accept(); s.holders.insert("w-2"); },
       kServing, "Loaded 10% 2/3 @r1 w-2"},
      {"no worker", [](S& s) { s.accept(); s.workers.clear(); }, kServing, "Loaded 10% 0/0 @r1"},
      {"restarted agents have seen no gateway",
       [](S& s) {
         s.accept();
         for (auto& one : s.workers) one.traits.has_gateway = false;
         s.trials[Track::kCanary].gateway_seen_at = kNow;
       },
       kServing, "Loaded 10% 2/2 @r1"},
      {"suspended, with a new weight",
       [](S& s) { s.accept(); s.model.spec.suspend = true; s.model.spec.canary->weight = 1; },
       kServing, "Loaded 1% 2/2 @r1"},
      {"new revision on its way", [](S& s) { s.accept(); s.resolve("r2"); },
       kServing, "Loaded 10% 0/2 @r1 w-0 w-1"},
      {"new revision loaded", [](S& s) { s.accept(); s.resolve("r2"); s.answer("w-0", Ensured::kLoaded); },
       kServing, "Loaded 10% 1/2 @r2 w-1"},
      {"lost on the holders",
       [](S& s) { s.accept(); s.answer("w-0", Ensured::kFailed); s.answer("w-1", Ensured::kFailed); },
       kServing, "Loaded 10% 0/3 @r1 w-2"},
      {"lost everywhere",
       [](S& s) { s.accept(); for (const auto& one : s.workers) s.answer(one.pod_name.str(), Ensured::kFailed); },
       kFailed, "RankTooHigh 0% 0/3 @r1"},
      {"a lost one is tried again, and its source is not read",
       [](S& s) {
         s.accept();
         for (const auto& one : s.workers) s.answer(one.pod_name.str(), Ensured::kFailed);
         s.store();
         s.wait(kCanaryRoundPeriod);
       },
       kFailed, "RankTooHigh 0% 0/3 @r1 w-0 w-1 w-2"},
      {"the gateway has gone",
       [](S& s) {
         s.accept();
         for (auto& one : s.workers) one.traits.has_gateway = false;
         s.trials[Track::kCanary].gateway_seen_at = kNow;
         s.wait(kGatewayAbsenceLimit);
       },
       kRejected, "GatewayRequired 0% 0/0 @r1"},
      {"new URI", [](S& s) { s.accept(); s.model.spec.canary->source.uri = "s3://b/v3"; s.restart(); },
       kLoading, "Loading 0% 0/2 resolve"},
      {"new signers", [](S& s) { s.accept(); s.policy.cluster.signers = "pem"; s.restart(); },
       kLoading, "Loading 0% 0/2 @r1 w-0 w-1"},
      {"new Secret", [](S& s) { s.accept(); s.model.spec.canary->source.secret_ref = {{"s"}}; s.restart(); },
       kLoading, "Loading 0% 0/2 @r1 w-0 w-1"},
      {"new pin", [](S& s) { s.accept(); s.model.spec.canary->source.digest = "sha256:" + std::string(64, '1'); s.restart(); },
       kLoading, "Loading 0% 0/2 resolve"},
      {"a worker holds one version", [](S& s) { s.accept(); s.workers[0].traits.holds_versions = false; },
       kRejected, "CanaryUnsupported 0% 0/0 @r1"},
      {"its successor fails, and the source is not read again",
       [](S& s) {
         s.accept();
         s.resolve("r2");
         for (const auto& one : s.workers) s.answer(one.pod_name.str(), Ensured::kFailed);
         s.wait(kCanaryRoundPeriod);
       },
       kServing, "Loaded 10% 0/3 @r1"},
      {"aborted", [](S& s) { s.accept(); s.model.spec.canary.reset(); }, kNone, "none"}});
}

TEST(PlanCanary, RefusesASuccessorThatNoWorkerLoads) {
  for (const Ensured outcome : {Ensured::kFailed, Ensured::kRefused}) {
    CanaryScene scene;
    scene.accept();
    scene.resolve("r2");
    scene.answer("w-0", outcome);
    EXPECT_FALSE(scene.plan().agenda.canary_refusal);
    for (const auto& one : scene.workers) scene.answer(one.pod_name.str(), outcome);
    EXPECT_TRUE(scene.plan().agenda.canary_refusal);
    scene.fail_resolve(EndpointReason::kRankTooHigh);
    EXPECT_EQ(scene.summary(), "Loaded 10% 0/2 @r1 w-0 w-1");
  }
}

TEST(PlanCanary, KeepsItsShareUntilThePromotedVersionIsTheStableOne) {
  using enum CanaryState;
  using S = CanaryScene;
  check_canary_cases({
      {"rolling out", [](S& s) { s.promote(); }, kPromoting, "Promoting 10% 2/2 @r1"},
      {"spec.canary left in place", [](S& s) { s.accept(); s.model.spec.source = s.model.spec.canary->source; },
       kPromoting, "Promoting 10% 2/2 @r1"},
      {"the next canary", [](S& s) { s.promote(); s.model.spec.canary = {{.uri = "s3://b/v3"}, 50}; },
       kPromoting, "Waiting 10% 2/2 @r1"},
      {"done", [](S& s) { s.promote(); s.held_uri = "s3://b/v2"; }, kNone, "none"},
      {"done, with spec.canary left in place",
       [](S& s) { s.accept(); s.model.spec.source = s.model.spec.canary->source; s.held_uri = "s3://b/v2"; },
       kRejected, "SameSource 0% 0/0"},
      {"undone", [](S& s) { s.promote(); s.model.spec.source->uri = "s3://b/x"; }, kNone, "none"},
      {"denied", [](S& s) { s.promote(); s.policy.cluster.allow = {{"s3://b/x"}}; }, kNone, "none"},
      {"with a pin that was not tested",
       [](S& s) { s.promote(); s.model.spec.source->digest = "sha256:" + std::string(64, 'e'); },
       kNone, "none"}});
}

// clang-format on

TEST(PlanCanary, APromotionRollsOutTheTestedRevisionUnlessANewerOneWasRequested) {
  CanaryScene scene;
  scene.promote();
  EXPECT_EQ(read_versions(scene.world()).wanted.revision, "r1");
  scene.applied = applied_for(ModelBuilder(scene.model));
  scene.applied->revision = "r2";
  EXPECT_EQ(read_versions(scene.world()).wanted.revision, "r2");
}

TEST(PlanCanary, APromotionWithAnotherSecretRollsOutTheTestedFiles) {
  CanaryScene scene;
  scene.promote();
  scene.model.spec.source->secret_ref = {{"other"}};
  const ModelVersion wanted = read_versions(scene.world()).wanted;
  EXPECT_EQ(wanted.revision, "r1");
  EXPECT_EQ(wanted.digest, "sha256:" + std::string(64, 'd'));
}

TEST(PlanCanary, NewSignersDoNotPromoteACanaryOfTheSameUri) {
  CanaryScene scene;
  scene.accept();
  scene.model.status.canary->accepted->source_hash = scene.model.status.accepted->source_hash;
  scene.policy.cluster.signers = "pem";
  EXPECT_NE(read_versions(scene.world()).wanted.revision, "r1");
}

TEST(PlanCanary, FollowsTheStableNameAndTheAllowList) {
  CanaryScene scene;
  scene.accept();
  scene.model.spec.model_name = "renamed";
  scene.policy.cluster.allow = std::vector<std::string>{"s3://b/"};
  EXPECT_EQ(scene.store(), "");
  const kinds::AcceptedVersion& accepted = *scene.model.status.canary->accepted;
  EXPECT_EQ(accepted.model_name, "renamed");
  EXPECT_THAT(accepted.allowed_prefixes, ::testing::ElementsAre("s3://b/"));
}

TEST(ReportCanary, HasOneEventForEachTransition) {
  CanaryScene scene;
  const auto expect_once = [&](const std::string& reason, std::size_t conditions) {
    EXPECT_EQ(scene.store(), reason);
    EXPECT_EQ(scene.store(), "");
    EXPECT_EQ(scene.model.status.conditions.size(), 3 + conditions) << reason;
  };
  expect_once("", 2);  // CanaryReady and Reconciling
  scene.fail_resolve(EndpointReason::kSourceNotFound);
  expect_once("CanaryFailed", 2);
  scene.resolve();
  scene.answer("w-0", Ensured::kLoaded);
  expect_once("CanaryReady", 1);
  scene.model.spec.canary->weight = 50;
  expect_once("CanaryWeightChanged", 1);
  const CanaryScene serving = scene;
  scene.model.spec.canary.reset();
  expect_once("CanaryRemoved", 0);
  scene = serving;
  scene.promote();
  expect_once("", 1);
  scene.held_uri = "s3://b/v2";
  expect_once("CanaryPromoted", 0);
}

TEST(ReportCanary, AStatusPatchRemovesWhatTheCanaryNoLongerHas) {
  const json::value patch = status_patch({.canary = kinds::CanaryStatus()});
  EXPECT_TRUE(patch.at("status").at("canary").at("accepted").is_null());
  EXPECT_TRUE(patch.at("status").at("canary").at("digest").is_null());
}

// With every optional hash, and 100 bytes for the names of the model and its Secret.
TEST(ReportCanary, AnOnDemandStatusStaysUnder2kB) {
  const std::string digest = "sha256:" + std::string(64, 'd');
  CanaryScene scene;
  scene.policy.cluster.signers = "pem";
  scene.model.metadata.uid = std::string(36, 'u');
  scene.model.spec.model_name = std::string(60, 'n');
  scene.model.spec.placement = kinds::Placement{.policy = kinds::PlacementPolicy::kOnDemand};
  scene.model.spec.source->secret_ref = kinds::SourceSecretRef{std::string(40, 's')};
  scene.model.spec.canary->source.secret_ref = scene.model.spec.source->secret_ref;
  scene.model.status.accepted.reset();
  scene.holders.clear();
  scene.resolution = {.revision = std::string(64, 'a'), .digest = digest};
  const auto stored_size = [&] {
    scene.store();
    return encode_json(kube::to_json(scene.model.status)).size();
  };
  scene.fail_resolve(EndpointReason::kInvalidAdapter);
  scene.canary_resolution.failure->message = std::string(512, '"');
  EXPECT_LT(stored_size(), 2000U);
  scene.resolve(std::string(64, 'b'), digest);
  scene.answer("w-0", Ensured::kLoaded);
  scene.canary_resolution.failure = {EndpointReason::kInvalidAdapter, std::string(512, '"')};
  EXPECT_LT(stored_size(), 2000U);
  EXPECT_EQ(scene.model.status.accepted->digest, digest);
  EXPECT_EQ(scene.model.status.canary->accepted->digest, digest);
}

}  // namespace
}  // namespace dynamod::controllers::model
