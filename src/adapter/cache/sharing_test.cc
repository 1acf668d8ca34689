// Which caches count as shared, what sharing changes, and the free space that a cache keeps.
#include "adapter/cache/sharing.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adapter/adapter_fixture.h"
#include "adapter/cache/cache.h"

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
  EXPECT_EQ(mode_at(root + "/notes.txt"), 0644U);
}

TEST(CacheKeepFree, RemovesWhatNoEngineHoldsAndRefusesNothing) {
  const TemporaryFolder folder;
  Cache cache({.root = folder.path(), .agent = "agent", .keep_free_percent = 100});
  ASSERT_TRUE(cache.open());
  const auto add = [&](const std::string& text) {
    const std::string hash = sha256_hex(text);
    const Partial partial = cache.begin(hash, text.size()).value().value();
    write_text(partial.file("f"), text);
    CachedAdapter about;
    about.bytes = text.size();
    about.files = {{"f", text.size(), hash}};
    return cache.publish(partial, hash, about).value().digest;
  };
  const std::string held = add("held");
  const std::string released = add("released");
  ASSERT_TRUE(cache.release(released));
  (void)add("new");
  EXPECT_TRUE(cache.read(held).value());
  EXPECT_FALSE(cache.read(released).value());
}

}  // namespace
}  // namespace dynamod::adapter
