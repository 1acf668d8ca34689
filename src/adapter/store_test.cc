// Fetching into the cache from a folder and from a scripted source, in virtual time.
#include "adapter/store.h"

#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/cache/private_content.h"
#include "adapter/sources/file_source.h"
#include "testing/real_loop.h"
#include "testing/sim_loop.h"

namespace dynamod::adapter {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

class StoreTest : public ::testing::Test {
 protected:
  StoreTest() {
    Sources sources;
    sources[lora::SourceScheme::kFile] = std::make_shared<FileSource>(loop);
    store = std::make_unique<Store>(Store::Services{loop.executor(), loop, loop.rng(), loop},
                                    std::move(sources),
                                    StoreOptions{.cache = {folder.path() + "/cache", 0, "agent"},
                                                 .expected = {.engine = {.rank_max = 16}}});
    EXPECT_TRUE(store->open());
  }

  ~StoreTest() override { loop.await(store->stop()); }

  Result<Fetched> fetch(const std::string& uri) {
    return loop.await(store->fetch(uri, std::make_shared<Watch>()));
  }

  [[nodiscard]] std::string at(const std::string& name) const { return folder.path() + "/" + name; }

  testing::SimLoop loop;
  TemporaryFolder folder;
  std::unique_ptr<Store> store;
};

TEST_F(StoreTest, CopiesAnAdapterSoThatItOutlivesItsSource) {
  write_adapter(at("a"));
  write_text(at("a/README.md"), "no engine reads it");
  const auto fetched = fetch("file://" + at("a"));
  ASSERT_TRUE(fetched) << fetched.error().message;
  EXPECT_THAT(fetched->report.problems, IsEmpty());
  EXPECT_EQ(fetched->adapter.files.size(), 2U);
  std::filesystem::remove_all(at("a"));
  EXPECT_EQ(*store->cache().verify(fetched->adapter), "");
  EXPECT_THAT(*list_folder(at("cache/partial")), IsEmpty());
}

// A link to nothing gives the error of a missing source, and a loop that of an unavailable one.
TEST_F(StoreTest, AnErrorOfTheCacheIsNotBlamedOnTheSource) {
  char content = '\1';
  for (const std::string part : {"partial", "about", "adapters", "sources", "holds"}) {
    for (const std::string& target : {std::string("nowhere"), part}) {
      SCOPED_TRACE(part + " leads to " + target);
      const std::string source = at(part + target);
      write_adapter(source, {.content = ++content});
      std::filesystem::rename(at("cache/" + part), at("saved"));
      std::filesystem::create_symlink(target, at("cache/" + part));
      const auto fetched = fetch("file://" + source);
      ASSERT_FALSE(fetched);
      EXPECT_EQ(to_string(source_reason(fetched.error())), "VolumeFailed");

      std::filesystem::remove(at("cache/" + part));
      std::filesystem::rename(at("saved"), at("cache/" + part));
      EXPECT_TRUE(fetch("file://" + source));
    }
  }
}

TEST_F(StoreTest, AnErrorOfALocalSourceIsNotBlamedOnTheCache) {
  write_adapter(at("a"));
  std::filesystem::remove(at("a/adapter_config.json"));
  std::filesystem::create_symlink("nowhere", at("a/adapter_config.json"));
  std::filesystem::create_symlink("loop", at("loop"));
  for (const bool is_private : {false, true}) {
    if (is_private) ASSERT_TRUE(mark_cache_private(at("cache")));
    EXPECT_EQ(to_string(source_reason(fetch("file://" + at("a")).error())), "SourceNotFound");
    EXPECT_EQ(to_string(source_reason(fetch("file://" + at("loop")).error())), "SourceUnavailable");
  }
}

TEST_F(StoreTest, SameContentIsOneAdapterAndNewContentAnother) {
  write_adapter(at("a"));
  write_adapter(at("b"));
  const auto a = fetch("file://" + at("a"));
  const auto b = fetch("file://" + at("b"));
  EXPECT_EQ(a->adapter.digest, b->adapter.digest);
  write_adapter(at("a"), {.content = '\2'});
  const auto changed = fetch("file://" + at("a"));
  EXPECT_NE(a->adapter.digest, changed->adapter.digest);
}

TEST_F(StoreTest, FilesOfAnySizeComeInParts) {
  write_adapter(at("a"), {.rank = 40'000});  // 2.5 MB
  const auto fetched = fetch("file://" + at("a"));
  ASSERT_TRUE(fetched) << fetched.error().message;
  EXPECT_EQ(fetched->report.problems.front().reason, lora::EndpointReason::kRankTooHigh);
}

TEST_F(StoreTest, NewTokensAreAProblem) {
  write_adapter(at("a"));
  write_text(at("a/new_embeddings.safetensors"), safetensors({{"input_embeddings", {2, 8}}}));
  const auto fetched = fetch("file://" + at("a"));
  ASSERT_TRUE(fetched) << fetched.error().message;
  EXPECT_THAT(fetched->report.problems.at(0).message, HasSubstr("adds to the vocabulary"));
}

// Hugging Face's cache and mounted ConfigMaps are made of links.
TEST_F(StoreTest, FollowsLinksAndKeepsFiles) {
  namespace fs = std::filesystem;
  write_adapter(at("real/a"));
  fs::create_directory_symlink(at("real"), at("folder"));
  fs::create_directory(at("files"));
  for (const std::string& name : *list_folder(at("real/a"))) {
    fs::create_symlink("../real/a/" + name, at("files/" + name));
  }
  for (const char* path : {"folder/a", "real/../files/../real/a", "files"}) {
    const auto fetched = fetch("file://" + at(path));
    ASSERT_TRUE(fetched) << fetched.error().message;
    for (const FileDigest& file : fetched->adapter.files) {
      EXPECT_FALSE(fs::is_symlink(fetched->adapter.folder + "/" + file.name));
    }
  }
  EXPECT_EQ(list_folder(at("cache/adapters"))->size(), 1U);
}

TEST_F(StoreTest, RefusesAnOversizeFileBeforeCopyingIt) {
  for (const std::string name : {"adapter_config.json", "tokenizer.json"}) {
    write_adapter(at("a"));
    write_text(at("a/" + name), "{}");
    std::filesystem::resize_file(at("a/" + name), 3'000'000'000);
    const auto watch = std::make_shared<Watch>();
    const auto fetched = loop.await(store->fetch("file://" + at("a"), watch));
    ASSERT_FALSE(fetched);
    EXPECT_THAT(fetched.error().message, HasSubstr(name + " has 3000000000 bytes, more than"));
    EXPECT_EQ(watch->progress.load(), nullptr);
  }
}

TEST_F(StoreTest, ATrainersArchiveIsTheAdapterOfItsDirectory) {
  write_adapter(at("out"));
  write_adapter(at("out/checkpoint-10"), {.content = '\2'});
  std::string archive;
  for (const std::string directory : {"out/checkpoint-10/", "out/"}) {
    for (const char* name : {"adapter_config.json", "adapter_model.safetensors"})
      archive += tar_entry(directory + name, *read_small(at(directory + name), 1'000'000));
  }
  write_text(at("out.tar"), archive + std::string(1024, '\0'));
  const auto packed = fetch("file://" + at("out.tar"));
  ASSERT_TRUE(packed) << packed.error().message;
  EXPECT_EQ(packed->adapter.digest, fetch("file://" + at("out"))->adapter.digest);
}

TEST_F(StoreTest, SaysWhatIsWrongWithAFolder) {
  write_text(at("empty/notes.txt"), "x");
  write_text(at("empty/payroll.xlsx"), "x");
  write_text(at("half/payroll.xlsx"), "x");
  write_text(at("pickle/adapter_config.json"), "{}");
  write_text(at("pickle/adapter_model.bin"), "x");
  write_text(at("half/adapter_config.json"), "{}");
  write_adapter(at("broken"));
  write_text(at("broken/adapter_model.safetensors"), "garbage that is long enough");
  write_adapter(at("cut"));
  write_text(at("cut/adapter_config.json"), R"({"r":)");
  write_adapter(at("deep"));
  write_text(at("deep/adapter_config.json"), std::string(1000, '['));
  write_adapter(at("header"));
  write_text(at("header/adapter_model.safetensors"), std::string("\2\0\0\0\0\0\0\0{{", 10));
  write_adapter(at("dangling"));
  std::filesystem::remove(at("dangling/adapter_config.json"));
  std::filesystem::create_symlink("nowhere", at("dangling/adapter_config.json"));
  const std::vector<std::tuple<std::string, Error::Kind, std::string>> rows = {
      {"none", Error::Kind::kNotFound, "Local LoRA not found: file://"},
      {"empty", Error::Kind::kInvalid, "adapter_config.json is missing: name the directory"},
      {"empty/notes.txt", Error::Kind::kInvalid, "LoRA path is not a directory"},
      {"pickle", Error::Kind::kInvalid, "safe_serialization=True"},
      {"half", Error::Kind::kInvalid, "has no adapter_model.safetensors"},
      {"cut", Error::Kind::kInvalid, "adapter_config.json: invalid JSON at byte 5"},
      {"deep", Error::Kind::kInvalid, "too deeply nested"},
      {"header", Error::Kind::kInvalid, "safetensors header: invalid JSON at byte 1"},
      {"dangling", Error::Kind::kNotFound, "dangling/adapter_config.json: No such file"},
      {"broken", Error::Kind::kInvalid, "adapter_model.safetensors: not a safetensors file"},
  };
  for (const auto& [name, kind, message] : rows) {
    const auto fetched = fetch("file://" + at(name));
    ASSERT_FALSE(fetched) << name;
    EXPECT_EQ(fetched.error().kind, kind) << fetched.error().message;
    EXPECT_THAT(fetched.error().message, HasSubstr(message));
    EXPECT_FALSE(fetched.error().message.contains("payroll")) << fetched.error().message;
  }
  EXPECT_THAT(*list_folder(at("cache/adapters")), IsEmpty());
  EXPECT_EQ(fetch("s3://b/a").error().kind, Error::Kind::kBadRequest);
  EXPECT_THAT(fetch("nonsense").error().message, HasSubstr("source.uri must start with"));
}

TEST(StoreOfAnotherLoop, AnswersWhereItWasAsked) {
  const TemporaryFolder folder;
  write_adapter(folder.path() + "/a");
  testing::RealLoop own;
  const auto offload = make_thread_offload(own.executor(), 1);
  Rng rng(1);
  Sources sources;
  sources[lora::SourceScheme::kFile] = std::make_shared<FileSource>(*offload);
  Store store({own.executor(), own.clock(), rng, *offload}, std::move(sources),
              {.cache = {.root = folder.path() + "/cache"}});
  ASSERT_TRUE(store.open());
  std::thread thread([&own] { own.io().run(); });
  testing::RealLoop home;
  const auto watch = std::make_shared<Watch>();
  for (int time = 0; time < 2; ++time) {
    const auto fetched = home.await(store.fetch("file://" + folder.path() + "/a", watch));
    ASSERT_TRUE(fetched) << fetched.error().message;
    EXPECT_EQ(fetched->adapter.files.size(), 2U);
  }
  EXPECT_EQ(watch->progress.load()->done_bytes, watch->progress.load()->total_bytes);
  own.io().stop();
  thread.join();
  own.io().restart();
  own.await(store.stop());
}

}  // namespace
}  // namespace dynamod::adapter
