// The record of the last start, and which parts of the command line count as changed since then.
#include "local/serve/last_start.h"

#include <tuple>

#include <gmock/gmock.h>

namespace dynamod::serve {
namespace {

constexpr const char* kNamedUri = "file:///out";

kinds::DynamoModel started_model(kinds::ModelSource source,
                                 std::vector<kinds::Snapshot> entries = {}) {
  kinds::DynamoModel model{.spec = {.model_name = "m", .source = std::move(source)}};
  model.metadata.annotations["dynamod.dev/snapshots"] =
      kinds::encode_snapshots({.entries = std::move(entries)});
  return model;
}

TEST(LastStart, KeepsItsStoredFormat) {
  const LastStart start{{"o/a", {kNamedUri, "s", "a"}}, {"b", {"hf://o/b"}}};
  EXPECT_EQ(decode_last_start(R"({"format":1,"adapters":{
                "o/a":{"uri":"file:///out","stamp":"s","digest":"a"},
                "b":{"uri":"hf://o/b","stamp":"","digest":""}}})")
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

TEST(SeenFiles, AreThoseOfTheLastStartOrOfALaterRelease) {
  const NamedAdapter named{kNamedUri, "s1", "a"};
  const kinds::ModelSource pinned{.uri = kNamedUri, .digest = "a"};
  const kinds::Snapshot a{kNamedUri, "s1", "a"};
  const kinds::Snapshot b{kNamedUri, "s2", "b"};
  const auto fields = [](const SeenFiles& seen) {
    return std::tuple(seen.is_same_source, seen.stamp, seen.digests, seen.accepts_any);
  };
  for (const auto& [name, last, model, wanted] : std::vector<
           std::tuple<const char*, NamedAdapter, std::optional<kinds::DynamoModel>, SeenFiles>>{
           {"another directory", {"file:///other", "s1", "a"}, started_model(pinned, {a}), {}},
           {"no release", named, started_model(pinned, {a}), {true, "s1", {"a"}}},
           {"deleted", named, std::nullopt, {true, "s1", {"a"}}},
           {"rolled back", named, started_model(pinned, {b, a}), {true, "s2", {"b"}}},
           {"never read", {kNamedUri, "s1"}, started_model({.uri = kNamedUri}), {true, "s1"}},
           {"loaded on demand",
            {kNamedUri, "s1"},
            started_model({.uri = kNamedUri}, {{kNamedUri, "s1"}, {kNamedUri, "", "a", true}}),
            {true, "s1", {"a"}}},
           {"the user's digest", named, started_model(pinned), {true, "s1", {"a"}, true}},
           {"an interval",
            named,
            started_model({.uri = kNamedUri, .interval = "1m"}),
            {true, "s1", {"a"}, true}},
           {"release 0.4", {kNamedUri}, started_model(pinned, {b, a}), {true, "", {"a", "b"}}},
           {"release 0.4, never loaded",
            {kNamedUri},
            started_model({.uri = kNamedUri}),
            {true, "", {}, true}}}) {
    EXPECT_EQ(fields(seen_files({"m", kNamedUri}, {{"m", last}}, model ? &*model : nullptr)),
              fields(wanted))
        << name;
  }
  EXPECT_FALSE(seen_files({"new", kNamedUri}, {{"m", named}}, nullptr).is_same_source);
  EXPECT_TRUE(seen_files({"m", "hf://o/m"}, {{"m", {"hf://o/m"}}}, nullptr).accepts_any);
}

TEST(SeenFiles, IncludeTheDigestsThatTheUserHasGiven) {
  kinds::DynamoModel model = started_model({.uri = kNamedUri, .digest = "a"},
                                           {{kNamedUri, "s1", "a"}, {kNamedUri, "", "z"}});
  model.spec.canary = {.source = {.uri = kNamedUri, .digest = "b"}};
  const std::vector<kinds::SourceRevision> history{
      {.data = {.source = {.uri = kNamedUri, .digest = "z"}}},
      {.data = {.source = {.uri = kNamedUri, .digest = "c"}}},
      {.data = {.source = {.uri = "file:///other", .digest = "d"}}}};
  EXPECT_THAT(
      seen_files({"m", kNamedUri}, {{"m", {kNamedUri, "s1", "a"}}}, &model, history).digests,
      ::testing::ElementsAre("a", "b", "c"));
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
  const kinds::ModelSource pinned{.uri = kNamedUri, .digest = "a"};
  const kinds::DynamoModel plain = started_model(pinned, {{kNamedUri, "s1", "a"}});
  const kinds::DynamoModel rolled_back =
      started_model(pinned, {{kNamedUri, "s2", "b"}, {kNamedUri, "s1", "a"}});
  kinds::DynamoModel canary = rolled_back;
  canary.spec.canary = {.source = {.uri = kNamedUri, .digest = "b"}, .weight = 10};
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
           {started_model(pinned), "has the digest that you gave"},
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
