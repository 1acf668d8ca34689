// Which snapshots of local directories a cache on a real disk may evict.
#include "adapter/cache/snapshot_list.h"

#include <chrono>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/cache/cache.h"
#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// The cache has room for three versions of 10 bytes, and no engine holds any.
class SnapshotEviction : public ::testing::Test {
 protected:
  SnapshotEviction() { EXPECT_TRUE(cache_.open()); }

  // Replaces each file, so that the stamp changes even within one tick of the clock.
  static void train(const std::string& path, char version) {
    std::filesystem::create_directories(path);
    for (const char* name : {"/adapter_config.json", "/adapter_model.safetensors"}) {
      // The link keeps the file system from using the old file's inode again.
      std::error_code absent;
      std::filesystem::create_hard_link(path + name, fmt::format("{}{}.{}", path, name, version),
                                        absent);
      EXPECT_TRUE(write_small(path + name, std::string(5, version)));
    }
  }

  // Trains into the directory, and copies the result into the cache.
  ListedSnapshot snapshot(const std::string& directory, char version) {
    const std::string path = folder_.path() + "/" + directory;
    train(path, version);
    const std::string text(5, version);
    const Partial partial = cache_.begin(sha256_hex(text), 10).value().value();
    CachedAdapter about;
    about.bytes = 10;
    for (const char* name : {"adapter_config.json", "adapter_model.safetensors"}) {
      write_text(partial.file(name), text);
      about.files.push_back({name, text.size(), sha256_hex(text)});
    }
    const CachedAdapter cached = cache_.publish(partial, sha256_hex(text), about).value();
    return {"sha256:" + cached.digest, path, local_stamp(path)};
  }

  void protect(const SnapshotList& list, std::string_view name = "live") {
    EXPECT_TRUE(write_snapshot_list(cache_.root(), name, list));
  }

  static std::string hex_of(const ListedSnapshot& one) { return one.digest.substr(7); }

  bool is_cached(const ListedSnapshot& one) { return cache_.read(hex_of(one)).value().has_value(); }

  TemporaryFolder folder_;
  Cache cache_{{folder_.path() + "/cache", 30}};
};

TEST_F(SnapshotEviction, IsAllowedOnlyWhileTheDirectoryHasTheSameContent) {
  char version = 'a';
  for (const auto& [name, change, is_only_copy] :
       std::vector<std::tuple<const char*, void (*)(ListedSnapshot&), bool>>{
           {"saved again", [](auto& one) { train(one.path, 'a'); }, false},
           {"unchanged", [](auto&) {}, false},
           {"without a stamp", [](auto& one) { one.stamp = ""; }, false},
           {"retrained", [](auto& one) { train(one.path, 'z'); }, true},
           {"half saved", [](auto& one) { write_text(one.path + "/adapter_config.json", ""); },
            true},
           {"removed", [](auto& one) { std::filesystem::remove_all(one.path); }, true}}) {
    SCOPED_TRACE(name);
    ListedSnapshot one = snapshot(name, version++);
    change(one);
    protect({one});
    EXPECT_EQ(cache_.make_room(30).has_value(), !is_only_copy);
    EXPECT_EQ(is_cached(one), is_only_copy);
  }
}

TEST_F(SnapshotEviction, KeepsTheServingAndThePreviousVersion) {
  const ListedSnapshot previous = snapshot("out", 'a');
  const ListedSnapshot serving = snapshot("out", 'b');
  const ListedSnapshot unlisted = snapshot("out", 'c');
  protect({previous, serving});
  snapshot("out", 'd');
  EXPECT_TRUE(is_cached(previous));
  EXPECT_TRUE(is_cached(serving));
  EXPECT_FALSE(is_cached(unlisted));
}

TEST_F(SnapshotEviction, RefusesANewVersionIfOnlyCopiesFillTheCache) {
  const SnapshotList list{snapshot("out", 'a'), snapshot("out", 'b'), snapshot("out", 'c')};
  protect(list);
  train(folder_.path() + "/out", 'd');
  const auto refused = cache_.begin(sha256_hex("d"), 10);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, Error::Kind::kTooLarge);
  EXPECT_THAT(refused.error().message,
              HasSubstr("30 B of it are the only copies of serving or previous versions. "
                        "Raise DYNAMOD_CACHE_SIZE"));
  for (const ListedSnapshot& one : list) EXPECT_TRUE(is_cached(one));
  protect({});
  EXPECT_TRUE(cache_.begin(sha256_hex("d"), 10));
}

TEST_F(SnapshotEviction, TakesTheVersionOfAModelInTrainingLast) {
  ListedSnapshot in_training = snapshot("one", 'a');
  in_training.is_evicted_last = true;
  protect({in_training, snapshot("two", 'b'), snapshot("three", 'c')});
  EXPECT_EQ(cache_.make_room(20).value().adapters, 2U);
  EXPECT_TRUE(is_cached(in_training));
  EXPECT_EQ(cache_.make_room(30).value().adapters, 1U);
}

TEST_F(SnapshotEviction, SparesAnOnlyCopyThatLooksUnused) {
  const ListedSnapshot overwritten = snapshot("out", 'a');
  const ListedSnapshot present = snapshot("out", 'b');
  protect({overwritten, present});
  for (const auto& file : std::filesystem::directory_iterator(cache_.root() + "/about"))
    std::filesystem::last_write_time(file, file.last_write_time() - std::chrono::hours(1));
  EXPECT_THAT(cache_.remove_unused({hex_of(overwritten), hex_of(present)}).value().gone,
              ElementsAre(hex_of(present)));
  EXPECT_TRUE(is_cached(overwritten));
}

TEST_F(SnapshotEviction, NoticesEachChangeOfADirectory) {
  ListedSnapshot one = snapshot("out", 'a');
  one.stamp = "";
  protect({one});
  OnlyCopies copies;
  for (const char version : {'b', 'a', 'c'}) {
    train(one.path, version);
    EXPECT_EQ(copies.among(cache_.root(), {hex_of(one)}).only_copies.empty(), version == 'a');
  }
}

TEST(SnapshotLists, AreReadTogetherWithoutTheirDamagedParts) {
  const TemporaryFolder cache;
  const std::set<std::string> cached{"a", "b", "c", "d"};
  EXPECT_FALSE(has_snapshot_lists(cache.path()));
  EXPECT_THAT(OnlyCopies().among(cache.path(), cached).only_copies, IsEmpty());

  ASSERT_TRUE(write_snapshot_list(cache.path(), "live", {{"sha256:d", "/absent"}}));
  ASSERT_TRUE(write_snapshot_list(cache.path(), "live",
                                  {{"sha256:a", "/absent"}, {"sha256:evicted", "/absent"}}));
  EXPECT_TRUE(has_snapshot_lists(cache.path()));
  write_text(cache.path() + "/snapshots-1/cut", R"([["sha256:c","/absent",)");
  write_text(cache.path() + "/snapshots-1/other",
             R"([1,[],["sha256:c",2,"",true],["sha256:b","/absent","",true]])");
  const KeptSnapshots kept = OnlyCopies().among(cache.path(), cached);
  EXPECT_THAT(kept.only_copies, ElementsAre("a", "b"));
  EXPECT_THAT(kept.evicted_last, ElementsAre("b"));
}

}  // namespace
}  // namespace dynamod::adapter
