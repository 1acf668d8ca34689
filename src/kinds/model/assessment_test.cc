// Statuses and their assessment, and the other places that must agree with the table of reasons.
#include "kinds/model/assessment.h"

#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "base/system/files.h"
#include "base/text/hash.h"
#include "kube/decode.h"
#include "protocol/lora/load_failure.h"

namespace dynamod::kinds {
namespace {

struct AssessedCase {
  const char* expected;  // the health, the reason, and "serves" if it does
  const char* ready;     // the reason of Ready; "" if it is True
  std::vector<std::string> endpoints = {};
  void (*change)(DynamoModel&) = [](DynamoModel& /*model*/) {};
};

void put_assessed_condition(DynamoModel& model, const char* type, bool holds, const char* reason) {
  const auto status = holds ? kube::ConditionStatus::kTrue : kube::ConditionStatus::kFalse;
  kube::set_condition(model.status.conditions, {.type = type, .status = status, .reason = reason},
                      {});
}

void expect_assessments(PlacementPolicy policy, const std::vector<AssessedCase>& cases) {
  for (const AssessedCase& one : cases) {
    DynamoModel model{.metadata = {.generation = 2},
                      .spec = {"m", "base", ModelType::kLora, {{.uri = "s3://b/v1"}}, {{policy}}},
                      .status = {.observed_generation = 2}};
    model.status.accepted = {
        .model_name = "m", .source_hash = sha256_hex("s3://b/v1"), .revision = "r1"};
    for (const std::string& reason : one.endpoints) {
      const bool is_ready = reason == "Loaded";
      model.status.endpoints.push_back({.pod_name = "w", .ready = is_ready, .reason = reason});
      model.status.ready_endpoints += is_ready ? 1 : 0;
    }
    put_assessed_condition(model, "Ready", *one.ready == '\0', one.ready);
    one.change(model);
    const Assessment found = assess(model);
    EXPECT_EQ(fmt::format("{} {}{}", to_string(found.health), found.reason,
                          found.serves ? " serves" : ""),
              one.expected)
        << "case " << &one - cases.data();
  }
}

void edit_uri(DynamoModel& model) {
  model.spec.source->uri = "s3://b/v2";
}

void suspend_model(DynamoModel& model) {
  model.spec.suspend = true;
}

void fail_update(DynamoModel& model) {
  put_assessed_condition(model, "Degraded", true, "UpdateFailed");
}

void refuse_checkpoint(DynamoModel& model) {
  model.metadata.annotations["dynamod.dev/refused-checkpoint"] = "2 it was cut";
}

// clang-format off
TEST(Assess, ReportsARefusedCheckpointUntilTheSpecChanges) {
  expect_assessments(PlacementPolicy::kAll, {
      {"Degraded CheckpointRefused serves", "", {"Loaded"}, refuse_checkpoint},
      {"Failed CheckpointRefused", "NoEndpoints", {}, [](auto& m) { refuse_checkpoint(m); suspend_model(m); }},
      {"Failed PodNotReady", "NoReadyEndpoints", {"PodNotReady"}, refuse_checkpoint},
      {"Ready Ready serves", "", {"Loaded"},
       [](auto& m) { refuse_checkpoint(m); m.status.observed_generation = m.metadata.generation = 20; }},
  });
}

TEST(Assess, IsCalmWhileTheWorkersAreIdle) {
  expect_assessments(PlacementPolicy::kAll, {
      {"Idle Idle serves", "", {}, [](auto& m) { put_assessed_condition(m, "Ready", true, "Idle"); }},
      {"Idle Waking serves", "", {"PodNotReady"}, [](auto& m) { put_assessed_condition(m, "Ready", true, "Waking"); }},
      {"Progressing Waking serves", "Waking"},
      {"Progressing Waking", "Waking", {}, [](auto& m) { m.status.accepted.reset(); }},
      {"Degraded UpdateFailed serves", "Idle", {}, fail_update},
  });
}

TEST(Assess, NamesTheWorstCause) {
  expect_assessments(PlacementPolicy::kAll, {
      {"Ready Ready serves", "", {"Loaded"}},
      {"Progressing Loading", "NoReadyEndpoints", {"PodNotReady", "Loading"}},
      {"Progressing Loading serves", "NoReadyEndpoints", {"Loading"}, [](auto& m) { m.status.served_by_spares = true; }},
      {"Failed RankTooHigh", "NoReadyEndpoints", {"Loading", "Unreachable", "RankTooHigh"}},
      {"Degraded Unreachable serves", "NotReady", {"Loaded", "Unreachable"}},
      {"Progressing PodNotReady serves", "NotReady", {"Loaded", "PodNotReady"}},
      {"Failed PodNotReady", "NoReadyEndpoints", {"PodNotReady"}},
      {"Failed NoReadyEndpoints", "NoReadyEndpoints", {""}},
      {"Failed NoEndpoints", "NoEndpoints"},
      {"Degraded FromANewerOperator serves", "FromANewerOperator", {"Loaded"}},
      {"Degraded SourceNotFound serves", "NoReadyEndpoints", {"SourceNotFound"},
       [](auto& m) { m.status.outdated_endpoints = 1; }},
      {"Failed InvalidSpec", "NoEndpoints", {},
       [](auto& m) { put_assessed_condition(m, "Stalled", true, "InvalidSpec"); }},
      {"Degraded Timeout serves", "", {"Loaded"},
       [](auto& m) { put_assessed_condition(m, "FetchFailed", true, "Timeout"); }},
      {"Progressing Loading serves", "", {"Loaded"},
       [](auto& m) { put_assessed_condition(m, "CanaryReady", false, "Loading"); }},
      {"Degraded NoEffect serves", "", {"Loaded"},
       [](auto& m) { put_assessed_condition(m, "CanaryReady", false, "NoEffect"); }},
  });
}

TEST(Assess, TrustsOnlyAStatusOfTheCurrentSpec) {
  expect_assessments(PlacementPolicy::kAll, {
      {"Progressing Pending serves", "", {"Loaded"}, [](auto& m) { ++m.metadata.generation; }},
      {"Progressing Pending", "", {}, [](auto& m) { m.status = {}; }},
      {"Progressing Deleting", "", {"Loaded"}, [](auto& m) { m.metadata.deletion_timestamp.emplace(); }},
      {"Degraded EndpointDiscoveryFailed serves", "EndpointDiscoveryFailed", {"Loaded"},
       [](auto& m) { ++m.metadata.generation; m.status.conditions[0].status = {}; }},
      // From Dynamo's operator.
      {"Ready Ready serves", "", {"Loaded"},
       [](auto& m) { m.status.observed_generation = 0; m.status.conditions[0].type = "EndpointsReady"; }},
  });
}

TEST(Assess, SaysWhetherAnIdleModelServes) {
  expect_assessments(PlacementPolicy::kReplicas, {
      {"Suspended ScaledToZero", "ScaledToZero"},
      {"Suspended Suspended serves", "", {"Loaded"}, suspend_model},
      {"Suspended Suspended", "NoReadyEndpoints", {"Suspended"}, suspend_model},
      {"Suspended NoEndpoints", "NoEndpoints", {}, suspend_model},
  });
}

TEST(Assess, CountsOnTheAcceptedVersionOfAnOnDemandModel) {
  expect_assessments(PlacementPolicy::kOnDemand, {
      {"Ready Ready serves", ""},
      {"Degraded SourceNotFound serves", "SourceNotFound", {}, edit_uri},
      {"Progressing Loading serves", "NoReadyEndpoints", {"Loading"}, edit_uri},
      {"Degraded InvalidAdapter serves", "NoReadyEndpoints", {"InvalidAdapter"}, edit_uri},
      {"Degraded InvalidAdapter serves", "NoReadyEndpoints", {"InvalidAdapter"}, fail_update},
      {"Degraded DigestMismatch serves", "NoReadyEndpoints", {"DigestMismatch"},
       [](auto& m) { m.spec.source->digest = "sha256:2"; }},
      {"Failed InvalidAdapter", "NoReadyEndpoints", {"InvalidAdapter"}},
      {"Failed SourceNotFound", "SourceNotFound", {}, [](auto& m) { m.status.accepted.reset(); }},
      {"Failed SourceDenied", "SourceDenied", {}, [](auto& m) { m.status.accepted->loads_denied = true; }},
      {"Failed NoGateway", "NoGateway"},
      {"Failed NoReadyEndpoints", "NoReadyEndpoints"},
      {"Failed CapacityExceeded", "CapacityExceeded"},
      {"Degraded CapacityExceeded serves", "NoReadyEndpoints", {"CapacityExceeded"}},
      {"Degraded FollowerFailed serves", "NoReadyEndpoints", {"FollowerFailed"}},
      {"Degraded VolumeFailed serves", "NoReadyEndpoints", {"VolumeFailed"}},
      {"Failed CapacityExceeded", "NoReadyEndpoints", {"CapacityExceeded"},
       [](auto& m) { put_assessed_condition(m, "Degraded", true, "LoadsFailing"); }},
      {"Degraded CapacityExceeded serves", "CapacityExceeded", {}, [](auto& m) { m.spec.placement->replicas = 1; }},
  });
}

TEST(Assess, ReportsWhatRequestsGet) {
  expect_assessments(PlacementPolicy::kOnDemand, {
      {"Failed LoadsFailing", "LoadsFailing"},
      {"Failed RequestsFailing", "RequestsFailing", {"Loaded"}},
      {"Degraded UpdateFailed serves", "", {}, fail_update},
      {"Degraded UpdateFailed serves", "NoReadyEndpoints", {"Loading"}, fail_update},
      {"Failed LoadsFailing", "LoadsFailing", {},
       [](auto& m) { suspend_model(m); put_assessed_condition(m, "Degraded", true, "LoadsFailing"); }},
  });
}

// clang-format on

std::string repository_file(const std::string& path) {
  return make_real_files()->read("../../" + path).value();
}

TEST(Reasons, CoverTheEndpointsAndAgreeOnWhatIsAFailure) {
  for (const lora::EndpointReason endpoint : lora::all_endpoint_reasons()) {
    const ReasonTraits& known = find_reason(to_string(endpoint));
    EXPECT_EQ(known.word, to_string(endpoint));
    EXPECT_EQ(known.is_failure() || known.outlook == Outlook::kIntended,
              lora::is_load_failure(known.word))
        << known.word;
    if (known.is_failure())
      EXPECT_EQ(known.outlook == Outlook::kRetried, lora::may_pass(endpoint)) << known.word;
  }
}

bool is_in_statuses(const ReasonTraits& known) {
  return known.word != Reason::kReady && known.word != Reason::kPending &&
         known.word != Reason::kDeleting;
}

TEST(Reasons, AreDocumented) {
  const std::string page = repository_file("docs/reference/reasons.md");
  for (const ReasonTraits& known : all_reasons()) {
    EXPECT_EQ(&find_reason(known.word), &known) << known.word << " is listed twice";
    EXPECT_TRUE(!is_in_statuses(known) || page.contains(fmt::format("`{}`", known.word)))
        << known.word;
  }
}

TEST(Reasons, AreTransientForArgoCdIfTheyPassWithoutHelp) {
  const std::string script = repository_file("deploy/argocd/health.yaml");
  const std::size_t start = script.find("local transient = {");
  const std::string list = script.substr(start, script.find('}', start) - start);
  std::size_t expected = 0;
  for (const ReasonTraits& known : all_reasons()) {
    const bool passes = known.outlook <= Outlook::kProgress && known.outlook != Outlook::kIntended;
    const bool is_listed = list.contains(fmt::format(" {} = true,", known.word));
    EXPECT_EQ(is_listed, passes && is_in_statuses(known)) << known.word;
    expected += is_listed ? 1 : 0;
  }
  EXPECT_EQ(std::ranges::count(list, ','), expected);
}

// Argo CD has no word for kFailed, and waits for pods because it may be creating them itself.
TEST(Assess, AgreesWithArgoCdOnTheRecordedStates) {
  const json::value verdicts =
      decode_yaml(repository_file("tests/e2e/monitoring/verdicts.yaml")).value();
  std::set<std::string> seen;
  for (const auto& state : verdicts.as_object()) {
    const std::string name(state.key());
    if (!name.starts_with("model-")) continue;
    const std::string text = repository_file("tests/e2e/monitoring/states/" + name + ".json");
    std::vector<kube::Problem> problems;
    const auto model = kube::from_json<DynamoModel>(decode_json(text).value(), problems);
    const Assessment found = assess(model);
    std::string health(to_string(found.health));
    if (found.health == Health::kReady || found.health == Health::kIdle) health = "Healthy";
    if (found.health <= Health::kDegraded)
      health = found.outlook() == Outlook::kAwaitsPods ? "Progressing" : "Degraded";
    EXPECT_EQ(health, string_at(state.value(), "argo")) << name;
    seen.insert(health);
  }
  EXPECT_THAT(seen, ::testing::ElementsAre("Degraded", "Healthy", "Progressing", "Suspended"));
}

}  // namespace
}  // namespace dynamod::kinds
