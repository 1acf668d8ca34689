// The life of a base model's object: its pin through overwrites, edits and restores, and its end.
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kinds/names.h"
#include "sim/weights/cold_fleet.h"

namespace dynamod::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

class Pins : public ColdFleet {
 protected:
  void start_one() {
    create_model("model", {{"uri", "s3://bucket/model"}});
    add_pod();
    ASSERT_TRUE(all_start());
    ASSERT_TRUE(reaches("Verified"));
  }

  // Removes the object as the loss of a cluster does, and returns its annotations.
  json::object lose_model() {
    json::object annotations =
        object_at(cluster.api.find("dynamomodels", kNamespace, "model")->get_object(),
                  "metadata.annotations");
    cluster.kill_operator();
    cluster.api.patch("dynamomodels", kNamespace, "model",
                      *decode_json(R"({"metadata":{"finalizers":null}})"));
    cluster.api.remove("dynamomodels", kNamespace, "model");
    cluster.start_operator();
    cluster.run_for(cluster.random_duration(2s));
    return annotations;
  }
};

DYNAMOD_SIM_WORKLOAD(Pins);

TEST_P(Pins, AnObjectThatNoPodNamesIsLeftAlone) {
  create_model("model", {{"uri", "s3://bucket/model"}});
  cluster.run_for(1min);
  EXPECT_FALSE(cluster.model("model")->status.weights);
  EXPECT_TRUE(cluster.model("model")->metadata.finalizers.empty());
  EXPECT_TRUE(bucket.web.calls.empty());
}

TEST_P(Pins, APodWaitsForItsObject) {
  add_pod();
  cluster.run_for(5s);
  EXPECT_EQ(pod_condition("w-0"), "False WeightsNotFound");
  create_model("model", {{"uri", "s3://bucket/model"}});
  EXPECT_TRUE(all_start(1min));
}

TEST_P(Pins, APodThatNamesAnAdapterLeavesItsStatusAlone) {
  cluster.api.put(
      decode_json(
          fmt::format(
              R"({{"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {{"name": "model", "namespace": "{}"}},
          "spec": {{"modelName": "sql", "baseModelName": "other", "modelType": "lora", "source": {{"uri": "s3://bucket/sql"}}}}}})",
              kNamespace))
          ->as_object());
  add_pod();
  cluster.run_for(1min);
  EXPECT_EQ(pod_condition("w-0"), "False WeightsNotFound");
  EXPECT_FALSE(cluster.model("model")->status.weights);
  EXPECT_FALSE(cluster.model("model")->metadata.has_finalizer(kinds::kWeightsFinalizer));
}

TEST_P(Pins, AWrongSourceCanBeCorrectedUntilItIsPinned) {
  create_model("model", {{"uri", "s3://bucket/typo"}});
  add_pod();
  ASSERT_TRUE(reaches("SourceNotFound"));
  EXPECT_FALSE(weights().is_pinned());
  create_model("model", {{"uri", "s3://bucket/model"}});
  EXPECT_TRUE(all_start(1min));
}

TEST_P(Pins, AnOverwrittenSourceChangesNothing) {
  start_one();
  const kinds::WeightsStatus pinned = weights();
  bucket.upload("model", 'b');
  add_pod();
  ASSERT_TRUE(all_start());
  for (const std::string& pod : pod_names()) delete_pod(pod);
  // The first pod has read the model, and the second has copied it. Probes add a few bytes.
  EXPECT_EQ(std::exchange(bucket.shard_bytes, 0) / all_shard_bytes(), 1);
  const std::string late = add_pod();
  ASSERT_TRUE(reaches("DigestMismatch"));
  cluster.run_for(30min);
  EXPECT_FALSE(is_ready(late));
  // The last pod tries once, and again after pauses of 15 s, 2 min and 16 min.
  EXPECT_LE(bucket.shard_bytes / all_shard_bytes(), 4);
  EXPECT_EQ(weights().digest, pinned.digest);
  EXPECT_EQ(weights().revision, pinned.revision);
}

TEST_P(Pins, AWrongDigestCostsAnotherObjectOnTheVolumeNothing) {
  create_model("model", {{"uri", "s3://bucket/model"}});
  create_model("wrong",
               {{"uri", "s3://bucket/model"}, {"digest", "sha256:" + std::string(64, '0')}});
  add_pod({.volume = "shared"});
  ASSERT_TRUE(all_start());
  const std::string stamp = adapter::file_stamp(cached_path("w-0", "config.json"));
  add_pod({.references = "wrong", .volume = "shared"});
  ASSERT_TRUE(reaches("DigestMismatch", "wrong"));
  cluster.run_for(5min);
  EXPECT_EQ(adapter::file_stamp(cached_path("w-0", "config.json")), stamp);
  EXPECT_FALSE(is_ready("w-1"));
}

