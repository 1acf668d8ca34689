// The record of the last start, and which parts of the command line count as changed since then.
#include "local/serve/last_start.h"

#include <tuple>

#include <gmock/gmock.h>

#include "base/text/hash.h"
#include "kinds/model/proposal.h"

namespace dynamod::serve {
namespace {

constexpr const char* kNamedUri = "file:///out";

// It serves the digest "a". Unless `seen` is "", those files were read from kNamedUri last.
kinds::DynamoModel started_model(const kinds::ModelSource& source, const std::string& seen = "") {
  kinds::DynamoModel model{.spec = {.model_name = "m", .source = source},
                           .status = {.accepted = kinds::AcceptedVersion{
                                          .source_hash = sha256_hex(source.uri), .digest = "a"}}};
  if (!seen.empty()) {
    model.metadata.annotations[std::string(kinds::kSeenAnnotation)] =
        kinds::encode_seen({{.source = sha256_hex(kNamedUri), .digest = seen}});
  }
  return model;
}

kinds::DynamoModel with_proposal(kinds::DynamoModel model, const kinds::Proposal& proposal) {
  model.metadata.annotations[std::string(kinds::kReconcileAnnotation)] =
      kinds::encode_proposal(proposal, "1");
  return model;
}

kinds::DynamoModel with_canary(kinds::DynamoModel model, const std::string& digest) {
  model.spec.canary = {.source = {.uri = kNamedUri}, .weight = 10};
  model.status.canary = {.accepted = kinds::AcceptedVersion{.digest = digest}};
  return model;
}

TEST(LastStart, KeepsItsStoredFormat) {
  const LastStart start{{"o/a", {kNamedUri, "s", "a"}},
                        {"b", {.uri = "hf://o/b", .has_left = true}}};
  EXPECT_EQ(decode_last_start(R"({"format":1,"adapters":{
                "o/a":{"uri":"file:///out","stamp":"s","digest":"a"},
                "b":{"uri":"hf://o/b","stamp":"","digest":"","left":true}}})")
                .value(),
            start);
  for (const LastStart& one : {start, LastStart()})
    EXPECT_EQ(decode_last_start(encode_last_start(one)).value(), one);
}

TEST(LastStart, IsRefusedIfDamagedOrOfALaterRelease) {
  for (const auto& [text, cause] : std::vector<std::pair<const char*, const char*>>{
           {"", "damaged"},
           {"[]", "damaged"},
           {R"({"format":1,"adapters":{"a":{"uri)", "damaged"},
           {R"({"format":1,"adapters":{"a":1}})", "damaged"},
           {"{}", "damaged"},
           {R"({"format":1,"adapters":[]})", "damaged"},
           {R"({"format":1,"adapters":{"a":{}}})", "damaged"},
           {R"({"format":2,"adapters":{}})", "later release"}}) {
    const Result<LastStart> start = decode_last_start(text);
    ASSERT_FALSE(start) << text;
    EXPECT_EQ(start.error().kind, Error::Kind::kInvalid) << text;
    EXPECT_THAT(start.error().message, ::testing::HasSubstr(cause)) << text;
  }
}

TEST(LastStart, IsInferredFromTheFirstSourcesOfTheCommandLinesModels) {
  std::vector<RememberedModel> models{{.model = started_model({.uri = "file:///3"})}};
  EXPECT_EQ(infer_last_start(models), LastStart());
  models[0].is_from_command_line = true;
  EXPECT_EQ(infer_last_start(models), (LastStart{{"m", {"file:///3"}}}));
  models[0].history = {{.data = {.source = {.uri = "file:///1"}}},
                       {.data = {.source = {.uri = "file:///2"}}}};
  EXPECT_EQ(infer_last_start(models), (LastStart{{"m", {"file:///1"}}}));
}

