// Digests against values that others computed.
#include "adapter/sources/offered_digest.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text/hash.h"

namespace dynamod::adapter {
namespace {

using Kind = OfferedDigest::Kind;

std::string difference(Kind kind, std::string value, std::string_view data, std::uint64_t part = 0,
                       std::size_t step = 100) {
  DigestCheck check({kind, std::move(value), part}, data.size());
  for (std::size_t at = 0; at < data.size(); at += step) check.add(data.substr(at, step));
  return check.difference();
}

// The catalogue of CRCs and `openssl dgst`, `git hash-object` of the same nine digits.
TEST(OfferedDigest, AgreesWithOthers) {
  const std::vector<std::pair<Kind, std::string>> rows = {
      {Kind::kCrc32, "cbf43926"},
      {Kind::kCrc32c, "e3069283"},
      {Kind::kCrc64Nvme, "ae8b14860a799888"},
      {Kind::kMd5, "25f9e794323b453885f5181f1b624d0b"},
      {Kind::kSha1, "f7c3bc1d808e04732adf679965ccc34ca7ae3441"},
      {Kind::kSha256, "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225"},
      {Kind::kGitBlob, "e2e107ac61ac259b87c544f6e7a4eb03422c6c21"},
  };
  for (const auto& [kind, value] : rows) {
    for (const std::size_t step : {1U, 4U, 9U}) {
      EXPECT_EQ(difference(kind, from_hex(value), "123456789", 0, step), "") << to_string(kind);
    }
    EXPECT_EQ(digest_bytes(kind), value.size() / 2);
  }
}

TEST(OfferedDigest, TakesLongDataInAnySteps) {
  std::string data;
  for (int i = 0; i < 5000; ++i) data += static_cast<char>(i * 7);
  const std::string found = difference(Kind::kCrc64Nvme, "", data, 0, data.size());
  for (const std::size_t step : {1U, 7U, 8U, 1000U}) {
    EXPECT_EQ(difference(Kind::kCrc64Nvme, "", data, 0, step), found);
  }
}

// As S3 makes the ETag of an upload in parts: MD5 of the MD5s.
TEST(OfferedDigest, OfPartsIsTheDigestOfTheirDigests) {
  const std::string value = sha256(sha256("aaaa") + sha256("bbbb") + sha256("c"));
  EXPECT_EQ(difference(Kind::kSha256, value, "aaaabbbbc", 4, 3), "");
  EXPECT_EQ(difference(Kind::kSha256, sha256(sha256("aaaa") + sha256("bbbb")), "aaaabbbb", 4), "");
  EXPECT_NE(difference(Kind::kSha256, value, "aaaabbbbx", 4), "");
}

TEST(OfferedDigest, SaysBoth) {
  EXPECT_EQ(difference(Kind::kCrc32, from_hex("00000000"), "123456789"),
            "the CRC32 cbf43926, the source says 00000000");
}

}  // namespace
}  // namespace dynamod::adapter