TEST_P(Pins, AnEditWithoutTheWebhookIsReportedAndNotFollowed) {
  start_one();
  bucket.upload("other", 'b');
  create_model("model", {{"uri", "s3://bucket/other"}});
  ASSERT_TRUE(reaches("PinConflict"));
  EXPECT_EQ(cluster.condition("model", "Stalled"), "True PinConflict");
  delete_pod("w-0");
  add_pod();
  EXPECT_TRUE(all_start());
  create_model("model", {{"uri", "s3://bucket/model"}});
  EXPECT_TRUE(reaches("Verified"));
}

TEST_P(Pins, ARestoreKeepsThePinAndThePeers) {
  start_one();
  const kinds::WeightsStatus pinned = weights();
  const json::object annotations = lose_model();
  create_model("model", {{"uri", "s3://bucket/model"}},
               cluster.toss() ? annotations : json::object());
  ASSERT_TRUE(reaches("Verified"));
  cluster.run_for(10s);
  EXPECT_EQ(weights(), pinned);
  bucket.status = 503;
  add_pod();
  EXPECT_TRUE(all_start());
}

TEST_P(Pins, ARestoredPinIsCheckedAgainstTheSource) {
  start_one();
  delete_pod("w-0");
  const json::object annotations = lose_model();
  bucket.object("model/config.json") = R"({"new":true})";
  create_model("model", {{"uri", "s3://bucket/model"}}, annotations);
  add_pod();
  EXPECT_TRUE(reaches("SourceChanged"));
  EXPECT_FALSE(weights().is_pinned());
}

TEST_P(Pins, APinThatDiffersFromRunningWorkersIsStalled) {
  start_one();
  lose_model();
  bucket.upload("model", 'b');
  create_model("model", {{"uri", "s3://bucket/model"}});
  const std::string late = add_pod();
  ASSERT_TRUE(reaches("PinConflict"));
  cluster.run_for(2min);
  EXPECT_EQ(cluster.condition("model", "Stalled"), "True PinConflict");
  EXPECT_FALSE(is_ready(late));
  EXPECT_EQ(engine_files("w-0"), files);
}

TEST_P(Pins, CodeComesOnlyWithTheDigest) {
  bucket.web.files[std::string(adapter::kBucket) + "/model/modeling.py"] = "import os";
  start_one();
  EXPECT_EQ(weights().code_files, 1);
  delete_pod("w-0");
  add_pod({.references = "model@" + weights().digest});
  files["modeling.py"] = "import os";
  EXPECT_TRUE(all_start());
  const std::string wrong = add_pod({.references = "model@sha256:" + std::string(64, '0')});
  EXPECT_TRUE(reaches("DigestMismatch"));
  EXPECT_FALSE(is_ready(wrong));
}

TEST_P(Pins, AnEngineThatAsksForAnotherModelGetsNothing) {
  create_model("model", {{"uri", "s3://bucket/model"}});
  add_pod({.engine_model = "org/other"});
  ASSERT_TRUE(reaches("WeightsMismatch"));
  EXPECT_THAT(weights().message, HasSubstr("asks for org/other, and gets org/model"));
  EXPECT_TRUE(bucket.web.calls.empty());
}

TEST_P(Pins, TheObjectStaysWhileAPodOrAWorkloadNamesIt) {
  start_one();
  cluster.api.put(*decode_json(fmt::format(
      R"({{"apiVersion":"apps/v1","kind":"Deployment","metadata":{{"name":"engine","namespace":"{}"}},)"
      R"("spec":{{"template":{{"metadata":{{"annotations":{{"dynamod.dev/weights":"draft, model"}}}}}}}}}})",
      kNamespace)));
  cluster.delete_model("model");
  add_pod();
  ASSERT_TRUE(all_start());
  for (const std::string& pod : pod_names()) delete_pod(pod);
  cluster.run_for(1min);
  EXPECT_TRUE(cluster.model("model"));
  EXPECT_TRUE(cluster.has_event("model", "WeightsInUse"));
  cluster.api.remove("deployments", kNamespace, "engine");
  cluster.run_for(15s);
  EXPECT_FALSE(cluster.model("model"));
}

}  // namespace
}  // namespace dynamod::sim