TEST(SeenFiles, AreThoseThatWereReadLast) {
  const NamedAdapter named{kNamedUri, "s1", "first"};
  const kinds::ModelSource source{.uri = kNamedUri};
  const kinds::ModelSource other{.uri = "s3://b/x"};
  kinds::DynamoModel never_loaded = started_model(source);
  never_loaded.status.accepted->digest.clear();
  const std::vector<kinds::SourceRevision> history{{.data = {source, "y"}}, {.data = {other, "z"}}};
  const SeenFiles any{.is_same_source = true, .accepts_any = true};
  const auto fields = [](const SeenFiles& seen) {
    return std::tuple(seen.is_same_source, seen.stamp, seen.digests, seen.accepts_any);
  };
  for (const auto& [name, last, model, wanted] :
       std::vector<std::tuple<const char*, NamedAdapter, kinds::DynamoModel, SeenFiles>>{
           {"another directory", {"file:///other", "s1", "a"}, started_model(source), {}},
           {"released", named, started_model(source), {true, "s1", {"a"}}},
           {"rolled back", named, started_model(source, "b"), {true, "s1", {"b"}}},
           {"a canary", named, with_canary(started_model(source), "c"), {true, "s1", {"a", "c"}}},
           {"a canary that is yet to be read", named,
            with_proposal(with_canary(started_model(source), ""),
                          {kinds::Proposal::Kind::kCanaryFiles}),
            any},
           {"another URI serves", named, started_model(other, "b"), {true, "s1", {"b"}}},
           {"the same, without a record",
            named,
            started_model(other),
            {true, "s1", {"first", "y"}}},
           {"the user's digest", named, started_model({.uri = kNamedUri, .digest = "a"}), any},
           {"an interval", named, started_model({.uri = kNamedUri, .interval = "1m"}), any},
           {"release 0.4", {kNamedUri}, started_model(source), {true, "", {"a", "y"}}}}) {
    EXPECT_EQ(fields(seen_files({"m", kNamedUri, "/out"}, {{"m", last}}, &model, history)),
              fields(wanted))
        << name;
  }
  EXPECT_EQ(fields(seen_files({"m", kNamedUri, "/out"}, {{"m", named}}, nullptr)),
            fields({true, "s1", {"first"}}));
  EXPECT_EQ(fields(seen_files({"m", kNamedUri, "/out"}, {{"m", {kNamedUri, "s1"}}}, &never_loaded)),
            fields({true, "s1"}));
  EXPECT_FALSE(seen_files({"new", kNamedUri, "/out"}, {{"m", named}}, nullptr).is_same_source);
  EXPECT_TRUE(seen_files({"m", "hf://o/m"}, {{"m", {"hf://o/m", "", "a"}}}, nullptr).accepts_any);
}

TEST(WatchStep, ProposesOnlyNewFilesAndReplacesNoProposalOfTheUser) {
  using enum WatchStep;
  using Kind = kinds::Proposal::Kind;
  const kinds::DynamoModel plain = started_model({.uri = kNamedUri});
  const kinds::DynamoModel rolled_back = started_model({.uri = kNamedUri}, "b");
  const kinds::DynamoModel pinned = started_model({.uri = kNamedUri, .digest = "a"});
  const std::string proposed = "sha256:" + std::string(64, 'd');
  for (const auto& [name, model, digest, wanted] :
       std::vector<std::tuple<const char*, kinds::DynamoModel, const char*, WatchStep>>{
           {"new files", plain, "b", kPropose},
           {"saved again", plain, "a", kKeep},
           {"rolled back", rolled_back, "b", kKeep},
           {"saved after a rollback", rolled_back, "c", kPropose},
           {"a canary", with_canary(plain, "b"), "b", kKeep},
           {"an undo is under way", with_proposal(plain, {Kind::kVersion, proposed}), "b", kWait},
           {"its own proposal", with_proposal(plain, {Kind::kFiles, proposed}), "a", kPropose},
           {"the user's digest", pinned, "a", kKeep},
           {"not the user's digest", pinned, "b", kPinned}})
    EXPECT_EQ(watch_step(model, kNamedUri, digest), wanted) << name;
}

