// Which models return after a restart, and which of their versions the cache must keep.
#include "local/serve/remembered_models.h"

#include <tuple>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/text/hash.h"
#include "kinds/model/folder_model.h"

namespace dynamod::serve {
namespace {

constexpr const char* kReusedUri = "file:///out";

// Its source is accepted, and no worker reports a digest.
kinds::DynamoModel stored_model(const std::string& digest = "",
                                std::vector<kinds::Snapshot> entries = {}) {
  kinds::DynamoModel model{
      .metadata = {.name = "m"},
      .spec = {.base_model_name = "base",
               .model_type = kinds::ModelType::kLora,
               .source = kinds::ModelSource{.uri = kReusedUri, .digest = digest}},
      .status = {.accepted = kinds::AcceptedVersion{.source_hash = sha256_hex(kReusedUri),
                                                    .digest = digest}}};
  model.metadata.annotations["dynamod.dev/snapshots"] =
      kinds::encode_snapshots({.entries = std::move(entries)});
  return model;
}

kinds::SourceRevision replaced(const std::string& digest, bool served = true) {
  return {.data = {{.uri = kReusedUri, .digest = digest}, served ? digest : "", served}};
}

TEST(Recall, ReturnsTheModelsOfThisBaseAndDeletesNoOthers) {
  const kinds::DynamoModel plain = stored_model();
  kinds::DynamoModel published = plain;
  published.metadata.annotations[std::string(kinds::kPublisherAnnotation)] = "trainer";
  kinds::DynamoModel from_folder = plain;
  from_folder.metadata.labels[std::string(kinds::kFromFolderLabel)] = "true";
  kinds::DynamoModel deleted = plain;
  deleted.metadata.deletion_timestamp = WallTime();
  kinds::DynamoModel suspended = plain;
  suspended.spec.suspend = true;
  kinds::DynamoModel placeholder = suspended;
  placeholder.status.accepted.reset();
  placeholder.metadata.annotations[std::string(kinds::kRefusedCheckpointAnnotation)] = "1 rank";
  for (const auto& [name, model, start, wanted] :
       std::vector<std::tuple<const char*, kinds::DynamoModel, RecallFor, std::string>>{
           {"the same base", plain, {"base"}, "live"},
           {"suspended", suspended, {"base"}, "live"},
           {"another base", plain, {"other"}, "other"},
           {"--fresh", plain, {.base_name = "base", .is_fresh = true}, "forgotten"},
           {"--fresh with another base", plain, {.base_name = "other", .is_fresh = true}, "other"},
           {"published", published, {"base"}, "unpublished"},
           {"--publish-from", published, {.base_name = "base", .publishes = true}, "live"},
           {"published, --fresh", published, {.base_name = "base", .is_fresh = true}, "forgotten"},
           {"from a folder", from_folder, {"base"}, ""},
           {"from a folder, another base", from_folder, {"other"}, ""},
           {"being deleted", deleted, {"base"}, ""},
           {"only the report of a refusal", placeholder, {"base"}, ""}}) {
    const Recalled found = recall({{.model = model}}, start);
    EXPECT_EQ(fmt::format("{}{}{}{}", found.live.empty() ? "" : "live",
                          found.unpublished.empty() ? "" : "unpublished",
                          found.of_other_bases.empty() ? "" : "other",
                          found.forgotten == 0 ? "" : "forgotten"),
              wanted)
        << name;
  }
}

TEST(Recall, PrefersTheEarlierOfTwoModelsWithOneName) {
  const Recalled found = recall({{stored_model("a")}, {stored_model("b")}}, {"base"});
  ASSERT_EQ(found.live.size(), 1U);
  EXPECT_EQ(found.live[0].model, stored_model("a"));
  EXPECT_EQ(found.unpublished.size(), 1U);
}

TEST(AdoptedSnapshots, CoverEveryVersionThatTheModelNames) {
  RememberedModel old{.model = stored_model(), .history = {replaced("a")}};
  old.model.status.endpoints = {{.ready = true, .digest = "b"}};
  old.model.spec.canary = {.source = {.uri = "file:///next"}};
  old.model.status.canary = {.digest = "c"};
  const kinds::Snapshots snapshots = adopted_snapshots(old).value();
  EXPECT_TRUE(snapshots.has_pinned(old.history[0].data.source));
  EXPECT_EQ(snapshots.digest_of(*old.model.spec.source), "b");
  EXPECT_EQ(snapshots.digest_of(old.model.spec.canary->source), "c");
}

TEST(AdoptedSnapshots, LeaveAloneWhatTheUserDecides) {
  kinds::DynamoModel remote = stored_model();
  remote.spec.source->uri = "s3://b/x";
  kinds::DynamoModel followed = stored_model();
  followed.spec.source->interval = "1m";
  for (const auto& [name, old, is_adopted] :
       std::vector<std::tuple<const char*, RememberedModel, bool>>{
           {"added", {stored_model()}, true},
           {"pinned by --watch", {.model = stored_model("a"), .is_from_command_line = true}, true},
           {"the user's digest", {stored_model("a")}, false},
           {"a manifest", {.model = stored_model(), .is_from_manifest = true}, false},
           {"remote", {remote}, false},
           {"an interval", {followed}, false}})
    EXPECT_EQ(adopted_snapshots(old).has_value(), is_adopted) << name;
}

TEST(FirstLoads, ComeFromTheStatusOrTheCachesRecord) {
  using Entries = std::vector<kinds::Snapshot>;
  const adapter::ModelRecord record{
      .reads = {{sha256_hex(kReusedUri), "b", "r2"}, {sha256_hex(kReusedUri), "a", "r1"}}};
  const auto on_demand = [](const std::string& revision) {
    kinds::DynamoModel model = stored_model();
    model.status.accepted->revision = revision;
    return model;
  };
  kinds::DynamoModel kept_loaded = stored_model();
  kept_loaded.status.endpoints = {{.ready = true, .digest = "sha256:a"}};
  kinds::DynamoModel unaccepted = kept_loaded;
  unaccepted.status.accepted->source_hash = sha256_hex("file:///other");
  const kinds::Snapshot unread{kReusedUri, "present"};
  const kinds::Snapshot loaded{kReusedUri, "present", "sha256:a", true};
  const kinds::Snapshot canary{kReusedUri, "present", "sha256:b"};
  const kinds::Snapshot unstamped{kReusedUri, "", "sha256:a", true};

  struct Case {
    const char* name;
    kinds::DynamoModel model;
    Entries before;
    Entries wanted;
    std::vector<kinds::SourceRevision> history = {};
  };

  for (const Case& one : std::vector<Case>{
           {"kept loaded", kept_loaded, {unread}, {loaded}},
           {"loaded on demand", on_demand("r1"), {unread}, {loaded}},
           {"noted already", on_demand("r1"), {loaded}, {loaded}},
           {"not yet loaded", on_demand("r3"), {unread}, {unread}},
           {"another source serves", unaccepted, {unread}, {unread}},
           {"written since the start", on_demand("r1"), {{kReusedUri, "earlier"}}, {unstamped}},
           {"later files stay the last seen", on_demand("r1"), {canary}, {canary, unstamped}},
           {"replaced before the load was noticed",
            stored_model("sha256:b"),
            {canary},
            {canary, unstamped},
            {replaced("")}}}) {
    kinds::Snapshots snapshots{.entries = one.before};
    const auto stamp_of = [](const std::string& path) { return path == "/out" ? "present" : ""; };
    note_first_loads(one.model, one.history, record, stamp_of, snapshots);
    EXPECT_EQ(encode_snapshots(snapshots), kinds::encode_snapshots({.entries = one.wanted}))
        << one.name;
  }
}

TEST(NeededSources, AreTheSpecsTheCanarysAndTheTwoThatHaveServedLast) {
  const auto updating = [](const std::string& accepted) {
    kinds::DynamoModel model =
        stored_model("d", {{kReusedUri, "", "d"}, {kReusedUri, "", "c", true}});
    model.status.accepted->digest = accepted;
    return model;
  };
  kinds::DynamoModel canary = stored_model("c");
  canary.spec.canary = {.source = {.uri = kReusedUri, .digest = "d"}};
  const kinds::SourceRevision a = replaced("a");
  const kinds::SourceRevision b = replaced("b");
  const kinds::SourceRevision c = replaced("c");
  const kinds::Snapshot loaded{kReusedUri, "", "b", true};

  struct Case {
    const char* name;
    kinds::DynamoModel model;
    std::vector<kinds::SourceRevision> history;
    std::vector<std::string> wanted;
  };

  for (const Case& one : std::vector<Case>{
           {"no source", {}, {}, {}},
           {"loaded on demand", stored_model("", {loaded}), {}, {"b"}},
           {"two releases", stored_model("c"), {a, b}, {"c", "b"}},
           {"a canary", canary, {a, b}, {"c", "d", "b"}},
           {"a failed release", stored_model("c"), {a, replaced("b", false)}, {"c", "a"}},
           {"a change of a setting", stored_model("c"), {a, b, c}, {"c", "b"}},
           {"the previous was loaded on demand",
            stored_model("c", {loaded}),
            {a, replaced("")},
            {"c", "b"}},
           {"the previous was never loaded", stored_model("c"), {a, replaced("")}, {"c", "a"}},
           {"an update in progress", updating("c"), {a, b, c}, {"d", "c", "b"}},
           {"an update that the history lacks", updating("c"), {a, b}, {"d", "c", "b"}},
           {"the same, of a source without a digest", updating(""), {a, b}, {"d", "c", "b"}}}) {
    std::vector<std::string> digests;
    for (const auto& source : needed_sources(one.model, one.history))
      digests.push_back(source.digest);
    EXPECT_THAT(digests, ::testing::UnorderedElementsAreArray(one.wanted)) << one.name;
  }
}

TEST(ListSnapshots, HasTheLocalVersionsWhoseContentIsKnown) {
  const kinds::DynamoModel kept_loaded = stored_model("b", {{kReusedUri, "s", "b"}});
  kinds::DynamoModel on_demand = kept_loaded;
  on_demand.spec.placement = {.policy = kinds::PlacementPolicy::kOnDemand};
  kinds::DynamoModel updating = kept_loaded;
  updating.spec.source = {.uri = "s3://b/x", .digest = "x"};
  kinds::DynamoModel remote = updating;
  remote.status.accepted = {.source_hash = sha256_hex("s3://b/x"), .digest = "x"};
  kinds::DynamoModel followed = kept_loaded;
  followed.spec.source->interval = "1m";
  for (const auto& [name, model, history, wanted] :
       std::vector<std::tuple<const char*, kinds::DynamoModel, std::vector<kinds::SourceRevision>,
                              adapter::SnapshotList>>{
           {"on demand", on_demand, {}, {{"b", "/out", "s", false}}},
           {"kept loaded", kept_loaded, {}, {{"b", "/out", "s", true}}},
           {"retrained",
            on_demand,
            {replaced("a")},
            {{"b", "/out", "s", true}, {"a", "/out", "", true}}},
           {"never loaded", stored_model(), {}, {}},
           {"until a remote source serves", updating, {}, {{"b", "/out", "s", true}}},
           {"remote", remote, {}, {}},
           {"an interval", followed, {}, {}}}) {
    adapter::SnapshotList list;
    list_snapshots(model, history, list);
    EXPECT_EQ(list, wanted) << name;
  }
}

}  // namespace
}  // namespace dynamod::serve
