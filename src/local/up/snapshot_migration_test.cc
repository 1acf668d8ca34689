// What becomes of the pins that earlier releases wrote. retraining_test.py opens their real data.
#include "local/up/snapshot_migration.h"

#include <gmock/gmock.h>

#include "base/text/hash.h"
#include "controllers/model/state/applied.h"
#include "controllers/model/state/record.h"
#include "kinds/model/proposal.h"

namespace dynamod::cli {
namespace {

using ::testing::ElementsAre;

constexpr const char* kPinnedUri = "file:///out";

std::string content(char letter) {
  return "sha256:" + std::string(64, letter);
}

kinds::ModelSource pinned_to(char letter) {
  return {.uri = kPinnedUri, .digest = content(letter)};
}

kinds::AcceptedVersion accepted_pin(char letter) {
  kinds::AcceptedVersion accepted{.source_hash = sha256_hex(kPinnedUri), .digest = content(letter)};
  accepted.integrity = lora::integrity_hash({.digest = content(letter)});
  return accepted;
}

// Its pin is "a", and has been accepted. `snapshots` has a letter for each entry, the newest first.
serve::RememberedModel left_by_release(std::string_view snapshots) {
  kinds::DynamoModel model{
      .metadata = {.uid = "u"},
      .spec = {.model_type = kinds::ModelType::kLora, .source = pinned_to('a')},
      .status = {.accepted = accepted_pin('a')}};
  json::array entries;
  for (const char letter : snapshots)
    entries.push_back(json::object{{"uri", kPinnedUri}, {"digest", content(letter)}});
  kube::Labels& annotations = model.metadata.annotations;
  if (!snapshots.empty())
    annotations["dynamod.dev/snapshots"] = encode_json(json::object{{"entries", entries}});
  annotations["dynamod.dev/history"] =
      controllers::model::encode_history({.uid = "u", .source = pinned_to('a')});
  annotations["dynamod.dev/applied"] = controllers::model::encode_applied(
      {.source = sha256_hex(kPinnedUri), .integrity = accepted_pin('a').integrity.str()});
  return {model};
}

serve::RememberedModel migrated(serve::RememberedModel stored,
                                const adapter::ModelRecord& record = {},
                                WrittenBy writer = WrittenBy::kOtherRelease) {
  migrate_snapshots(stored, record, writer);
  serve::RememberedModel again = stored;
  migrate_snapshots(again, record, writer);
  EXPECT_EQ(again.model, stored.model);
  EXPECT_EQ(again.history, stored.history);
  return stored;
}

TEST(SnapshotMigration, MovesThePinsOfARollbackAndACanaryOutOfTheSpec) {
  serve::RememberedModel old = left_by_release("cba");
  old.history = {{.data = {pinned_to('b'), content('b'), true}}};
  old.model.spec.canary = {.source = pinned_to('c')};
  old.model.status.canary = {.accepted = accepted_pin('c')};
  const serve::RememberedModel stored = migrated(old);
  const kinds::DynamoModel& model = stored.model;
  const kinds::ModelSource unpinned{.uri = kPinnedUri};
  EXPECT_EQ(model.spec.source, unpinned);
  EXPECT_EQ(model.spec.canary->source, unpinned);
  EXPECT_EQ(stored.history[0].data, (kinds::PastSource{unpinned, content('b'), true}));
  EXPECT_EQ(controllers::model::history_of(model).value().source, unpinned);
  EXPECT_EQ(controllers::model::applied_of(model).value().integrity, "");
  EXPECT_TRUE(model.status.accepted->integrity.empty());
  EXPECT_FALSE(kinds::has_pending_request(model) || kinds::is_update_pending(model));
  EXPECT_EQ(kinds::last_seen(model).digest, content('c'));
  EXPECT_EQ(model.metadata.annotation(kinds::kIfLostAnnotation), kinds::kIfLostFails);
  const placement::NamedDigests named = migrated_digests(stored);
  EXPECT_THAT(named.serving, ElementsAre(content('a'), content('c')));
  EXPECT_THAT(named.previous, ElementsAre(content('b')));
}

TEST(SnapshotMigration, LeavesTheUsersDigest) {
  EXPECT_EQ(migrated(left_by_release("")).model, left_by_release("").model);
  const kinds::DynamoModel model = migrated(left_by_release("b")).model;
  EXPECT_EQ(model.spec.source, pinned_to('a'));
  EXPECT_EQ(model.status.accepted, accepted_pin('a'));
}

TEST(SnapshotMigration, DoesNotTakeAFollowedSourceForRolledBack) {
  serve::RememberedModel old = left_by_release("b");
  old.model.spec.source = {.uri = kPinnedUri};
  EXPECT_THAT(kinds::seen_of(migrated(old).model), ::testing::SizeIs(1));
  old.model.spec.source->interval = "30s";
  EXPECT_THAT(kinds::seen_of(migrated(old).model), ::testing::IsEmpty());
}

TEST(SnapshotMigration, RecognisesPinsWithoutAnEntry) {
  EXPECT_EQ(migrated(left_by_release("0123456789bcdeff")).model.spec.source->digest, "");
  serve::RememberedModel watched = left_by_release("");
  watched.is_from_command_line = true;
  EXPECT_EQ(migrated(watched).model.spec.source, pinned_to('a'));
  EXPECT_EQ(migrated(watched, {}, WrittenBy::kRelease4).model.spec.source->digest, "");
}

TEST(SnapshotMigration, ProposesAPinThatWasNotAcceptedYet) {
  serve::RememberedModel old = left_by_release("ba");
  old.model.spec.source = pinned_to('b');
  old.model.metadata.annotations["dynamod.dev/history"] = controllers::model::encode_history(
      {.uid = "u", .source = pinned_to('b'), .last_good = pinned_to('a')});
  const kinds::DynamoModel model = migrated(old).model;
  EXPECT_EQ(kinds::proposal_of(model),
            (kinds::Proposal{kinds::Proposal::Kind::kVersion, content('b')}));
  EXPECT_EQ(model.status.accepted->digest, content('a'));
  EXPECT_TRUE(model.status.accepted->integrity.empty());
  EXPECT_FALSE(controllers::model::history_of(model).value().last_good);

  old.model.status.accepted.reset();
  EXPECT_EQ(kinds::proposal_of(migrated(old).model),
            (kinds::Proposal{kinds::Proposal::Kind::kFiles, content('b')}));
}

TEST(SnapshotMigration, GivesAVersionWithoutAPinTheDigestThatWasLoaded) {
  serve::RememberedModel lazy = left_by_release("");
  lazy.model.spec.source->digest.clear();
  lazy.model.status.accepted = {.source_hash = sha256_hex(kPinnedUri), .revision = "r"};
  EXPECT_EQ(serve::accepted_digest(migrated(lazy).model), "");
  const adapter::ModelRecord record{.reads = {{sha256_hex(kPinnedUri), std::string(64, 'b'), "r"}}};
  EXPECT_EQ(serve::accepted_digest(migrated(lazy, record).model), content('b'));

  serve::RememberedModel kept = lazy;
  kept.model.status.accepted->revision.clear();
  kept.model.status.endpoints = {{.ready = true, .revision = "loaded", .digest = content('c')}};
  const kinds::AcceptedVersion accepted = migrated(kept).model.status.accepted.value();
  EXPECT_EQ(accepted.digest, content('c'));
  EXPECT_EQ(accepted.revision, "loaded");
}

}  // namespace
}  // namespace dynamod::cli
