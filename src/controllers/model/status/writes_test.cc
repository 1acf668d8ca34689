// The bodies of our patches.
#include "controllers/model/status/writes.h"

#include <gtest/gtest.h>

#include "controllers/model/planning/test_world.h"

namespace dynamod::controllers::model {
namespace {

TEST(IntentPatch, TouchesOurAnnotationAndOurFinalizerAlone) {
  auto model = lora("x").without_finalizer().get();
  model.metadata.finalizers = {"other/finalizer"};
  const Applied applied{.names = {"x"}, .source = "11", .from = std::nullopt, .unsure = {}};
  EXPECT_EQ(
      encode_json(intent_patch(model, applied, FinalizerChange::kAdd)),
      R"({"metadata":{"annotations":{"dynamod.dev/applied":"{\"names\":[\"x\"],\"source\":\"11\"}"},)"
      R"("finalizers":["other/finalizer","nvidia.com/finalizer"]}})");
  EXPECT_EQ(
      encode_json(intent_patch(model, applied, FinalizerChange::kKeep)),
      R"({"metadata":{"annotations":{"dynamod.dev/applied":"{\"names\":[\"x\"],\"source\":\"11\"}"}}})");

  model.metadata.finalizers = {"nvidia.com/finalizer", "other/finalizer"};
  EXPECT_EQ(encode_json(intent_patch(model, std::nullopt, FinalizerChange::kRemove)),
            R"({"metadata":{"finalizers":["other/finalizer"]}})");
}

TEST(StatusPatch, RemovesTheRevisionOfAModelThatIsNoLongerOnDemand) {
  kinds::DynamoModelStatus status;
  status.accepted = kinds::AcceptedVersion{.model_name = "x", .source_hash = "ab"};
  EXPECT_EQ(encode_json(status_patch(status).at("status").at("accepted")),
            R"({"modelName":"x","sourceHash":"ab","allowedPrefixes":null,"digest":null,)"
            R"("integrity":null,"loadsDenied":null,"maxReplicas":null,"policy":null,)"
            R"("revision":null,"secretName":null,"signersHash":null,"within":null})");
}

TEST(StatusPatch, RemovesTheWarningsOfAnEarlierVersion) {
  const kinds::DynamoModelStatus status{.adapter = kinds::AdapterStatus{.rank = 8}};
  EXPECT_EQ(encode_json(status_patch(status).at("status").at("adapter")),
            R"({"rank":8,"warnings":null})");
}

TEST(StatusPatch, TakesAwayWhatTheNewStatusLeavesOut) {
  kinds::DynamoModelStatus status;
  status.observed_generation = 2;
  EXPECT_EQ(encode_json(status_patch(status)),
            R"({"status":{"accepted":null,"adapter":null,"canary":null,"conditions":null,)"
            R"("declinedRevision":null,"endpoints":null,"gone":null,"lastHandledReconcileAt":null,)"
            R"("lastHandledRetry":null,"loraFallbackCoveredEndpoints":null,)"
            R"("observedGeneration":2,"outdatedEndpoints":null,"readyEndpoints":0,)"
            R"("replicas":null,"selector":null,"servedBySpares":null,"sourceCause":null,"totalEndpoints":0}})");
}

}  // namespace
}  // namespace dynamod::controllers::model
