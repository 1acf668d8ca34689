// What a cache on a real disk keeps, sweeps, evicts and erases.
#include "adapter/cache/retention.h"

#include <chrono>
#include <filesystem>
#include <functional>
#include <thread>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/cache/scratch_cache.h"
#include "adapter/copies/record_files.h"
#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A version is a letter, and has 10 bytes. The cache has room for six.
class CacheRetention : public ::testing::Test {
 protected:
  CacheRetention() { EXPECT_TRUE(cache_.open()); }

  static std::vector<FileDigest> files_of(char version) {
    const std::string sha256 = sha256_hex(std::string(5, version));
    return {{"adapter_config.json", 5, sha256}, {"adapter_model.safetensors", 5, sha256}};
  }

  static std::string hex(char version) { return content_digest(files_of(version)); }

  static std::vector<std::string> digests(std::string_view versions) {
    std::vector<std::string> all;
    for (const char version : versions) all.push_back("sha256:" + hex(version));
    return all;
  }

  [[nodiscard]] std::string path_of(const std::string& uid) const {
    return folder_.path() + "/" + uid;
  }

  // The links keep the file system from using an inode again, so the stamp always changes.
  void train(const std::string& uid, char version) {
    std::filesystem::create_directories(path_of(uid));
    for (const FileDigest& file : files_of(version)) {
      const std::string path = path_of(uid) + "/" + file.name;
      std::error_code absent;
      std::filesystem::create_hard_link(path, fmt::format("{}.{}", path, ++saves_), absent);
      EXPECT_TRUE(write_small(path, std::string(5, version)));
    }
  }

  static void copy_into(Cache& cache, const std::string& uri, char version) {
    const Partial partial = cache.begin(hex(version), 10).value().value();
    CachedAdapter about;
    about.uri = uri;
    about.bytes = 10;
    about.files = files_of(version);
    for (const FileDigest& file : about.files)
      write_text(partial.file(file.name), std::string(5, version));
    EXPECT_TRUE(cache.publish(partial, hex(version), about));
  }

  // Trains each version into the model's directory, and reads it from there.
  void read(const std::string& uid, std::string_view versions) {
    const std::string uri = "file://" + path_of(uid);
    for (const char version : versions) {
      train(uid, version);
      copy_into(cache_, uri, version);
      EXPECT_TRUE(cache_.release(hex(version)));
      EXPECT_TRUE(update_record(cache_.root(), uid, [&](ModelRecord& record) {
        add_read(record, {.source = sha256_hex(uri), .digest = hex(version)});
      }));
    }
  }

  void name(const std::string& uid, std::string_view serving, std::string_view previous = "",
            std::string_view history = "") {
    EXPECT_TRUE(
        apply_retention(cache_, {.named = {{.uid = uid,
                                            .serving = digests(serving),
                                            .previous = digests(previous),
                                            .history = digests(history),
                                            .source = sha256_hex("file://" + path_of(uid))}}}));
  }

  // Stores versions from one remote URI, of which the first serves and the second is the previous.
  static void store_remote(Cache& cache, const std::string& uid, std::string_view versions) {
    const std::string uri = "s3://bucket/" + uid;
    for (const char version : versions) {
      copy_into(cache, uri, version);
      EXPECT_TRUE(cache.release(hex(version)));
      EXPECT_TRUE(update_record(cache.root(), uid, [&](ModelRecord& record) {
        add_read(record, {.source = sha256_hex(uri), .digest = hex(version)});
      }));
    }
    EXPECT_TRUE(apply_retention(cache, {.named = {{.uid = uid,
                                                   .serving = digests(versions.substr(0, 1)),
                                                   .previous = digests(versions.substr(1)),
                                                   .source = sha256_hex(uri)}}}));
  }

  void erase(const std::string& uid) { EXPECT_TRUE(apply_retention(cache_, {.deleted = {uid}})); }

  [[nodiscard]] std::string cached() const {
    std::string versions;
    for (char version = 'a'; version <= 'z'; ++version) {
      if (std::filesystem::exists(cache_.folder_of(hex(version)))) versions += version;
    }
    return versions;
  }

  std::string cached_after(Duration time) {
    EXPECT_TRUE(sweeper_.sweep(cache_, now_));
    now_ += time;
    EXPECT_TRUE(sweeper_.sweep(cache_, now_));
    return cached();
  }

  TemporaryFolder folder_;
  Cache cache_{{.root = folder_.path() + "/cache", .bytes_max = 60, .agent = "agent"}};
  Sweeper sweeper_;
  SteadyTime now_ = {};
  int saves_ = 0;
};

constexpr Duration kAnyAge = std::chrono::days(400);