TEST(AbsentAdapters, ReturnOnlyIfAnArgumentNamesTheirOwnDirectory) {
  const LastStart start{{"a", {.uri = "file:///runs/a", .has_left = true}}};
  const auto absent = [&start](const char* uri) {
    return absent_adapters(start, {.without_adapters = {uri}}, [](const auto&) { return true; });
  };
  EXPECT_EQ(absent("file:///runs/a").stranded, std::set<std::string>{"a"});
  const Absent below = absent("file:///runs");
  EXPECT_TRUE(below.stranded.empty() && below.leaving.empty() && below.spared.empty());
}

TEST(AbsentAdapters, LeaveOnlyIfTheCommandLineNoLongerNamesThem) {
  const LastStart start{{"a", {"file:///runs/a"}}, {"b", {"file:///runs2"}}};
  const FoundAdapter b{"b", "file:///runs2"};
  for (const auto& [name, search, wanted] :
       std::vector<std::tuple<const char*, AdapterSearch, Absent>>{
           {"nothing is named", {}, {.leaving = {"a", "b"}}},
           {"one is named", {.adapters = {b}}, {.leaving = {"a"}}},
           {"a problem", {.adapters = {b}, .problems = {"mistyped"}}, {.spared = {"a"}}},
           {"a new directory without adapters",
            {.adapters = {b}, .without_adapters = {"file:///rnus"}},
            {.spared = {"a"}}},
           {"an empty directory",
            {.adapters = {b}, .without_adapters = {"file:///runs/a"}},
            {.stranded = {"a"}}},
           {"an empty parent", {.without_adapters = {"file:///runs"}}, {{"b"}, {}, {"a"}}}}) {
    const Absent absent = absent_adapters(start, search, [](const auto&) { return false; });
    EXPECT_EQ(absent.leaving, wanted.leaving) << name;
    EXPECT_EQ(absent.spared, wanted.spared) << name;
    EXPECT_EQ(absent.stranded, wanted.stranded) << name;
  }
  EXPECT_EQ(absent_adapters(start, {.adapters = {b}}, [](const auto&) { return true; }).stranded,
            std::set<std::string>{"a"});
}

TEST(KeptText, SaysHowAModelDiffersFromAFirstStart) {
  const LastStart start{{"m", {kNamedUri, "s1", "a"}}};
  const kinds::DynamoModel plain = started_model({.uri = kNamedUri});
  const kinds::DynamoModel rolled_back = started_model({.uri = kNamedUri}, "b");
  const kinds::DynamoModel canary = with_canary(rolled_back, "b");
  kinds::DynamoModel parked = plain;
  park(parked, {});
  kinds::DynamoModel added = plain;
  added.spec.model_name = "other";
  added.spec.suspend = true;
  kinds::DynamoModel published = started_model({.uri = "s3://b/x"});
  published.metadata.annotations[std::string(kinds::kPublisherAnnotation)] = "trainer";
  for (const auto& [model, wanted] : std::vector<std::pair<kinds::DynamoModel, std::string>>{
           {plain, ""},
           {rolled_back, "stays at an earlier version than its directory has"},
           {canary, "has a canary at 10 %"},
           {added, "added from /out, is suspended"},
           {published, "published"},
           {parked, "is not served until you name or add it again"},
           {started_model({.uri = kNamedUri, .digest = "a"}), "has the digest that you gave"},
           {started_model({.uri = "hf://o/m"}), "serves hf://o/m"}})
    EXPECT_EQ(kept_text(model, start), wanted);
}

TEST(KeptText, ShowsNoCredentials) {
  const std::string text =
      kept_text(started_model({.uri = "https://me:hunter2@example.com/a.tar?sig=hunter2"}), {});
  EXPECT_THAT(text, ::testing::HasSubstr("example.com/a.tar"));
  EXPECT_FALSE(text.contains("hunter2")) << text;
}

}  // namespace
}  // namespace dynamod::serve
