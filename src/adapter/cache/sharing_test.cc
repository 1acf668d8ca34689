// Which caches count as shared, what sharing changes, and the free space that a cache keeps.
#include "adapter/cache/sharing.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adapter/adapter_fixture.h"
#include "adapter/cache/cache.h"
#include "adapter/cache/disk_space.h"
#include "adapter/copies/record_files.h"
#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

unsigned mode_at(const std::string& path) {
  struct stat status{};
  EXPECT_EQ(::stat(path.c_str(), &status), 0) << path;
  return status.st_mode & ALLPERMS;
}

TEST(SharedCache, NewFilesGetTheWriteBitsOfTheRoot) {
  for (const auto& [root, bits] : {std::pair(0755U, 0U), std::pair(02775U, 020U),
                                   std::pair(0777U, 022U), std::pair(01777U, 0U)})
    EXPECT_EQ(shared_write_bits(root), bits) << root;
}

TEST(SharedCache, RootSharesOnlyTheCachesOwnFiles) {
  const TemporaryFolder folder;
  const std::string root = folder.path() + "/cache";
  const mode_t before = ::umask(022);
  ASSERT_TRUE(Cache({.root = root, .agent = "old"}).open());
  write_text(root + "/notes.txt", "");
  ASSERT_TRUE(share_cache(root, ::getegid()));
  follow_cache_permissions(root);
  ASSERT_TRUE(Cache({.root = root, .agent = "new"}).open());
  ::umask(before);
  const bool is_root = ::geteuid() == 0;
  for (const char* path : {"", "/holds/old", "/holds/new"})
    EXPECT_EQ(mode_at(root + path), is_root ? 02775U : 0755U) << path;
  for (const char* path : {"/holds/old/agent", "/holds/new/agent"})
    EXPECT_EQ(mode_at(root + path), is_root ? 0664U : 0644U) << path;
  EXPECT_EQ(mode_at(root + "/adapters"), is_root ? 02770U : 0755U);
  EXPECT_EQ(mode_at(root + "/notes.txt"), 0644U);
}

std::string add_text(Cache& cache, const std::string& text) {
  const std::string hash = sha256_hex(text);
  const Partial partial = cache.begin(hash, text.size()).value().value();
  write_text(partial.file("f"), text);
  CachedAdapter about;
  about.bytes = text.size();
  about.files = {{"f", text.size(), hash}};
  return cache.publish(partial, hash, about).value().digest;
}

TEST(CacheKeepFree, RemovesWhatNoEngineHoldsAndRefusesNothing) {
  const TemporaryFolder folder;
  Cache cache({.root = folder.path(), .agent = "agent", .keep_free_percent = 100});
  ASSERT_TRUE(cache.open());
  const std::string held = add_text(cache, "held");
  const std::string released = add_text(cache, "released");
  ASSERT_TRUE(cache.release(released));
  (void)add_text(cache, "new");
  EXPECT_TRUE(cache.read(held).value());
  EXPECT_FALSE(cache.read(released).value());
}

TEST(CacheKeepFree, KeepsAModelsVersionsWhileTheTargetIsNear) {
  const TemporaryFolder folder;
  const DiskSpace disk = disk_space(folder.path()).value();
  // The target is a little above what is free, and four fifths of it are below.
  const auto percent = static_cast<unsigned>(disk.free_bytes * 110 / disk.size_bytes + 1);
  Cache cache({.root = folder.path(), .agent = "agent", .keep_free_percent = percent});
  ASSERT_TRUE(cache.open());
  const std::string previous = add_text(cache, "previous");
  const std::string other = add_text(cache, "other");
  ASSERT_TRUE(update_record(folder.path(), "uid", [&previous](ModelRecord& record) {
    set_names(record, {.uid = "uid", .previous = {"sha256:" + previous}}, WallTime());
  }));
  ASSERT_TRUE(cache.release(previous) && cache.release(other));
  (void)add_text(cache, "new");
  const bool is_near =
      free_target_of(disk, percent * 4 / 5) < disk.free_bytes;  // not on a full disk
  EXPECT_EQ(cache.read(previous).value().has_value(), is_near);
  EXPECT_FALSE(cache.read(other).value());
}

}  // namespace
}  // namespace dynamod::adapter
