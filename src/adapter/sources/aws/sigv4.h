// Signature Version 4 of AWS, for requests to S3, its likes and STS. Pure.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "base/text/url.h"
#include "http/message.h"

namespace dynamod::adapter {

struct AwsCredentials {
  std::string access_key = {};
  std::string secret_key = {};     // a secret
  std::string session_token = {};  // a secret; "" for lasting keys
  std::optional<WallTime> expires = {};
  std::string origin = {};  // for messages: "the environment"
};

struct SigningScope {
  std::string region;
  std::string service = "s3";
};

// The parts of a request that are signed, besides its headers.
struct RequestToSign {
  std::string_view method;
  const Url& url;
  std::string_view body = {};
};

// 32 bytes. Azure signs with it too.
[[nodiscard]] std::string hmac_sha256(std::string_view key, std::string_view data);

// "20130524T000000Z"
[[nodiscard]] std::string amz_date(WallTime time);

// Keeps the last key that it has derived, which takes longer than a signature.
class RequestSigner {
 public:
  // Adds Authorization, x-amz-date, x-amz-content-sha256 and, when there is one, the session token.
  // Signed are these, Host and all other headers that are there. The target of `url` must be
  // escaped as AWS does it: everything but unreserved characters and, in the path, "/".
  void sign(http::Headers& headers, const RequestToSign& request, const AwsCredentials& credentials,
            const SigningScope& scope, WallTime now);

 private:
  const std::string& key_of(const std::string& secret_key, const std::string& day,
                            const SigningScope& scope);

  std::array<std::string, 4> derived_from_;  // has a secret
  std::string key_;                          // a secret
};

}  // namespace dynamod::adapter
