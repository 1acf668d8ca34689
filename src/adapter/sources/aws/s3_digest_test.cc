// What is chosen of the headers that S3 and its likes send.
#include "adapter/sources/aws/s3_digest.h"

#include <gtest/gtest.h>

#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

using Kind = OfferedDigest::Kind;

const std::string kMd5 = "25f9e794323b453885f5181f1b624d0b";
constexpr std::uint64_t kMegabyte = 1 << 20;

TEST(S3Digest, TakesTheCheapestOfTheWhole) {
  http::Headers headers{{"ETag", "\"" + kMd5 + "\""}};
  EXPECT_EQ(s3_digest(headers, 10, 0), (OfferedDigest{Kind::kMd5, from_hex(kMd5), 0}));
  headers.set("x-amz-checksum-crc32c", encode_base64("abcd"));
  EXPECT_EQ(s3_digest(headers, 10, 0), (OfferedDigest{Kind::kCrc32c, "abcd", 0}));
  headers.set("x-amz-checksum-sha256", encode_base64(sha256("")));
  EXPECT_EQ(s3_digest(headers, 10, 0).kind, Kind::kSha256);
}

TEST(S3Digest, OfPartsNeedsTheirLength) {
  const http::Headers headers{{"ETag", "\"" + kMd5 + "-3\""},
                              {"x-amz-checksum-sha1", encode_base64(std::string(20, 'x')) + "-3"}};
  EXPECT_EQ(s3_part_count(headers), 3U);
  EXPECT_EQ(s3_digest(headers, 20 * kMegabyte, 0).kind, Kind::kNone);
  EXPECT_EQ(s3_digest(headers, 20 * kMegabyte, 8 * kMegabyte),
            (OfferedDigest{Kind::kSha1, std::string(20, 'x'), 8 * kMegabyte}));
  // Parts of different lengths.
  EXPECT_EQ(s3_digest(headers, 20 * kMegabyte, 5 * kMegabyte).kind, Kind::kNone);
}

TEST(S3Digest, KnowsWhereTheETagIsNone) {
  const http::Headers plain{{"ETag", "\"6b23a8f1-fa00\""}};
  EXPECT_EQ(s3_digest(plain, 10, 0).kind, Kind::kNone);
  const http::Headers kms{{"ETag", kMd5}, {"x-amz-server-side-encryption", "aws:kms"}};
  EXPECT_EQ(s3_digest(kms, 10, 0).kind, Kind::kNone);
  const http::Headers composite{{"x-amz-checksum-crc32", encode_base64("abcd")},
                                {"x-amz-checksum-type", "COMPOSITE"}};
  EXPECT_EQ(s3_digest(composite, 10, 0).kind, Kind::kNone);
  http::Headers untyped{{"x-amz-checksum-crc32", encode_base64("abcd")}, {"ETag", "\"ab-3\""}};
  EXPECT_EQ(s3_digest(untyped, 10, 0).kind, Kind::kNone);
  untyped.set("x-amz-checksum-type", "FULL_OBJECT");
  EXPECT_EQ(s3_digest(untyped, 10, 0).kind, Kind::kCrc32);
  EXPECT_EQ(s3_digest({}, 10, 0).kind, Kind::kNone);
}

}  // namespace
}  // namespace dynamod::adapter
