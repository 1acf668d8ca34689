// Which models return after a restart, and which of their versions the engine must fit.
#include "local/serve/remembered_models.h"

#include <tuple>

#include <gmock/gmock.h>

#include "base/text/hash.h"
#include "kinds/model/folder_model.h"
#include "kinds/model/proposal.h"

namespace dynamod::serve {
namespace {

constexpr const char* kReusedUri = "file:///out";

kinds::DynamoModel stored_model(const std::string& digest = "") {
  return {.metadata = {.name = "m"},
          .spec = {.model_name = "my/out",
                   .base_model_name = "base",
                   .model_type = kinds::ModelType::kLora,
                   .source = kinds::ModelSource{.uri = kReusedUri}},
          .status = {.accepted = kinds::AcceptedVersion{.source_hash = sha256_hex(kReusedUri),
                                                        .digest = digest}}};
}

kinds::SourceRevision replaced(const std::string& digest, bool served = true) {
  return {.data = {{.uri = kReusedUri}, digest, served}};
}

std::string fate_in(const Recalled& found) {
  if (!found.live.empty())
    return kinds::is_parked(found.live[0].model.metadata) ? "parked" : "live";
  if (!found.of_other_bases.empty()) return "other";
  if (found.deleted.empty()) return "lost";
  return found.forgotten == 0 ? "deleted" : "forgotten";
}

TEST(Recall, DeletesAVersionOnlyIfTheUserHasAskedForIt) {
  const kinds::DynamoModel plain = stored_model();
  kinds::DynamoModel parked = plain;
  park(parked, {});
  kinds::DynamoModel published = parked;
  published.metadata.annotations[std::string(kinds::kPublisherAnnotation)] = "trainer";
  kinds::DynamoModel from_folder = plain;
  from_folder.spec.source->uri = "file:///own/out";
  from_folder.metadata.labels[std::string(kinds::kFromFolderLabel)] = "true";
  kinds::DynamoModel never_served = from_folder;
  never_served.status.accepted.reset();
  kinds::DynamoModel deleted = plain;
  deleted.metadata.deletion_timestamp = WallTime();
  kinds::DynamoModel suspended = plain;
  suspended.spec.suspend = true;
  kinds::DynamoModel placeholder = suspended;
  placeholder.status.accepted.reset();
  placeholder.metadata.annotations[std::string(kinds::kRefusedCheckpointAnnotation)] = "1 rank";
  const auto with_folder = [](const char* text) {
    return RecallFor{.base_name = "base", .folders = {kinds::parse_folder(text).value()}};
  };
  const RecallFor fresh{.base_name = "base", .is_fresh = true};
  for (const auto& [name, model, start, wanted] :
       std::vector<std::tuple<const char*, kinds::DynamoModel, RecallFor, std::string>>{
           {"the same base", plain, {"base"}, "live"},
           {"suspended", suspended, {"base"}, "live"},
           {"parked", parked, {"base"}, "parked"},
           {"another base", plain, {"other"}, "other"},
           {"--fresh", plain, fresh, "forgotten"},
           {"parked, --fresh", parked, fresh, "forgotten"},
           {"--fresh with another base", plain, {.base_name = "other", .is_fresh = true}, "other"},
           {"published", published, {"base"}, "parked"},
           {"--publish-from", published, {.base_name = "base", .publishes = true}, "live"},
           {"from a folder", from_folder, with_folder("my/=/own"), "live"},
           {"without its folder", from_folder, {"base"}, "parked"},
           {"its prefix has another folder", from_folder, with_folder("my/=/else"), "parked"},
           {"from a folder, another base", from_folder, {"other"}, "other"},
           {"from a folder, without a version", never_served, with_folder("my/=/own"), "deleted"},
           {"being deleted", deleted, {"other"}, "deleted"},
           {"only the report of a refusal", placeholder, {"base"}, "deleted"}})
    EXPECT_EQ(fate_in(recall({{.model = model}}, start)), wanted) << name;
}

TEST(Recall, PrefersTheEarlierOfTwoModelsWithOneName) {
  const Recalled found = recall({{stored_model("a")}, {stored_model("b")}}, {"base"});
  ASSERT_EQ(found.live.size(), 1U);
  EXPECT_EQ(found.live[0].model, stored_model("a"));
  EXPECT_EQ(found.of_other_bases.size(), 1U);
}

TEST(Recall, MakesAFoldersModelQuiet) {
  kinds::DynamoModel model = stored_model();
  model.metadata.labels[std::string(kinds::kFromFolderLabel)] = "true";
  for (const auto& [used_at, wanted] : std::vector<std::pair<const char*, const char*>>{
           {"1970-01-01T00:59:00Z", "1970-01-01T00:45:00Z"},
           {"1970-01-01T00:01:00Z", "1970-01-01T00:01:00Z"}}) {
    model.metadata.annotations[std::string(kinds::kUsedAtAnnotation)] = used_at;
    const Recalled found =
        recall({{model}}, {.base_name = "base", .now = WallTime(std::chrono::hours(1))});
    EXPECT_EQ(found.live.at(0).model.metadata.annotation(kinds::kUsedAtAnnotation), wanted);
  }
}

TEST(FirstLoad, ComesFromTheCachesRecordOfTheAcceptedRevision) {
  const adapter::ModelRecord record{
      .reads = {{sha256_hex(kReusedUri), "b", "r2"}, {sha256_hex(kReusedUri), "a", "r1"}}};
  for (const auto& [revision, digest, wanted] :
       std::vector<std::tuple<const char*, const char*, const char*>>{
           {"r1", "", "sha256:a"}, {"r3", "", ""}, {"", "", ""}, {"r1", "known", "known"}}) {
    kinds::DynamoModel model = stored_model(digest);
    model.status.accepted->revision = revision;
    adopt_first_load(model, record);
    EXPECT_EQ(accepted_digest(model), wanted) << revision;
  }
}

TEST(NeededSources, AreTheSpecsTheCanarysAndTheTwoThatHaveServedLast) {
  const std::string proposed = "sha256:" + std::string(64, 'd');
  kinds::DynamoModel updating = stored_model("c");
  updating.metadata.annotations[std::string(kinds::kReconcileAnnotation)] =
      kinds::encode_proposal({kinds::Proposal::Kind::kFiles, proposed}, "1");
  kinds::DynamoModel moving = stored_model("c");
  moving.spec.source->uri = "s3://b/x";
  kinds::DynamoModel canary = stored_model("c");
  canary.spec.canary = {.source = {.uri = kReusedUri}};
  canary.status.canary = {.accepted = kinds::AcceptedVersion{.digest = "d"}};
  const kinds::SourceRevision a = replaced("a");
  const kinds::SourceRevision b = replaced("b");
  const kinds::SourceRevision c = replaced("c");

  struct Case {
    const char* name;
    kinds::DynamoModel model;
    std::vector<kinds::SourceRevision> history;
    std::vector<std::string> wanted;
  };

  for (const Case& one : std::vector<Case>{
           {"no source", {}, {}, {}},
           {"never loaded", stored_model(), {}, {""}},
           {"two releases", stored_model("c"), {a, b}, {"c", "b"}},
           {"a canary", canary, {a, b}, {"c", "b", "d"}},
           {"a failed release", stored_model("c"), {a, replaced("b", false)}, {"c", "a"}},
           {"an abandoned update", stored_model("c"), {a, b, c}, {"c", "b"}},
           {"the previous was never loaded", stored_model("c"), {a, replaced("")}, {"c", "a"}},
           {"a proposal", updating, {a, b, c}, {"c", "b", proposed}},
           {"an update to another URI", moving, {a, b, c}, {"", "c", "b"}}}) {
    std::vector<std::string> digests;
    for (const auto& source : needed_sources(one.model, one.history))
      digests.push_back(source.digest);
    EXPECT_EQ(digests, one.wanted) << one.name;
  }
}

}  // namespace
}  // namespace dynamod::serve