TEST_F(CacheRetention, SweepsWhatHasLeftTheHistoryAndLaterWhatWasNeverNamed) {
  read("m", "abcde");
  name("m", "c", "b", "a");
  name("m", "d", "c", "b");
  EXPECT_EQ(cached_after(kRetiredCopyLasts / 2), "abcde");
  EXPECT_EQ(cached_after(kRetiredCopyLasts / 2), "bcde");
  EXPECT_EQ(cached_after(kUnnamedCopyLasts), "bcd");
  EXPECT_EQ(cached_after(kAnyAge), "bcd");
  EXPECT_FALSE(sweeper_.sweep(cache_, now_).value().next);
}

TEST_F(CacheRetention, NeverSweepsAModelThatNoOperatorNamesOrWhatAUserHasAdded) {
  read("unmentioned", "ab");
  Cache user({.root = cache_.root()});
  copy_into(user, "s3://bucket/added", 'c');
  copy_into(cache_, "s3://bucket/refused", 'd');
  ASSERT_TRUE(cache_.release(hex('d')));
  EXPECT_EQ(cached_after(kAnyAge), "abc");
}

TEST_F(CacheRetention, KeepsThePreviousVersionThatOnlyAnOlderAgentHasRecorded) {
  read("m", "abc");
  ASSERT_TRUE(update_record(cache_.root(), "m",
                            [](ModelRecord& record) { record.served = {hex('c'), hex('b')}; }));
  name("m", "c");
  name("m", "cz");
  EXPECT_EQ(cached_after(kAnyAge), "bc");
  read("m", "d");
  name("m", "d", "c");
  EXPECT_EQ(cached_after(kAnyAge), "cd");
}

TEST_F(CacheRetention, NamesThatNobodyRepeatsForAMonthBlockNoDownload) {
  read("m", "a");
  name("m", "a");
  train("m", 'z');
  const auto age_records = [this] {
    for (const auto& file :
         std::filesystem::recursive_directory_iterator(cache_.root() + "/reads-1"))
      std::filesystem::last_write_time(file, file.last_write_time() - std::chrono::days(31));
  };
  age_records();
  name("m", "a");
  EXPECT_FALSE(cache_.make_room(60));
  age_records();
  EXPECT_EQ(cached_after(kAnyAge), "a");
  ASSERT_TRUE(mark_cache_of_machine(cache_.root()));
  EXPECT_FALSE(cache_.make_room(60)) << "a data directory's cache has missed no deletion";
  ASSERT_TRUE(remove_tree(cache_.root() + "/machine-1"));
  EXPECT_TRUE(cache_.make_room(60));
}

TEST_F(CacheRetention, SweepsNothingThatAnEngineHolds) {
  read("m", "ab");
  name("m", "b");
  ASSERT_TRUE(cache_.take(hex('a')));
  EXPECT_EQ(cached_after(kAnyAge), "ab");
  EXPECT_TRUE(sweeper_.sweep(cache_, now_).value().awaits_release);
  ASSERT_TRUE(cache_.release(hex('a')));
  EXPECT_EQ(cached_after(Duration::zero()), "b");
}

TEST_F(CacheRetention, RemovesNothingWhileARecordCannotBeRead) {
  read("m", "ab");
  name("m", "b");
  EXPECT_EQ(cached_after(Duration::zero()), "ab");
  ASSERT_TRUE(make_folder(cache_.root() + "/reads-1/00/" + std::string(64, '0')));
  EXPECT_FALSE(sweeper_.sweep(cache_, now_ + kAnyAge));
  EXPECT_FALSE(cache_.make_room(60));
  EXPECT_EQ(cached(), "ab");
}

TEST_F(CacheRetention, NamesProtectACopyWhoseRecordAPowerCutHasTaken) {
  read("m", "a");
  ASSERT_TRUE(remove_tree(cache_.root() + "/reads-1"));
  name("m", "a");
  name("absent", "z");
  EXPECT_EQ(cached_after(kAnyAge), "a");
  EXPECT_EQ(load_record(cache_.root(), "absent"), ModelRecord());
}

TEST_F(CacheRetention, ADeletionErasesAllVersionsExceptThoseOfOtherModels) {
  read("gone", "abcd");
  name("gone", "c", "b");
  read("named", "a");
  name("named", "a");
  read("unmentioned", "b");
  name("retrained", "c");
  name("retrained", "z");
  erase("gone");
  EXPECT_EQ(cached(), "ab");
  EXPECT_EQ(load_record(cache_.root(), "gone"), ModelRecord());
  EXPECT_THAT(list_folder(cache_.root() + "/trash").value(), IsEmpty());
  EXPECT_TRUE(std::filesystem::exists(path_of("gone") + "/adapter_model.safetensors"));
}

