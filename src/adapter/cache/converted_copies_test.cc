#include "adapter/cache/converted_copies.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/cache/private_content.h"
#include "adapter/convert/conversion_fixture.h"

namespace dynamod::adapter {
namespace {

class ConvertedCopiesTest : public ::testing::Test {
 protected:
  // An adapter of this rank has 1 MB.
  static constexpr unsigned kRank = 15'625;

  ConvertedCopy convert(const CachedAdapter& adapter) {
    return ensure_converted(cache, adapter.digest, NarrowType::kBfloat16)
        .value()
        .value_or(ConvertedCopy());
  }

  CachedAdapter add(char content) {
    return add_test_adapter(cache, {.rank = kRank, .content = content}).value();
  }

  TemporaryFolder root;
  Cache cache{{.root = root.path(), .bytes_max = 4'400'000, .agent = "a"}};
  CachedAdapter first = add('\1');
};

TEST_F(ConvertedCopiesTest, MakesOneCopyAndLeavesTheOriginal) {
  const ConvertedCopy copy = convert(first);
  EXPECT_TRUE(copy.is_new);
  EXPECT_FALSE(convert(first).is_new);
  EXPECT_EQ(convert(first).directory, copy.directory);
  EXPECT_EQ(original_directory(cache, copy.directory), first.folder);
  EXPECT_EQ(original_directory(cache, "/elsewhere"), "/elsewhere");
  EXPECT_EQ(cache.verify(first), "");
  EXPECT_THAT(list_folder(root.path() + "/partial").value(), ::testing::IsEmpty());
}

TEST_F(ConvertedCopiesTest, EndsWithTheHoldAlsoIfACrashLeftItUnfinished) {
  const std::string directory = convert(first).directory;
  write_text(directory + ".new/adapter_model.safetensors", "half");
  EXPECT_TRUE(Cache(cache.options()).release(first.digest));
  EXPECT_EQ(converted_bytes(root.path()), 0);
  EXPECT_EQ(convert(first).directory, "");
}

TEST_F(ConvertedCopiesTest, CountsAgainstTheCacheSize) {
  const std::string fingerprint(kSha256Digits, 'e');
  EXPECT_TRUE(convert(first).is_new);
  EXPECT_FALSE(cache.begin(fingerprint, 3'000'000));
  EXPECT_TRUE(remove_converted(cache));
  EXPECT_TRUE(cache.begin(fingerprint, 3'000'000));
}

TEST_F(ConvertedCopiesTest, DisplacesOnlyAdaptersThatNobodyHolds) {
  const std::array others{add('\2'), add('\3'), add('\4')};
  EXPECT_FALSE(ensure_converted(cache, first.digest, NarrowType::kBfloat16));
  for (const CachedAdapter& other : others) EXPECT_TRUE(cache.release(other.digest));
  EXPECT_TRUE(convert(first).is_new);
  EXPECT_EQ(cache.list().value().size(), 3);
}

TEST_F(ConvertedCopiesTest, IsMadeOnAVolumeBelowItsShareToKeepFree) {
  cache = Cache({.root = root.path(), .agent = "a", .keep_free_percent = 100});
  EXPECT_TRUE(convert(first).is_new);
}

TEST_F(ConvertedCopiesTest, LeavesNoWeightsAfterAFailure) {
  const CachedAdapter huge = add_test_adapter(cache, {.content = '\x70'}).value();
  const auto copy = ensure_converted(cache, huge.digest, NarrowType::kFloat16);
  ASSERT_FALSE(copy);
  EXPECT_EQ(copy.error().message, "a weight is not finite in float16");
  EXPECT_THAT(list_folder(cache.agent_file(kConvertedDirectory) + "/" + huge.digest).value(),
              ::testing::IsEmpty());
}

TEST_F(ConvertedCopiesTest, IsNoSourceInAPrivateCache) {
  EXPECT_TRUE(mark_cache_private(root.path()));
  EXPECT_FALSE(check_outside_private_cache(root.path(), {convert(first).directory}));
}

TEST(MayConvert, LeavesHalfOfTheRoomToDownloads) {
  EXPECT_TRUE(may_convert({.pinned_bytes = 10, .available_bytes = 10}));
  EXPECT_FALSE(may_convert({.pinned_bytes = 11, .available_bytes = 10}));
  EXPECT_TRUE(may_convert({.pinned_bytes = 10, .available_bytes = 99, .limit_bytes = 20}));
  EXPECT_FALSE(may_convert({.pinned_bytes = 11, .available_bytes = 99, .limit_bytes = 20}));
}

}  // namespace
}  // namespace dynamod::adapter
