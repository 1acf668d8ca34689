// What a write with kubectl does to a digest that dynamod has pinned.
#include "local/up/snapshot_edits.h"

#include <tuple>

#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "kinds/model/snapshots.h"
#include "kube/encode.h"

namespace dynamod::cli {
namespace {

constexpr const char* kPinnedUri = "file:///out";

// dynamod has pinned "a" and "b", and workers have loaded "a" for the source without a digest.
kinds::DynamoModel snapshot_model(kinds::ModelSource source, const std::string& reconcile = "") {
  kinds::DynamoModel model{
      .spec = {.model_type = kinds::ModelType::kLora, .source = std::move(source)}};
  model.metadata.annotations["dynamod.dev/snapshots"] = kinds::encode_snapshots(
      {.entries = {{kPinnedUri, "s2", "b"}, {kPinnedUri, "s1", "a", true}}});
  if (!reconcile.empty()) model.metadata.annotations["dynamod.dev/reconcile"] = reconcile;
  return model;
}

class SnapshotEdits : public ::testing::Test {
 protected:
  json::object write(const std::optional<kinds::DynamoModel>& before,
                     const kinds::DynamoModel& now) {
    const json::object old =
        before ? json::value(kube::to_json(*before)).as_object() : json::object();
    json::object object = json::value(kube::to_json(now)).as_object();
    reads_.clear();
    const auto read = [this](const std::string& path) {
      reads_.push_back(path);
      return content_;
    };
    complete_snapshots(read, object, before ? &old : nullptr);
    return object;
  }

  std::optional<adapter::LocalContent> content_ = adapter::LocalContent{"s3", "c"};
  std::vector<std::string> reads_;
  const kinds::ModelSource pinned_{.uri = kPinnedUri, .digest = "a"};
};

TEST_F(SnapshotEdits, DropOnlyAPinnedDigestThatNoLongerApplies) {
  for (const auto& [name, before, now, wanted] :
       std::vector<std::tuple<const char*, kinds::ModelSource, kinds::ModelSource, std::string>>{
           {"no change", pinned_, pinned_, "a"},
           {"another directory", pinned_, {.uri = "file:///other", .digest = "a"}, ""},
           {"a remote source", pinned_, {.uri = "s3://b/x", .digest = "a"}, ""},
           {"an interval", pinned_, {.uri = kPinnedUri, .digest = "a", .interval = "1m"}, ""},
           {"another pinned version", pinned_, {.uri = kPinnedUri, .digest = "b"}, "b"},
           {"a new digest of the user", pinned_, {.uri = "s3://b/x", .digest = "x"}, "x"},
           {"an old digest of the user",
            {.uri = kPinnedUri, .digest = "x"},
            {.uri = "s3://b/x", .digest = "x"},
            "x"}}) {
    SCOPED_TRACE(name);
    EXPECT_EQ(text_at(write(snapshot_model(before), snapshot_model(now)), "spec.source.digest"),
              wanted);
    EXPECT_TRUE(reads_.empty());

    kinds::DynamoModel old = snapshot_model(pinned_);
    kinds::DynamoModel edited = old;
    old.spec.canary = {.source = before};
    edited.spec.canary = {.source = now};
    const json::object written = write(old, edited);
    EXPECT_EQ(text_at(written, "spec.canary.source.digest"), wanted);
    EXPECT_EQ(text_at(written, "spec.source.digest"), "a");
  }
}

TEST_F(SnapshotEdits, ANewReconcileRequestPinsThePresentFiles) {
  for (const kinds::ModelSource& source : {pinned_, kinds::ModelSource{.uri = kPinnedUri}}) {
    const json::object written = write(snapshot_model(source, "1"), snapshot_model(source, "2"));
    EXPECT_EQ(text_at(written, "spec.source.digest"), "c");
    EXPECT_THAT(reads_, ::testing::ElementsAre("/out"));
    const auto snapshots = kinds::parse_snapshots(
        text_in(object_at(written, "metadata.annotations"), kinds::kSnapshotsAnnotation));
    ASSERT_TRUE(snapshots);
    EXPECT_EQ(snapshots->entries.at(0), (kinds::Snapshot{kPinnedUri, "s3", "c"}));
    EXPECT_TRUE(snapshots->has_pinned(pinned_));
  }
}

TEST_F(SnapshotEdits, AReconcileRequestLeavesUnreadableFilesToTheWorkers) {
  content_.reset();
  const json::object written = write(snapshot_model(pinned_), snapshot_model(pinned_, "1"));
  EXPECT_EQ(find_in(written, "spec.source.digest"), nullptr);
}

TEST_F(SnapshotEdits, LeaveOtherWritesAloneAndReadNoFiles) {
  const kinds::ModelSource users{.uri = kPinnedUri, .digest = "x"};
  const kinds::ModelSource followed{.uri = kPinnedUri, .interval = "1m"};
  kinds::DynamoModel unannotated = snapshot_model(pinned_, "1");
  unannotated.metadata.annotations.erase("dynamod.dev/snapshots");
  for (const auto& [name, before, now] :
       std::vector<std::tuple<const char*, std::optional<kinds::DynamoModel>, kinds::DynamoModel>>{
           {"a new model", std::nullopt, snapshot_model(pinned_, "1")},
           {"an old request", snapshot_model(pinned_, "1"), snapshot_model(pinned_, "1")},
           {"a removed request", snapshot_model(pinned_, "1"), snapshot_model(pinned_)},
           {"the user's digest", snapshot_model(users), snapshot_model(users, "1")},
           {"an interval", snapshot_model(followed), snapshot_model(followed, "1")},
           {"a rollback", snapshot_model({.uri = kPinnedUri, .digest = "b"}),
            snapshot_model(pinned_, "1")},
           {"no annotation", snapshot_model(pinned_), unannotated}}) {
    EXPECT_EQ(encode_json(write(before, now)), encode_json(kube::to_json(now))) << name;
    EXPECT_TRUE(reads_.empty()) << name;
  }
}

TEST(LostSnapshot, IsAnAcceptedPinThatNoWorkerFinds) {
  kinds::DynamoModel lost = snapshot_model({.uri = kPinnedUri, .digest = "a"});
  lost.metadata.generation = 2;
  lost.status = {.endpoints = {{.pod_name = "w-0", .reason = "DigestMismatch"}},
                 .total_endpoints = 1,
                 .observed_generation = 2,
                 .conditions = {{.type = "Ready",
                                 .status = kube::ConditionStatus::kFalse,
                                 .reason = "NotReady"}},
                 .accepted = kinds::AcceptedVersion{.digest = "a"}};
  EXPECT_TRUE(has_lost_snapshot(lost));
  for (const auto& [name, change] :
       std::vector<std::pair<const char*, void (*)(kinds::DynamoModel&)>>{
           {"the user's digest",
            [](auto& m) { m.spec.source->digest = m.status.accepted->digest = "x"; }},
           {"no annotation", [](auto& m) { m.metadata.annotations.clear(); }},
           {"suspended", [](auto& m) { m.spec.suspend = true; }},
           {"an outdated status", [](auto& m) { ++m.metadata.generation; }},
           {"a rollback to lost files", [](auto& m) { m.status.accepted->digest = "b"; }},
           {"another failure", [](auto& m) { m.status.endpoints[0].reason = "RankTooHigh"; }},
           {"a worker has the files",
            [](auto& m) { m.status.endpoints.push_back({.ready = true}); }}}) {
    kinds::DynamoModel model = lost;
    change(model);
    EXPECT_FALSE(has_lost_snapshot(model)) << name;
  }
}

}  // namespace
}  // namespace dynamod::cli
