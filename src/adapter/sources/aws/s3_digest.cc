// x-amz-checksum-*, and the ETag where it is an MD5.
#include "adapter/sources/aws/s3_digest.h"

#include <array>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

using Kind = OfferedDigest::Kind;

struct Offer {
  OfferedDigest digest;
  std::uint64_t parts = 0;  // 0: of the whole
};

struct Row {
  const char* header;
  Kind kind;
};

// SHA-256 first, which is taken anyway.
constexpr std::array kRows = {
    Row{"x-amz-checksum-sha256", Kind::kSha256}, Row{"x-amz-checksum-crc64nvme", Kind::kCrc64Nvme},
    Row{"x-amz-checksum-crc32c", Kind::kCrc32c}, Row{"x-amz-checksum-crc32", Kind::kCrc32},
    Row{"x-amz-checksum-sha1", Kind::kSha1}};

// "<digest>-<parts>" or "<digest>"
Offer split(Kind kind, std::string_view text, std::string (*decode)(std::string_view)) {
  const auto dash = text.find('-');
  Offer offer{{kind, decode(text.substr(0, dash)), 0}, 0};
  if (dash != std::string_view::npos) {
    const std::string_view count = text.substr(dash + 1);
    std::from_chars(count.data(), count.data() + count.size(), offer.parts);
    if (offer.parts == 0) offer.digest.kind = Kind::kNone;
  }
  if (offer.digest.value.size() != digest_bytes(kind)) offer.digest.kind = Kind::kNone;
  return offer;
}

// With keys of KMS or of the customer it is the digest of something else.
bool etag_is_md5(const http::Headers& headers) {
  return !headers.get("x-amz-server-side-encryption").starts_with("aws:kms") &&
         !headers.find("x-amz-server-side-encryption-customer-algorithm");
}

std::vector<Offer> offers_of(const http::Headers& headers) {
  std::vector<Offer> offers;
  std::string tag = headers.get("ETag");
  std::erase(tag, '"');
  const bool has_parts = split(Kind::kMd5, tag, from_hex).parts > 0;
  const std::string type = headers.get("x-amz-checksum-type");
  for (const Row& row : kRows) {
    const std::string text = headers.get(row.header);
    if (text.empty()) continue;
    // Some servers leave the number of parts out, and some the type too. It is still no digest of
    // the whole. Only CRC-64 always is one.
    const bool is_composite = type.empty() ? has_parts && row.kind != Kind::kCrc64Nvme : type == "COMPOSITE";
    if (is_composite && !text.contains('-')) continue;
    offers.push_back(split(
        row.kind, text, [](std::string_view value) { return decode_base64(value).value_or(""); }));
  }
  if (etag_is_md5(headers)) offers.push_back(split(Kind::kMd5, tag, from_hex));
  std::erase_if(offers, [](const Offer& offer) { return offer.digest.kind == Kind::kNone; });
  return offers;
}

}  // namespace

OfferedDigest s3_digest(const http::Headers& headers, std::uint64_t size_bytes,
                        std::uint64_t part_bytes) {
  const std::vector<Offer> offers = offers_of(headers);
  for (const Offer& offer : offers) {
    if (offer.parts == 0) return offer.digest;
  }
  if (part_bytes == 0) return {};
  const std::uint64_t parts = (size_bytes + part_bytes - 1) / part_bytes;
  for (Offer offer : offers) {
    offer.digest.part_bytes = part_bytes;
    if (offer.parts == parts) return offer.digest;
  }
  return {};
}

std::uint64_t s3_part_count(const http::Headers& headers) {
  for (const Offer& offer : offers_of(headers)) {
    if (offer.parts > 0) return offer.parts;
  }
  return 0;
}

OfferedDigest s3_digest_of_parts(const http::Headers& headers,
                                 std::vector<std::uint64_t> part_sizes) {
  for (Offer offer : offers_of(headers)) {
    if (offer.parts == 0 || offer.parts != part_sizes.size()) continue;
    offer.digest.part_sizes = std::move(part_sizes);
    return offer.digest;
  }
  return {};
}

}  // namespace dynamod::adapter
