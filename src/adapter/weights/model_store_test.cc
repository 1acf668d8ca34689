// One base model from every kind of source. Fleets and their faults are in tests/sim/weights.
#include "adapter/weights/model_store.h"

#include <gmock/gmock.h>

#include "adapter/sources/sources_fixture.h"
#include "adapter/weights/weights_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class ModelStoreTest : public ::testing::Test, public SourceWorld {
 protected:
  ModelStoreTest() {
    EXPECT_TRUE(models_.open());
    serve_everywhere();
    web.files.clear();
    for (const auto& [name, bytes] : model_) {
      for (const std::string& place : {"w.test/m/" + name, fmt::format("{}/m/{}", kBucket, name),
                                       fmt::format("{}/{}", kStorage, name),
                                       azure_place("m") + "/" + name, gcs_place("m/" + name)})
        web.files[place] = bytes;
      const std::string path = folder.path() + "/m/" + name;
      EXPECT_TRUE(make_folder(path.substr(0, path.rfind('/'))) && write_whole(path, bytes));
    }
    serve_artifact(web, {model_.begin(), model_.end()});
  }

  Async<> read_all_from_source(std::size_t count) {
    const weights::Origins origins{.files = std::vector<int>(count, weights::kFromSource)};
    for (;;) {
      models_.direct("", origins);
      co_await loop.sleep_for(std::chrono::milliseconds(100));
    }
  }

  // The digest, or the message of the failure.
  std::string get(weights::Order order) {
    const auto pin = loop.await(models_.resolve({order}));
    if (!pin) return pin.error().message;
    order.pin = *pin;
    order.is_pinned = true;
    models_.forget("");
    TaskGroup orders(loop.executor());
    orders.spawn("orders", read_all_from_source(order.pin.files));
    const auto fetched = loop.await(models_.fetch({order}));
    loop.await(orders.stop());
    if (!fetched) return fetched.error().message;
    EXPECT_EQ(models_.cache().verify(fetched->content), "");
    EXPECT_TRUE(models_.cache().release(fetched->content.digest) && models_.cache().clear());
    return "sha256:" + fetched->content.digest;
  }

  // A name without content gets some that is valid.
  void upload(const std::string& name, std::string content = "") {
    if (content.empty()) content = name.ends_with(".safetensors") ? shard_with("x", name) : "{}";
    web.files[fmt::format("{}/m/{}", kBucket, name)] = std::move(content);
  }

  weights::Pin pin_of_bucket() { return loop.await(models_.resolve({bucket_})).value(); }

  [[nodiscard]] std::string digest() const {
    std::vector<FileDigest> all;
    for (const auto& [name, bytes] : model_) {
      if (!name.ends_with(".bin")) all.push_back({name, bytes.size(), sha256_hex(bytes)});
    }
    return "sha256:" + content_digest(all);
  }

  weights::Order bucket_{.uid = "uid", .uri = "s3://bucket/m", .rule = weights::kNewestRule};
  ModelStore models_{{loop.executor(), loop, loop.rng(), loop},
                     sources,
                     {.cache = {folder.path() + "/models", 0, "agent"}, .download = options}};
  std::map<std::string, std::string> model_ = {
      {"config.json", "{}"},
      {"model.safetensors.index.json",
       R"({"weight_map":{"a":"a.safetensors","b":"llm/b.safetensors"}})"},
      {"a.safetensors", shard_with("a", std::string(40'000, 'a'))},
      {"llm/b.safetensors", shard_with("b", "b")},
      {"modeling.py", "import os"},
      {"pytorch_model.bin", "pickle"}};
};

TEST_F(ModelStoreTest, EveryKindOfSourceGivesTheSameDigest) {
  for (const std::string& uri :
       {std::string("s3://bucket/m"), std::string("hf://org/a"), std::string("https://w.test/m"),
        "file://" + folder.path() + "/m", std::string("gs://bucket/m"),
        std::string("az://account/box/m"), std::string(kOciUri)})
    EXPECT_EQ(get({.uid = "uid", .uri = uri, .include = {"modeling.py"}}), digest()) << uri;
}

TEST_F(ModelStoreTest, AWrongDigestIsRefusedBeforeTheDownloadIfTheSourceStatesAllChecksums) {
  const std::string other = "sha256:" + std::string(64, '0');
  EXPECT_THAT(get({.uid = "uid", .uri = "hf://org/a", .terms = {.digest = other}}),
              HasSubstr(digest()));
  EXPECT_LT(web.sent_bytes, 1000U);
  EXPECT_EQ(get({.uid = "uid", .uri = "hf://org/a", .terms = {.digest = digest()}}), digest());
}

TEST_F(ModelStoreTest, ThePinsCommitIsAskedForAndNotTheBranch) {
  const weights::Pin pin =
      loop.await(models_.resolve({{.uid = "uid", .uri = "hf://org/a"}})).value();
  EXPECT_EQ(pin.revision, kCommit);
  web.calls.clear();
  EXPECT_EQ(get({.uid = "uid", .uri = "hf://org/a", .pin = pin}), digest());
  EXPECT_THAT(web.calls, ::testing::Each(::testing::Not(HasSubstr("main"))));
}

TEST_F(ModelStoreTest, ArchivesAndMissingShardsAreRefusedWithTheRemedy) {
  for (const char* uri : {"s3://bucket/m.tar.gz", "https://w.test/m.zip"})
    EXPECT_THAT(get({.uid = "uid", .uri = uri}), HasSubstr("is packed")) << uri;
  web.files.erase("w.test/m/a.safetensors");
  EXPECT_THAT(get({.uid = "uid", .uri = "https://w.test/m"}),
              StartsWith("the source lacks a.safetensors"));
}

TEST_F(ModelStoreTest, TakesAllButSecondCopiesAndNamesTheWeightsThatItLeavesOut) {
  for (const char* name : {"mtp.safetensors", "adapters/query/adapter_model.safetensors",
                           "voices.txt", "consolidated.safetensors", "onnx/model.onnx",
                           "original/params.json", "checkpoint-500/model.safetensors", "README.md"})
    upload(name);
  const weights::Selection chosen = pin_of_bucket().selection;
  EXPECT_THAT(chosen.names, ElementsAre("adapters/query/adapter_model.safetensors", "config.json",
                                        "model.safetensors.index.json", "modeling.py",
                                        "mtp.safetensors", "voices.txt"));
  EXPECT_THAT(chosen.left_out,
              ElementsAre("consolidated.safetensors", "pytorch_model.bin", "onnx/model.onnx"));
  EXPECT_THAT(unmet_need({.layout = weights::Layout::kMistral}, chosen),
              HasSubstr("consolidated*"));
  EXPECT_THAT(unmet_need({.tokenizer = true}, chosen), HasSubstr("--skip-tokenizer-init"));
  EXPECT_EQ(unmet_need({}, chosen), "");
}

TEST_F(ModelStoreTest, NothingIsPinnedIfVllmWouldChooseAnotherTokenizer) {
  bucket_.needs.tokenizer_follows_layout = true;
  upload("consolidated.safetensors");
  EXPECT_THAT(get(bucket_), StartsWith("sha256:"));
  upload("tekken.json");
  EXPECT_THAT(get(bucket_), HasSubstr("--tokenizer-mode mistral"));
  bucket_.include = {"consolidated*"};
  EXPECT_THAT(get(bucket_), StartsWith("sha256:"));
  bucket_.include.clear();
  bucket_.rule = weights::Rule::kKnownFiles;
  EXPECT_THAT(get(bucket_), StartsWith("sha256:"));
}

TEST_F(ModelStoreTest, MistralsLayoutReplacesTheOther) {
  web.files.clear();
  for (const char* name :
       {"config.json", "params.json", "model.safetensors", "consolidated.safetensors"})
    upload(name);
  bucket_.include = {"consolidated*"};
  EXPECT_THAT(pin_of_bucket().selection.names,
              ElementsAre("config.json", "consolidated.safetensors", "params.json"));
}

TEST_F(ModelStoreTest, ADamagedUploadIsNotPinnedAndItsCorrectionIs) {
  const std::string shard = model_.at("a.safetensors");
  const std::map<std::string, std::string> causes{
      {"Git LFS", "version https://git-lfs.github.com/spec/v1\noid sha256:" + std::string(64, '0') +
                      "\nsize 40000\n"},
      {"cut", shard.substr(0, 30'000)},
      {"different saves", shard_with("other", "a")}};
  for (const auto& [cause, content] : causes) {
    upload("a.safetensors", content);
    EXPECT_THAT(get(bucket_), AllOf(HasSubstr("a.safetensors"), HasSubstr(cause)));
  }
  upload("a.safetensors", shard);
  EXPECT_EQ(get(bucket_), digest());
}

TEST_F(ModelStoreTest, TheConfigMustFitTheWeightsOfAKnownArchitecture) {
  web.files.clear();
  upload("model.safetensors", shard_with("model.embed_tokens.weight", "1234"));
  upload("config.json", R"({"model_type":"llama","hidden_size":8})");
  EXPECT_THAT(get(bucket_), HasSubstr("hidden_size 8, and the weights have 4"));
  for (const char* config :
       {R"({"model_type":"llama","hidden_size":4})", R"({"model_type":"opt","hidden_size":8})"}) {
    upload("config.json", config);
    EXPECT_THAT(get(bucket_), StartsWith("sha256:"));
  }
}

TEST_F(ModelStoreTest, OnlyAServedModelNeedsWeights) {
  web.files.clear();
  upload("tokenizer.json");
  EXPECT_THAT(get(bucket_), HasSubstr("has no config.json"));
  bucket_.needs.weights = false;
  EXPECT_THAT(get(bucket_), StartsWith("sha256:"));
}

TEST_F(ModelStoreTest, ALaterFileChangesNoPinOfEitherFormat) {
  bucket_.pin = pin_of_bucket();
  upload("eval_results.json");
  upload("mtp.safetensors");
  EXPECT_EQ(get(bucket_), digest());
  bucket_.pin.selection = {};
  EXPECT_EQ(get(bucket_), digest());
  EXPECT_THAT(pin_of_bucket().selection.missing, ElementsAre("mtp.safetensors"));
}

TEST_F(ModelStoreTest, AMissingLayerOrACutTokenizerIsNotPinned) {
  for (const char* name : {"modules.json", "1_Pooling/config.json", "2_Dense/config.json"})
    upload(name);
  EXPECT_THAT(get(bucket_), HasSubstr("lacks 2_Dense/model.safetensors"));
  upload("2_Dense/model.safetensors");
  upload("tokenizer.json", R"({"model": {"vocab)");
  EXPECT_THAT(get(bucket_), HasSubstr("tokenizer.json: the file was cut"));
  upload("tokenizer.json", "{}\r\n");
  EXPECT_THAT(get(bucket_), StartsWith("sha256:"));
}

TEST_F(ModelStoreTest, AnOldDigestDoesNotDependOnFilesThatItDoesNotCover) {
  web.has_digests = false;
  upload("head/model.safetensors", "cut");
  EXPECT_THAT(get(bucket_), HasSubstr("head/model.safetensors"));
  bucket_.terms.digest = digest();
  EXPECT_EQ(get(bucket_), digest());
}

}  // namespace
}  // namespace dynamod::adapter