TEST_F(CacheRetention, ADeletionErasesTheFilesWhileAnotherAgentSweeps) {
  // Other models' records make each sweep long enough to overlap a deletion.
  for (int other = 0; other < 50; ++other) read(std::to_string(other), "z");
  Cache second({.root = cache_.root(), .bytes_max = 60, .agent = "second"});
  ASSERT_TRUE(second.open());
  for (int round = 0; round < 20; ++round) {
    const std::string uid = fmt::format("m{}", round);
    read(uid, "a");
    name(uid, "a");
    {
      const std::jthread sweeping([&second](const std::stop_token& stop) {
        while (!stop.stop_requested()) EXPECT_TRUE(Sweeper().sweep(second, std::nullopt));
      });
      ASSERT_TRUE(Sweeper().sweep(cache_, std::nullopt));
      erase(uid);
    }
    ASSERT_EQ(cached(), "z");
  }
}

TEST_F(CacheRetention, AnyLaterCallCompletesAnErasure) {
  read("m", "ab");
  ASSERT_TRUE(cache_.take(hex('b')));
  erase("m");
  EXPECT_EQ(cached(), "b");
  ASSERT_TRUE(cache_.release(hex('b')));
  Cache next({.root = cache_.root()});
  ASSERT_TRUE(apply_retention(next, {}));
  EXPECT_EQ(cached(), "");
}

TEST_F(CacheRetention, TheHoldsOfAnAgentEndWithItsPod) {
  const auto hold = [this](char version, const std::string& fleet) {
    Cache other({.root = cache_.root(), .agent = {version}});
    EXPECT_TRUE(other.open());
    EXPECT_TRUE(apply_retention(other, {.fleet = fleet, .pod = {version}}));
    copy_into(other, "s3://bucket/adapter", version);
    return other;
  };
  hold('a', "fleet");  // Its pod is gone.
  hold('b', "fleet");  // It is restarting.
  hold('c', "other fleet");
  const Cache running = hold('d', "fleet");
  ASSERT_TRUE(apply_retention(cache_, {.fleet = "fleet"}));
  ASSERT_TRUE(cache_.clear());
  EXPECT_EQ(cached(), "abcd");
  ASSERT_TRUE(apply_retention(cache_, {.is_current = true, .fleet = "fleet", .pods = {"b"}}));
  ASSERT_TRUE(cache_.clear());
  EXPECT_EQ(cached(), "bcd");
}

TEST_F(CacheRetention, EvictsInTheOrderOfWhatWouldBeLost) {
  read("overwritten", "abcd");
  name("overwritten", "c", "b", "a");
  read("intact", "e");
  name("intact", "e");
  std::uint64_t wanted = 10;
  for (const char* left : {"abce", "bce", "bc"}) {
    ASSERT_TRUE(cache_.make_room(wanted += 10));
    EXPECT_EQ(cached(), left);
  }
  EXPECT_THAT(take_evicted(cache_.root()), IsEmpty());
  ASSERT_TRUE(cache_.clear());

  const auto refused = cache_.make_room(60);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, Error::Kind::kTooLarge);
  EXPECT_THAT(refused.error().message,
              HasSubstr("10 B of it are the only copies of serving versions. Raise"));
  EXPECT_EQ(cached(), "bc");

  // Another process evicts it, as the check of `serve --watch` does.
  ASSERT_TRUE(Cache({.root = cache_.root(), .bytes_max = 60}).make_room(50));
  EXPECT_EQ(cached(), "c");
  EXPECT_THAT(take_evicted(cache_.root()),
              ElementsAre(placement::EvictedVersion{"overwritten", "sha256:" + hex('b')}));
  EXPECT_THAT(take_evicted(cache_.root()), IsEmpty());
}

TEST_F(CacheRetention, AServingVersionGoesOnlyWhileItsDirectoryHasIt) {
  read("m", "a");
  name("m", "a");
  const std::function<void()> changes[] = {
      [this] { train("m", 'z'); },
      [this] { write_text(path_of("m") + "/adapter_config.json", "aaaaa"); },
      [this] { std::filesystem::rename(path_of("m"), path_of("moved")); }};
  for (const auto& change : changes) {
    change();
    EXPECT_FALSE(cache_.make_room(60));
  }
  train("m", 'a');
  EXPECT_TRUE(cache_.make_room(60));
}

