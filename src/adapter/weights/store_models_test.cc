// One base model from every kind of source. Fleets and their faults are in tests/sim/weights.
#include <gmock/gmock.h>

#include "adapter/sources/sources_fixture.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class StoreModelsTest : public ::testing::Test, public SourceWorld {
 protected:
  StoreModelsTest() {
    kind = ContentKind::kBaseModel;
    restart();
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

  Async<> read_all_from_source(std::shared_ptr<ModelTransfer> transfer, std::size_t count) {
    const weights::Origins origins{.files = std::vector<int>(count, weights::kFromSource)};
    for (;;) {
      transfer->direct(origins);
      co_await loop.sleep_for(std::chrono::milliseconds(100));
    }
  }

  // The digest, or the message of the failure.
  std::string get(ModelRequest request) {
    const Result<ResolvedModel> resolved = loop.await(store->resolve_model(request));
    if (!resolved || resolved->problem)
      return resolved ? resolved->problem->message : resolved.error().message;
    request.pin = resolved->pin;
    const auto transfer = std::make_shared<ModelTransfer>(loop);
    TaskGroup orders(loop.executor());
    orders.spawn("orders", read_all_from_source(transfer, request.pin.files));
    const Result<FetchedModel> fetched = loop.await(store->fetch_model(request, transfer));
    loop.await(orders.stop());
    if (!fetched) return fetched.error().message;
    EXPECT_EQ(store->cache().verify(fetched->content), "");
    EXPECT_TRUE(store->cache().release(fetched->content.digest) && store->cache().clear());
    return "sha256:" + fetched->content.digest;
  }

  [[nodiscard]] std::string digest() const {
    std::vector<FileDigest> all;
    for (const auto& [name, bytes] : model_) {
      if (!name.ends_with(".bin")) all.push_back({name, bytes.size(), sha256_hex(bytes)});
    }
    return "sha256:" + content_digest(all);
  }

  std::map<std::string, std::string> model_ = {
      {"config.json", "{}"},
      {"model.safetensors.index.json",
       R"({"weight_map":{"a":"a.safetensors","b":"llm/b.safetensors"}})"},
      {"a.safetensors", std::string(40'000, 'a')},
      {"llm/b.safetensors", "b"},
      {"modeling.py", "import os"},
      {"pytorch_model.bin", "pickle"}};
};

TEST_F(StoreModelsTest, EveryKindOfSourceGivesTheSameDigest) {
  for (const std::string& uri :
       {std::string("s3://bucket/m"), std::string("hf://org/a"), std::string("https://w.test/m"),
        "file://" + folder.path() + "/m", std::string("gs://bucket/m"),
        std::string("az://account/box/m"), std::string(kOciUri)})
    EXPECT_EQ(get({.uri = uri, .owner = "uid", .include = {"modeling.py"}}), digest()) << uri;
}

TEST_F(StoreModelsTest, AWrongDigestIsRefusedBeforeTheDownloadIfTheSourceStatesAllChecksums) {
  const std::string other = "sha256:" + std::string(64, '0');
  EXPECT_THAT(get({.uri = "hf://org/a", .owner = "uid", .terms = {.digest = other}}),
              HasSubstr(digest()));
  EXPECT_LT(web.sent_bytes, 1000U);
  EXPECT_EQ(get({.uri = "hf://org/a", .owner = "uid", .terms = {.digest = digest()}}), digest());
}

TEST_F(StoreModelsTest, ThePinsCommitIsAskedForAndNotTheBranch) {
  const weights::Pin pin =
      loop.await(store->resolve_model({.uri = "hf://org/a", .owner = "uid"}))->pin;
  EXPECT_EQ(pin.revision, kCommit);
  web.calls.clear();
  EXPECT_EQ(get({.uri = "hf://org/a", .owner = "uid", .pin = pin}), digest());
  EXPECT_THAT(web.calls, ::testing::Each(::testing::Not(HasSubstr("main"))));
}

TEST_F(StoreModelsTest, ArchivesAndMissingShardsAreRefusedWithTheRemedy) {
  for (const char* uri : {"s3://bucket/m.tar.gz", "https://w.test/m.zip"})
    EXPECT_THAT(get({.uri = uri, .owner = "uid"}), HasSubstr("is packed")) << uri;
  web.files.erase("w.test/m/a.safetensors");
  EXPECT_THAT(get({.uri = "https://w.test/m", .owner = "uid"}),
              StartsWith("the source lacks a.safetensors"));
}

}  // namespace
}  // namespace dynamod::adapter
