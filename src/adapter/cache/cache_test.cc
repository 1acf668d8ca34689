// The cache on a real disk: what it finds, what it removes and what never.
#include "adapter/cache/cache.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A fingerprint.
std::string mark(const std::string& source) {
  return sha256_hex(source);
}

class CacheTest : public ::testing::Test {
 protected:
  Cache open(const std::string& agent, std::uint64_t bytes_max = 0) {
    Cache cache({folder.path() + "/cache", bytes_max, agent});
    const Result<> opened = cache.open();
    EXPECT_TRUE(opened) << opened.error().message;
    return cache;
  }

  // One file with this text, published by `cache`.
  static CachedAdapter add(Cache& cache, const std::string& text) {
    auto published = add_unpacked(cache, text, text.size());
    EXPECT_TRUE(published) << published.error().message;
    return *published;
  }

  static Result<CachedAdapter> add_unpacked(Cache& cache, const std::string& text,
                                            std::size_t packed_bytes) {
    auto partial = cache.begin(mark("f" + text), packed_bytes);
    EXPECT_TRUE(partial && *partial);
    write_text((*partial)->file("weights"), text);
    CachedAdapter about;
    about.uri = "s3://b/" + text;
    about.bytes = text.size();
    about.files = {{"weights", text.size(), [&text] {
                      Sha256 hash;
                      hash.add(text);
                      return hash.hex();
                    }()}};
    return cache.publish(**partial, mark("f" + text), about);
  }

  TemporaryFolder folder;
};

TEST_F(CacheTest, FindsWhatWasPublishedUnderItsFingerprint) {
  Cache cache = open("a");
  EXPECT_FALSE(*cache.find(mark("fone")));
  const CachedAdapter one = add(cache, "one");
  EXPECT_EQ(one.digest, cache.digest_of(one.folder));
  EXPECT_EQ(*read_small(one.folder + "/weights", 10), "one");
  const auto found = cache.find(mark("fone"));
  ASSERT_TRUE(found && *found);
  EXPECT_EQ((*found)->uri, "s3://b/one");
  EXPECT_THAT(*cache.holds(), ElementsAre(one.digest));
  EXPECT_EQ(*cache.verify(one), "");
}

TEST_F(CacheTest, PublishesOnlyTheFilesThatTheDigestCovers) {
  Cache cache = open("a");
  write_text(cache.begin(mark("fone"), 3).value().value().file("new_embeddings.safetensors"), "x");
  EXPECT_THAT(list_folder(add(cache, "one").folder).value(), ElementsAre("weights"));
}

TEST_F(CacheTest, OneFetchesAtATime) {
  Cache a = open("a");
  Cache b = open("b");
  auto first = a.begin(mark("f"), 1);
  ASSERT_TRUE(first && *first);
  EXPECT_FALSE(*b.begin(mark("f"), 1));
  first->reset();
  EXPECT_TRUE(*b.begin(mark("f"), 1));
}

// Of two that want the same, one opened the lock just before the other made it a record.
TEST_F(CacheTest, ALockThatBecameARecordIsNoLock) {
  Cache cache = open("a");
  const std::string path = cache.root() + "/partial/" + mark("fone") + ".lock";
  auto late = DiskFile::create(path);
  ASSERT_TRUE(late);
  add(cache, "one");
  EXPECT_TRUE(*late->try_lock());
  EXPECT_FALSE(*late->is_in_place());
  EXPECT_THAT(*list_folder(cache.root() + "/partial"), IsEmpty());
  const auto again = cache.begin(mark("fone"), 3);
  ASSERT_TRUE(again && *again);
  EXPECT_TRUE(*cache.find(mark("fone")));
}

TEST_F(CacheTest, KeepsWhatAnyAgentHolds) {
  Cache a = open("a", 9);
  Cache b = open("b", 9);
  const CachedAdapter one = add(a, "one");
  const CachedAdapter two = add(b, "two");
  const CachedAdapter six = add(b, "six");
  const auto full = a.begin(mark("f"), 4);
  ASSERT_FALSE(full);
  EXPECT_EQ(full.error().kind, Error::Kind::kTooLarge);
  EXPECT_THAT(full.error().message, HasSubstr("Raise --cache-size"));
  ASSERT_TRUE(b.release(two.digest));
  EXPECT_TRUE(*a.begin(mark("f"), 3));
  EXPECT_FALSE(*a.find(mark("ftwo")));
  EXPECT_TRUE(*a.find(mark("fone")));
  EXPECT_TRUE(*a.find(mark("fsix")));
}

TEST_F(CacheTest, RemovesNothingForWhatCannotFit) {
  Cache cache = open("", 9);
  const CachedAdapter one = add(cache, "one");
  EXPECT_EQ(cache.begin(mark("f"), 10).error().kind, Error::Kind::kTooLarge);
  EXPECT_TRUE(*cache.take(one.digest));
}

