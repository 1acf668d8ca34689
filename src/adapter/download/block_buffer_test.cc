// Blocks of 4 bytes, out of pieces of every length.
#include "adapter/download/block_buffer.h"

#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

using ::testing::ElementsAre;

class BlockBufferTest : public ::testing::Test {
 protected:
  Result<> add(std::string_view bytes) {
    return buffer.add(bytes, [this](std::uint64_t offset, std::string_view block) -> Result<> {
      if (offset == bad_offset) return fail(Error::Kind::kUnavailable, "Input/output error");
      written.push_back(fmt::format("{}:{}", offset, block));
      return {};
    });
  }

  BlockBuffer buffer{{2, 13}, 4};
  std::vector<std::string> written;
  std::uint64_t bad_offset = 0;
};

TEST_F(BlockBufferTest, WritesTheSameBlocksHoweverTheBytesAreCut) {
  constexpr std::string_view kText = "cdefghijklm";
  for (std::size_t step = 1; step <= kText.size(); ++step) {
    buffer = {{2, 13}, 4};
    written.clear();
    for (std::size_t at = 0; at < kText.size(); at += step)
      ASSERT_TRUE(add(kText.substr(at, step)));
    EXPECT_THAT(written, ElementsAre("2:cd", "4:efgh", "8:ijkl", "12:m")) << step;
    EXPECT_EQ(buffer.missing().size(), 0U);
  }
}

TEST_F(BlockBufferTest, WhatItHoldsIsNeitherMissingNorWritten) {
  ASSERT_TRUE(add("cdefg"));
  EXPECT_EQ(buffer.written_end(), 4U);
  EXPECT_EQ(buffer.missing().begin, 7U);
}

TEST_F(BlockBufferTest, ABlockThatCouldNotBeWrittenIsMissingAgain) {
  bad_offset = 4;
  ASSERT_TRUE(add("cdefg"));
  EXPECT_FALSE(add("hijklm"));
  EXPECT_EQ(buffer.missing().begin, 4U);
  bad_offset = 0;
  ASSERT_TRUE(add("efghijklm"));
  EXPECT_THAT(written, ElementsAre("2:cd", "4:efgh", "8:ijkl", "12:m"));
}

}  // namespace
}  // namespace dynamod::adapter
