// Resolving a source, and fetching exactly the resolved revision, at every kind of source.
#include "adapter/revision.h"

#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

TEST(RevisionOf, DependsOnNamesSizesAndVersionsAlone) {
  using enum lora::SourceScheme;
  const auto one_file = [](lora::SourceScheme scheme, const SourceFile& file) {
    return revision_of(scheme, {.files = {file}});
  };
  const std::string plain = one_file(kS3, {"a", 1, "e-1"});
  EXPECT_EQ(plain, "files-" + sha256_hex("a\t1\te-1\n").substr(0, 32));
  EXPECT_NE(plain, one_file(kS3, {"b", 1, "e-1"}));
  EXPECT_NE(plain, one_file(kS3, {"a", 2, "e-1"}));
  EXPECT_NE(plain, one_file(kS3, {"a", 1, "e-2"}));
  EXPECT_EQ(plain, one_file(kS3, {.name = "a", .size = 1, .version = "e-1", .locator = "x"}));
  EXPECT_EQ(one_file(kFile, {"a", 1, "5.1-77"}), one_file(kFile, {"a", 1, "5.1-78"}));
  EXPECT_NE(one_file(kFile, {"a", 1, "5.1-77"}), one_file(kFile, {"a", 1, "5.2-77"}));
  EXPECT_EQ(one_file(kHttp, {"a", 1, ""}), "");
  EXPECT_EQ(revision_of(kHf, {.revision = kCommit}), kCommit);
}