TEST_F(CacheTest, MakesRoomForWhatAnArchiveUnpacksTo) {
  Cache cache = open("", 9);
  add(cache, "one");
  EXPECT_EQ(add_unpacked(cache, "much too long", 1).error().kind, Error::Kind::kTooLarge);
  EXPECT_TRUE(*cache.find(mark("fone")));
  EXPECT_TRUE(add_unpacked(cache, "shorter", 1));
  EXPECT_FALSE(*cache.find(mark("fone")));
}

// Two that are fetched at once must fit together.
TEST_F(CacheTest, CountsWhatIsBeingFetched) {
  Cache cache = open("", 9);
  const auto first = cache.begin(mark("f1"), 5);
  ASSERT_TRUE(first && *first);
  EXPECT_EQ(cache.begin(mark("f2"), 5).error().kind, Error::Kind::kTooLarge);
  EXPECT_TRUE(*cache.begin(mark("f2"), 4));
}

TEST_F(CacheTest, CountsOnceWhatIsBegunAgain) {
  Cache cache = open("", 9);
  for (int time = 0; time < 3; ++time) EXPECT_TRUE(*cache.begin(mark("f1"), 5));
  const auto again = cache.begin(mark("f1"), 5);
  ASSERT_TRUE(again && *again);
  EXPECT_EQ(cache.begin(mark("f2"), 5).error().kind, Error::Kind::kTooLarge);
  EXPECT_TRUE(*cache.begin(mark("f2"), 4));
}

TEST_F(CacheTest, BrokenDownloadsGoWhenTheirRoomIsNeeded) {
  Cache cache = open("a", 9);
  const CachedAdapter one = add(cache, "one");
  ASSERT_TRUE(cache.release(one.digest));
  const std::string folder = (*cache.begin(mark("f1"), 5))->folder();  // and nobody goes on with it
  EXPECT_EQ(cache.begin(mark("f2"), 10).error().kind, Error::Kind::kTooLarge);
  EXPECT_TRUE(std::filesystem::exists(folder));  // nothing is removed for what cannot fit
  const auto other = cache.begin(mark("f2"), 5);
  ASSERT_TRUE(other) << other.error().message;
  EXPECT_FALSE(std::filesystem::exists(folder));
  EXPECT_TRUE(*cache.find(mark("fone")));  // a whole adapter is worth more
}

TEST_F(CacheTest, ClearsWhatNobodyFetches) {
  Cache cache = open("");
  const auto running = cache.begin(mark("f1"), 1);
  {
    const auto broken = cache.begin(mark("f2"), 1);
  }
  ASSERT_TRUE(cache.clear());
  EXPECT_THAT(*list_folder(cache.root() + "/partial"),
              ElementsAre(mark("f1"), mark("f1") + ".lock"));
}

// A power cut may leave files of the right length with nothing in them.
TEST_F(CacheTest, ReadsWhatWasWrittenBeforeTheMachineStarted) {
  Cache before = open("a");
  const CachedAdapter one = add(before, "one");
  const CachedAdapter two = add(before, "two");
  auto partial = before.begin(mark("f"), 3);
  write_text((*partial)->file("weights"), "abc");
  partial->reset();
  std::filesystem::permissions(two.folder + "/weights", std::filesystem::perms::owner_all);
  write_text(two.folder + "/weights", std::string(3, '\0'));

  Cache after({folder.path() + "/cache", 0, "b", "another boot"});
  ASSERT_TRUE(after.open());
  ASSERT_TRUE(*after.find(mark("fone")));
  EXPECT_EQ((*after.find(mark("fone")))->boot, "another boot");
  EXPECT_FALSE(*after.find(mark("ftwo")));
  EXPECT_THAT(*after.holds(), ElementsAre(one.digest));
  partial = after.begin(mark("f"), 3);
  EXPECT_THAT(*list_folder((*partial)->folder()), IsEmpty());
  EXPECT_EQ(add(after, "two").digest, two.digest);
  EXPECT_EQ(*after.verify(two), "");
}

// The same content from another place, which no look at the old one has led to.
TEST_F(CacheTest, AFreshDownloadReplacesWhatNobodyHasProvenSinceTheStart) {
  Cache before = open("a");
  const CachedAdapter one = add(before, "one");
  std::filesystem::permissions(one.folder + "/weights", std::filesystem::perms::owner_all);
  write_text(one.folder + "/weights", std::string(3, '\0'));

  Cache after({folder.path() + "/cache", 0, "b", "another boot"});
  ASSERT_TRUE(after.open());
  EXPECT_EQ(add(after, "one").boot, "another boot");
  EXPECT_EQ(*after.verify(one), "");
}

