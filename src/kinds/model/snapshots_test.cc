// The annotation that records a model's snapshots, and which digests it claims for dynamod.
#include "kinds/model/snapshots.h"

#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::kinds {
namespace {

using ::testing::ElementsAre;

constexpr const char* kOutputUri = "file:///out";

TEST(Snapshots, KeepTheirStoredFormat) {
  const Snapshots snapshots{.entries = {{kOutputUri, "s", "b"}, {kOutputUri, "", "a", true}}};
  EXPECT_EQ(parse_snapshots(R"({"version":1,"entries":[
                {"uri":"file:///out","stamp":"s","digest":"b"},
                {"uri":"file:///out","digest":"a","loaded":true}]})"),
            snapshots);
  for (const Snapshots& one : {snapshots, Snapshots()}) {
    DynamoModel model;
    model.metadata.annotations["dynamod.dev/snapshots"] = encode_snapshots(one);
    EXPECT_EQ(snapshots_of(model), one);
  }
  EXPECT_FALSE(snapshots_of(DynamoModel()));
}

TEST(Snapshots, AreAbsentIfDamagedOrOfAnotherVersion) {
  for (const char* text :
       {"", "{", "[]", "1", "{}", R"({"version":2})", R"({"version":"1"})",
        R"({"version":1,"entries":{}})", R"({"version":1,"entries":[{"digest":1}]})"})
    EXPECT_FALSE(parse_snapshots(text)) << text;
}

TEST(Snapshots, TellPinnedDigestsFromTheUsers) {
  const Snapshots snapshots{
      .entries = {{kOutputUri, "s", "b"}, {kOutputUri, "", "a", true}, {"file:///unread", "s"}}};
  for (const auto& [source, is_pinned, digest] :
       std::vector<std::tuple<ModelSource, bool, std::string>>{
           {{.uri = kOutputUri, .digest = "b"}, true, "b"},
           {{.uri = kOutputUri, .digest = "users"}, false, "users"},
           {{.uri = "file:///other", .digest = "b"}, false, "b"},
           {{.uri = kOutputUri}, false, "a"},
           {{.uri = kOutputUri, .interval = "1m"}, false, ""},
           {{.uri = "file:///unread"}, false, ""}}) {
    SCOPED_TRACE(source.uri + " " + source.digest + " " + source.interval);
    EXPECT_EQ(snapshots.has_pinned(source), is_pinned);
    EXPECT_EQ(snapshots.digest_of(source), digest);
  }
}

TEST(Snapshots, ListEachContentOnceAndTheLastSeenFirst) {
  Snapshots snapshots{.entries = {{kOutputUri, "unread"}, {kOutputUri, "s1", "a", true}}};
  snapshots.note_seen({kOutputUri, "s2", "b"}, {});
  snapshots.note_seen({kOutputUri, "s3", "a"}, {});
  snapshots.note_seen({"file:///other", "s4", "a"}, {});
  EXPECT_THAT(snapshots.entries,
              ElementsAre(Snapshot{"file:///other", "s4", "a"},
                          Snapshot{kOutputUri, "s3", "a", true}, Snapshot{kOutputUri, "s2", "b"}));
  EXPECT_EQ(snapshots.last_seen(kOutputUri), &snapshots.entries.at(1));
  EXPECT_EQ(snapshots.last_seen("file:///unknown"), nullptr);
}

TEST(Snapshots, DropTheOldestThatTheSpecDoesNotUse) {
  for (const char* stable_digest : {"0", ""}) {
    const DynamoModelSpec spec{.source = ModelSource{.uri = kOutputUri, .digest = stable_digest},
                               .canary = Canary{.source = {.uri = kOutputUri, .digest = "1"}}};
    Snapshots snapshots;
    snapshots.note_loaded(kOutputUri, "0");
    for (std::size_t i = 1; i <= kSnapshotsMax; ++i)
      snapshots.note_seen({kOutputUri, "", std::to_string(i)}, spec);
    EXPECT_EQ(snapshots.entries.size(), kSnapshotsMax);
    EXPECT_EQ(snapshots.find(kOutputUri, "2"), nullptr) << stable_digest;
  }
}

TEST(Snapshots, HaveOneLoadedContentForEachDirectory) {
  Snapshots snapshots{.entries = {{kOutputUri, "s", "a", true}, {"file:///other", "", "a", true}}};
  snapshots.note_loaded(kOutputUri, "b");
  EXPECT_EQ(snapshots.digest_of({.uri = kOutputUri}), "b");
  EXPECT_EQ(snapshots.digest_of({.uri = "file:///other"}), "a");
  EXPECT_EQ(snapshots.last_seen(kOutputUri)->digest, "a");
}

TEST(Snapshots, HandAForgottenDigestToTheUser) {
  Snapshots snapshots{.entries = {{kOutputUri, "", "b"}, {kOutputUri, "", "a"}}};
  snapshots.forget("b");
  EXPECT_FALSE(snapshots.has_pinned({.uri = kOutputUri, .digest = "b"}));
  EXPECT_TRUE(snapshots.has_pinned({.uri = kOutputUri, .digest = "a"}));
}

TEST(Snapshots, AreTakenOfLocalSourcesWithoutAnInterval) {
  EXPECT_EQ(local_path(kOutputUri), "/out");
  EXPECT_TRUE(takes_snapshots({.uri = kOutputUri}));
  EXPECT_FALSE(takes_snapshots({.uri = kOutputUri, .interval = "1m"}));
  for (const char* uri : {"s3://b/out", "hf://o/m", ""}) {
    EXPECT_EQ(local_path(uri), "") << uri;
    EXPECT_FALSE(takes_snapshots({.uri = uri})) << uri;
  }
}

TEST(ReadyDigest, NeedsAllReadyEndpointsToAgree) {
  const ModelEndpoint a{.ready = true, .digest = "a"};
  for (const auto& [endpoints, wanted] :
       std::vector<std::pair<std::vector<ModelEndpoint>, std::string>>{
           {{}, ""},
           {{a, a}, "a"},
           {{a, {.digest = "b"}}, "a"},
           {{a, {.ready = true, .digest = "b"}}, ""},
           {{{.ready = true}, a}, ""}})
    EXPECT_EQ(ready_digest({.endpoints = endpoints}), wanted);
}

}  // namespace
}  // namespace dynamod::kinds
