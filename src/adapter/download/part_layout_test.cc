#include "adapter/download/part_layout.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "adapter/sources/source.h"

namespace dynamod::adapter {
namespace {

TEST(PartLayout, SpreadsAShortFileOverTheStreamsThatCanStart) {
  struct Case {
    const char* rule;
    std::uint64_t mebibytes;
    std::size_t streams;
    std::size_t noted_parts;
    std::size_t expected;
  };

  const std::vector<Case> cases = {
      {"an adapter uses all streams", 96, 16, 0, 16},
      {"a small one uses fewer", 10, 16, 0, 5},
      {"a long file has equal parts", 1000, 16, 0, 125},
      {"and so has one that shares the streams", 96, 8, 0, 12},
      {"equal parts on the disk are kept", 96, 16, 12, 12},
      {"and so are growing ones", 96, 1, 16, 16},
      {"other notes mean nothing", 96, 16, 5, 16},
  };
  for (const Case& one : cases) {
    const PartFacts facts{one.mebibytes << 20U, kPartBytes, one.streams, one.noted_parts};
    EXPECT_EQ(lay_out_parts(facts).size(), one.expected) << one.rule;
  }
}

TEST(PartLayout, CoversTheFileAndIsTheSameWhenADownloadResumes) {
  for (std::uint64_t size = kPartBytes + 1; size < 20 * kPartBytes; size += 99'991) {
    for (const std::size_t streams : {1U, 16U}) {
      const std::vector<ByteRange> parts = lay_out_parts({size, kPartBytes, streams, 0});
      const std::vector<ByteRange> resumed =
          lay_out_parts({size, kPartBytes, 17 - streams, parts.size()});
      ASSERT_EQ(resumed.size(), parts.size()) << size;
      std::uint64_t end = 0;
      for (std::size_t i = 0; i < parts.size(); ++i) {
        ASSERT_EQ(parts[i].begin, end) << size;
        ASSERT_GT(parts[i].end, end) << size;
        end = parts[i].end;
        ASSERT_EQ(resumed[i].end, end) << size;
      }
      ASSERT_EQ(end, size);
    }
  }
}

}  // namespace
}  // namespace dynamod::adapter