TEST_F(CacheTest, TakesOutTheTrashOfAKilledProcess) {
  Cache cache = open("a");
  const std::string left = cache.root() + "/trash/" + std::string(64, 'a');
  ASSERT_TRUE(make_folder(left));
  write_text(left + "/weights", "one");
  ASSERT_TRUE(cache.make_room(0));
  EXPECT_THAT(*list_folder(cache.root() + "/trash"), IsEmpty());
}

TEST_F(CacheTest, RemovesTheLongestUnusedFirst) {
  Cache cache = open("", 9);
  add(cache, "one");
  add(cache, "two");
  add(cache, "six");
  ASSERT_TRUE(*cache.find(mark("fone")));
  ASSERT_EQ(cache.make_room(3)->adapters, 1U);
  EXPECT_FALSE(*cache.find(mark("ftwo")));
  EXPECT_TRUE(*cache.find(mark("fone")));
  EXPECT_EQ(cache.clear()->adapters, 2U);
  EXPECT_THAT(*cache.list(), IsEmpty());
}

TEST_F(CacheTest, ForgetsTheSourcesOfWhatIsGone) {
  Cache cache = open("a", 9);
  const CachedAdapter one = add(cache, "one");
  const CachedAdapter two = add(cache, "two");
  ASSERT_TRUE(cache.release(one.digest));
  ASSERT_TRUE(cache.make_room(6));
  EXPECT_THAT(*list_folder(cache.root() + "/sources"), ElementsAre(mark("ftwo")));
  ASSERT_TRUE(cache.release(two.digest));
  ASSERT_TRUE(cache.clear());
  EXPECT_THAT(*list_folder(cache.root() + "/sources"), IsEmpty());
}

TEST_F(CacheTest, SeesDamageAndFetchesAgain) {
  Cache cache = open("a");
  const CachedAdapter one = add(cache, "one");
  std::filesystem::permissions(one.folder + "/weights", std::filesystem::perms::owner_all);
  write_text(one.folder + "/weights", "oNe");
  EXPECT_THAT(*cache.verify(one), HasSubstr("weights is damaged"));
  write_text(one.folder + "/weights", "on");
  EXPECT_FALSE(*cache.find(mark("fone")));
  EXPECT_THAT(*cache.broken(), ElementsAre(one.digest));
  EXPECT_EQ(add(cache, "one").digest, one.digest);
  EXPECT_THAT(*cache.broken(), IsEmpty());
  EXPECT_EQ(*cache.verify(one), "");
}

TEST_F(CacheTest, WhatIsDamagedAndHeldIsFoundNoMore) {
  Cache cache = open("a");
  const CachedAdapter one = add(cache, "one");
  std::filesystem::permissions(one.folder + "/weights", std::filesystem::perms::owner_all);
  write_text(one.folder + "/weights", "oNe");
  EXPECT_FALSE(*cache.remove(one.digest));
  EXPECT_FALSE(*cache.find(mark("fone")));
  ASSERT_TRUE(cache.clear());
  EXPECT_TRUE(std::filesystem::exists(one.folder + "/weights"));
  EXPECT_EQ(*cache.verify(add(cache, "one")), "");
}

// As with --cache-dir . in a project that trains adapters.
TEST_F(CacheTest, TouchesNothingThatItHasNotNamed) {
  Cache cache = open("a", 9);
  const char* const others[] = {"/adapters/mine/weights", "/sources/train.py", "/trash/notes",
                                "/partial/run.lock",      "/partial/run/log",  "/holds/x/y"};
  for (const char* path : others) write_text(cache.root() + path, "mine");
  EXPECT_THAT(*cache.broken(), IsEmpty());
  ASSERT_TRUE(cache.make_room(9));
  ASSERT_TRUE(cache.clear());
  for (const char* path : others) EXPECT_TRUE(std::filesystem::exists(cache.root() + path)) << path;
}

TEST_F(CacheTest, AnAgentsNameIsItsOwn) {
  const Cache first = open("a");
  Cache second({folder.path() + "/cache", 0, "a"});
  const auto opened = second.open();
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().message, HasSubstr("give each its own --name"));
}

TEST_F(CacheTest, KnowsItsFoldersFromOthers) {
  const Cache cache = open("a");
  const std::string digest(64, 'a');
  EXPECT_EQ(cache.digest_of(cache.folder_of(digest) + "/"), digest);
  EXPECT_EQ(cache.digest_of("/elsewhere/" + digest), "");
  EXPECT_EQ(cache.digest_of(cache.root() + "/adapters/../x"), "");
}

}  // namespace
}  // namespace dynamod::adapter