TEST_F(CacheRetention, BeforeAModelIsNamedItsLoadServesAndARefusedReadDoesNot) {
  read("m", "a");
  ASSERT_TRUE(update_record(cache_.root(), "m",
                            [](ModelRecord& record) { add_load(record, "m", hex('a')); }));
  read("m", "b");
  EXPECT_FALSE(cache_.make_room(60));
  EXPECT_TRUE(cache_.make_room(50));
  EXPECT_EQ(cached(), "a");

  read("m", "c");
  name("m", "c");
  EXPECT_EQ(cached_after(kAnyAge), "ac") << "the operator has never learnt of the first version";
}

TEST_F(CacheRetention, TheTargetOfFreeSpaceTakesNoOnlyCopyOfADirectory) {
  read("m", "abc");
  name("m", "c", "b", "a");
  train("m", 'z');
  ASSERT_TRUE(Cache({.root = cache_.root(), .keep_free_percent = 100}).make_room(0));
  EXPECT_EQ(cached(), "bc");
}

TEST_F(CacheRetention, OnlyANodesTargetOfFreeSpaceTakesAPreviousVersionOfAStore) {
  store_remote(cache_, "m", "ba");
  Cache checker({.root = cache_.root(), .keep_free_percent = 200});
  ASSERT_TRUE(mark_cache_of_machine(cache_.root()));
  ASSERT_TRUE(checker.make_room(0));
  EXPECT_EQ(cached(), "ab");
  ASSERT_TRUE(remove_tree(cache_.root() + "/machine-1"));
  ASSERT_TRUE(checker.make_room(0));
  EXPECT_EQ(cached(), "b");
}

TEST_F(CacheRetention, AServingVersionWhoseSourceCannotBeAskedGoesLast) {
  store_remote(cache_, "m", "a");
  read("local", "bc");
  name("local", "c", "b");
  train("local", 'z');
  ASSERT_TRUE(cache_.make_room(40));
  EXPECT_EQ(cached(), "ac");
  ASSERT_TRUE(cache_.make_room(50));
  EXPECT_EQ(cached(), "c");
}

TEST_F(CacheRetention, ManyOverwrittenSourcesTakeFewRoundsOfQuestions) {
  const std::string all = "abcdefghijklmnopqrstuvwxyz";
  Cache cache({.root = cache_.root(), .bytes_max = 10 * all.size()});
  for (const char version : all) store_remote(cache, {version}, std::string{version});
  cache.board().take_questions_from_now();
  for (int round = 0; round < 3; ++round) {
    ASSERT_FALSE(cache.make_room(10));
    for (const auto& [digest, uids] : cache.board().take_questions())
      cache.board().answer(digest, SourceAnswer::kLacksContent, SteadyTime::max());
  }
  for (const char version : all) EXPECT_TRUE(cache.board().answer_for(hex(version))) << version;
}

TEST_F(CacheRetention, ADeletionDiscardsOnlyTheModelsOwnInterruptedDownload) {
  const std::string own = cache_.begin(hex('a'), 10, "gone").value().value().folder();
  const std::string other = cache_.begin(hex('b'), 10, "other").value().value().folder();
  write_text(other + "/part", "arrived");
  erase("gone");
  EXPECT_FALSE(std::filesystem::exists(own));
  ASSERT_TRUE(cache_.begin(hex('b'), 10).value());
  EXPECT_TRUE(std::filesystem::exists(other + "/part"));
}

TEST(EvictionRanks, FollowTheStrongestUse) {
  using enum EvictionRank;
  const CopyUse serving{.role = CopyRole::kServing, .sources = {"own"}};
  const CopyUse published{.role = CopyRole::kServing, .sources = {"own"}, .is_only_copy = true};
  const CopyUse previous{.role = CopyRole::kPrevious, .sources = {"own"}};
  const std::tuple<std::vector<CopyUse>, CopyOrigin, EvictionRank> rows[] = {
      {{}, {}, kUnnamed},
      {{{.role = CopyRole::kDeleted}, previous}, {}, kPrevious},
      {{previous, serving}, {}, kServing},
      {{previous}, {.directory = "own", .has_content = false}, kOnlyPrevious},
      {{serving}, {.directory = "own"}, kServing},
      {{serving}, {.directory = "another"}, kNever},
      {{published}, {.directory = "own"}, kNever}};
  for (const auto& [uses, origin, rank] : rows) EXPECT_EQ(eviction_rank(uses, origin), rank);
}

TEST(ScratchCaches, EndWithTheirOwners) {
  const TemporaryFolder root;
  write_text(root.path() + "/scratch-1/killed/adapters/weights", "left");
  ScratchCache running;
  const std::string kept = running.make_in(root.path()).value();
  ASSERT_TRUE(ScratchCache().make_in(root.path()));
  EXPECT_THAT(list_folder(root.path() + "/scratch-1").value(),
              ElementsAre(kept.substr(kept.rfind('/') + 1)));
}

}  // namespace
}  // namespace dynamod::adapter
