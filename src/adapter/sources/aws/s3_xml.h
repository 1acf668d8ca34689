// The XML that S3, its likes and STS answer with. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/aws/sigv4.h"

namespace dynamod::adapter {

struct S3Object {
  std::string key;
  std::uint64_t size = 0;
  std::string etag;  // without quotes
  std::optional<WallTime> written_at = {};

  friend bool operator==(const S3Object&, const S3Object&) = default;
};

struct S3Page {
  std::vector<S3Object> objects;
  std::vector<std::string> folders;  // common prefixes
  std::string next;                  // continuation token; "": this was the last page
};

// Of a ListObjectsV2 with encoding-type=url, heeded or not. Error kInvalid when it is none.
[[nodiscard]] Result<S3Page> parse_s3_page(std::string_view text);

struct S3Refusal {
  std::string code;  // "AccessDenied"; "" when the text is no error of S3
  std::string message;
  std::string region;  // where the bucket really is
};

[[nodiscard]] S3Refusal parse_s3_refusal(std::string_view text);

// Of AssumeRole or AssumeRoleWithWebIdentity.
[[nodiscard]] Result<AwsCredentials> parse_assumed_role(std::string_view text, std::string origin);

}  // namespace dynamod::adapter