class RevisionTest : public ::testing::Test, public SourceWorld {
 protected:
  RevisionTest() {
    write_adapter(folder.path() + "/a", {.rank = 10'000});  // 640 kB
    config = *read_small(folder.path() + "/a/adapter_config.json", kConfigSizeMax);
    weights = *read_small(folder.path() + "/a/adapter_model.safetensors", 1 << 20);
    serve_everywhere();
  }

  Result<Resolved> resolve(const std::string& uri) { return loop.await(store->resolve(uri)); }

  Result<Fetched> fetch_at(const std::string& uri, const std::string& revision,
                           const std::string& owner = "uid") {
    return loop.await(store->fetch(uri, {revision, owner}, std::make_shared<Watch>()));
  }

  void change_weights() {
    weights.back() = '\2';
    serve_everywhere();
  }

  const std::vector<std::string> uris{"https://w.test/a", "s3://bucket/a", "hf://org/a",
                                      "file://" + folder.path() + "/a"};
};

TEST_F(RevisionTest, ResolvesWithoutTheWeights) {
  for (const std::string& uri : uris) {
    web.sent_bytes = 0;
    const Result<Resolved> resolved = resolve(uri);
    ASSERT_TRUE(resolved) << resolved.error().message;
    EXPECT_THAT(resolved->revision, StartsWith(uri == "hf://org/a" ? kCommit : "files-"));
    EXPECT_THAT(resolved->problems, IsEmpty());
    EXPECT_LT(web.sent_bytes, weights.size() / 5) << uri;
  }
  EXPECT_THAT(visible(), IsEmpty());
}

TEST_F(RevisionTest, FindsWhatTheHeaderAndTheConfigShow) {
  EXPECT_EQ(resolve("s3://bucket/none").error().kind, Error::Kind::kNotFound);
  web.files["w.test/a/adapter_model.safetensors"] = weights.substr(0, weights.size() - 1);
  EXPECT_THAT(resolve("https://w.test/a").error().message, HasSubstr("adapter_model.safetensors"));
  web.files["w.test/a/adapter_model.safetensors"] = "cut";
  EXPECT_EQ(resolve("https://w.test/a").error().kind, Error::Kind::kInvalid);
  serve("w.test/a");
  web.files["w.test/a/adapter_config.json"] =
      R"({"peft_type":"LORA","r":4,"lora_alpha":4,"target_modules":["q_proj"],"use_dora":true})";
  EXPECT_FALSE(resolve("https://w.test/a")->problems.empty());
}

TEST_F(RevisionTest, ReadsAHeaderThatIsLongerThanTheFirstRequest) {
  std::vector<TestTensor> tensors;
  for (int layer = 0; layer < 400; ++layer) {
    const auto module = fmt::format("base_model.model.model.layers.{}.self_attn.q_proj.", layer);
    tensors.push_back({module + "lora_A.weight", {2, 8}});
    tensors.push_back({module + "lora_B.weight", {8, 2}});
  }
  web.files["w.test/a/adapter_model.safetensors"] = safetensors(tensors);
  const Result<Resolved> resolved = resolve("https://w.test/a");
  EXPECT_TRUE(resolved) << resolved.error().message;
  EXPECT_GT(web.sent_bytes, 80'000U);
}

TEST_F(RevisionTest, ACachedRevisionDoesNotContactItsSource) {
  for (const std::string& uri : uris) {
    const std::string revision = resolve(uri)->revision;
    const Result<Fetched> first = fetch_at(uri, revision);
    ASSERT_TRUE(first) << first.error().message;
    EXPECT_FALSE(first->was_cached);
    restart();
    web.calls.clear();
    const Result<Fetched> second = fetch_at(uri, revision);
    EXPECT_TRUE(second->was_cached);
    EXPECT_EQ(second->adapter.digest, first->adapter.digest);
    EXPECT_EQ(second->adapter.revision, revision);
    EXPECT_THAT(web.calls, IsEmpty());
  }
}

TEST_F(RevisionTest, AChangedSourceFailsUnlessTheRevisionIsCached) {
  const std::string uri = "s3://bucket/a";
  const std::string revision = resolve(uri)->revision;
  const std::string digest = fetch_at(uri, revision)->adapter.digest;
  change_weights();
  EXPECT_EQ(fetch_at(uri, revision)->adapter.digest, digest);
  EXPECT_THAT(answer(fetch_at(uri, revision, "another")), StartsWith("SourceChanged: s3://bucket"));
  EXPECT_NE(fetch_at(uri, resolve(uri)->revision)->adapter.digest, digest);
}

TEST_F(RevisionTest, OnlyTheFirstLoadOfADirectoryTakesFilesOfAnotherRevision) {
  const std::string& uri = uris.back();
  const std::string revision = resolve(uri)->revision;
  write_adapter(folder.path() + "/a", {.rank = 8, .content = '\2'});
  const Result<Fetched> first = fetch_at(uri, revision);
  ASSERT_TRUE(first) << first.error().message;
  EXPECT_EQ(first->adapter.revision, revision);

  write_adapter(folder.path() + "/a", {.rank = 16, .content = '\3'});
  EXPECT_EQ(fetch_at(uri, revision).value().adapter.digest, first->adapter.digest);
  const Pin later{
      .revision = revision, .owner = "another", .known_digest = "sha256:" + first->adapter.digest};
  EXPECT_THAT(answer(loop.await(store->fetch(uri, later, std::make_shared<Watch>()))),
              StartsWith("SourceChanged"));
}

TEST_F(RevisionTest, ADirectorysRevisionDependsOnItsBytesAlsoIfSizesAndTimesAreFixed) {
  const auto revision_with = [this](const std::string& name, const TestAdapter& adapter) {
    const std::string directory = folder.path() + "/" + name;
    write_adapter(directory, adapter);
    for (const auto& file : std::filesystem::directory_iterator(directory))
      std::filesystem::last_write_time(file, std::filesystem::file_time_type());
    return resolve("file://" + directory).value().revision;
  };
  for (const unsigned rank : {2U, 1'000U, 1'025U, 10'000U}) {
    const std::string first = revision_with("a", {.rank = rank, .extra = R"(,"revision":"1")"});
    EXPECT_EQ(revision_with("copy", {.rank = rank, .extra = R"(,"revision":"1")"}), first);
    EXPECT_NE(revision_with("a", {.rank = rank, .extra = R"(,"revision":"2")"}), first);
    EXPECT_NE(revision_with("a", {.rank = rank, .content = '\2', .extra = R"(,"revision":"1")"}),
              first);
  }
}

TEST_F(RevisionTest, ARequiredDigestIsFoundUnderAnyRevisionAndNothingElseIs) {
  const std::string uri = "s3://bucket/a";
  const std::string digest = "sha256:" + fetch_at(uri, resolve(uri)->revision)->adapter.digest;
  const auto fetch_for = [&](const std::string& owner) {
    const Pin pin{.revision = "files-earlier", .owner = owner, .terms = {.digest = digest}};
    return answer(loop.await(store->fetch(uri, pin, std::make_shared<Watch>())));
  };
  EXPECT_EQ(fetch_for("second"), "");
  change_weights();
  EXPECT_THAT(fetch_for("third"), StartsWith("SourceChanged"));
}

TEST_F(RevisionTest, AsksTheHubForTheCommit) {
  EXPECT_EQ(answer(fetch_at("hf://org/a", kCommit)), "");
  EXPECT_THAT(web.calls, Contains(std::string("hub.test/api/models/org/a/revision/") + kCommit));
}

TEST_F(RevisionTest, ACommitThatTheHubHasLostIsAChangedSource) {
  const std::string lost(40, 'f');
  web.custom = [&](const std::string& place, const http::Request&) {
    if (!place.contains(lost)) return answer_as_hub(web, place);
    return std::optional(http::text_response(404, ""));
  };
  EXPECT_THAT(answer(fetch_at("hf://org/a", lost)), StartsWith("SourceChanged"));
}

TEST_F(RevisionTest, TheContentIsTheRevisionOfASourceWithoutVersions) {
  web.has_versions = false;
  const std::string uri = "https://w.test/a";
  const std::string revision = resolve(uri)->revision;
  EXPECT_EQ(revision, content_revision(fetch_at(uri, revision)->adapter.digest));
  change_weights();
  EXPECT_THAT(answer(fetch_at(uri, revision, "another")), StartsWith("SourceChanged"));
}

}  // namespace
}  // namespace dynamod::adapter
