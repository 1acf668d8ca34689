// Which digest `set` and `canary set` write, and which revisions `rollout undo` can return to.
#include "ui/rollout/snapshot_pins.h"

#include <gmock/gmock.h>

#include "base/document/json_fields.h"
#include "ui/rollout/history.h"
#include "ui/rollout/model_fixture.h"

namespace dynamod::rollout {
namespace {

constexpr const char* kTrainedUri = "file:///out";

// It is ready on one worker, which has loaded the content "a". No entries mean no annotation.
kinds::DynamoModel trained_model(const std::string& digest,
                                 const std::vector<kinds::Snapshot>& entries) {
  kinds::DynamoModel model = ready_model();
  model.spec.source = {.uri = kTrainedUri, .digest = digest};
  model.status.accepted = {.source_hash = sha256_hex(kTrainedUri), .digest = digest};
  model.status.endpoints.front().digest = "a";
  if (!entries.empty()) {
    model.metadata.annotations["dynamod.dev/snapshots"] =
        kinds::encode_snapshots({.entries = entries});
  }
  return model;
}

TEST(SnapshotPins, PinLocalContentUnlessTheUserDecides) {
  using Entries = std::vector<kinds::Snapshot>;
  const kinds::Snapshot a{kTrainedUri, "s1", "a"};
  const kinds::Snapshot b{kTrainedUri, "s2", "b"};
  const kinds::Snapshot archive{"file:///a.tar", "s3"};
  const kinds::DynamoModel pinned = trained_model("a", {a});
  const kinds::DynamoModel users = trained_model("a", {});

  struct Case {
    const char* name;
    kinds::DynamoModel model;
    std::optional<std::string> uri;
    std::optional<std::string> digest;
    std::optional<kinds::Snapshot> snapshot;
    std::optional<std::string> wanted_digest;
    std::optional<Entries> wanted_entries = {};  // Without a value, the annotation is not written.
  };

  for (const Case& one : std::vector<Case>{
           {"a cluster", ready_model(), "s3://b/x", {}, {}, {}},
           {"a cluster, with --digest", ready_model(), "s3://b/x", "x", {}, "x"},
           {"new files", pinned, kTrainedUri, {}, b, "b", Entries{b, a}},
           {"the same files", pinned, kTrainedUri, {}, a, "a"},
           {"the first pin records what has served",
            trained_model("", {}),
            kTrainedUri,
            {},
            b,
            "b",
            Entries{b, {kTrainedUri, "", "a", true}}},
           {"the user's digest wins", pinned, kTrainedUri, "x", b, "x"},
           {"the user takes a pin over", pinned, {}, "a", {}, "a", Entries{}},
           {"the user removes the digest", pinned, {}, "", {}, ""},
           {"a remote source drops the pin", pinned, "s3://b/x", {}, {}, ""},
           {"an archive drops the pin", pinned, archive.uri, {}, archive, "", Entries{archive, a}},
           {"a remote source leaves the user's digest",
            trained_model("a", {b}),
            "s3://b/x",
            {},
            {},
            {}},
           {"an archive leaves the user's digest", users, archive.uri, {}, archive, {}},
           {"another setting leaves the pin", pinned, {}, {}, {}, {}}}) {
    SCOPED_TRACE(one.name);
    const SnapshotPins pins = plan_snapshot_pins(one.model, one.uri, one.digest, one.snapshot);
    EXPECT_EQ(pins.digest, one.wanted_digest);
    EXPECT_EQ(text_in(pins.annotations, kinds::kSnapshotsAnnotation),
              one.wanted_entries ? kinds::encode_snapshots({.entries = *one.wanted_entries}) : "");
  }
}

TEST(SnapshotHistory, PinsEachRevisionToWhatItHasLoaded) {
  const kinds::Snapshot a{kTrainedUri, "", "a"};
  const kinds::Snapshot old{kTrainedUri, "", "old", true};
  const kinds::ModelSource unpinned{.uri = kTrainedUri};

  struct Case {
    const char* name;
    std::vector<kinds::Snapshot> entries;
    kinds::PastSource past;
    std::vector<std::string> wanted_digests;
  };

  for (const Case& one : std::vector<Case>{
           {"no annotation", {}, {unpinned, "old", true}, {""}},
           {"reported by workers", {a, old}, {unpinned, "old", true}, {"old"}},
           {"loaded on demand", {a, old}, {unpinned, "", true}, {"old"}},
           {"pinned already", {a, old}, {{.uri = kTrainedUri, .digest = "x"}, "x", true}, {"x"}},
           {"an interval", {a, old}, {{.uri = kTrainedUri, .interval = "1m"}, "old", true}, {""}},
           {"remote", {a, old}, {{.uri = "s3://b/x"}, "old", true}, {""}},
           {"never loaded, in another directory", {a}, {{.uri = "file:///other"}, "", true}, {""}},
           {"overwritten before any load", {a}, {unpinned, "", true}, {}}}) {
    std::vector<std::string> digests;
    for (const auto& kept : with_snapshots(trained_model("a", one.entries), {{.data = one.past}}))
      digests.push_back(kept.data.source.digest);
    EXPECT_EQ(digests, one.wanted_digests) << one.name;
  }
}

TEST(SnapshotHistory, OffersNoWayBackToTheContentThatServes) {
  const kinds::DynamoModel model = trained_model("a", {{kTrainedUri, "", "a", true}});
  const std::vector history = {past(1, "s3://b/1", true), past(2, "s3://b/2", true),
                               past(3, kTrainedUri, true)};
  EXPECT_THAT(distinct_revisions(model, with_snapshots(model, history)),
              ::testing::ElementsAre(history[0], history[1]));
}

}  // namespace
}  // namespace dynamod::rollout
