// Where requests to S3 and STS go, and the region in their signatures, by botocore's endpoint
// rules. Pure. Errors are kBadRequest and name the setting.
#pragma once

#include <string>
#include <string_view>

#include "adapter/sources/aws/aws_config.h"
#include "base/text/url.h"

namespace dynamod::adapter {

struct AwsEndpoint {
  Url url;
  std::string signing_region;
};

// The URL of a bucket; its target ends with "/". `bucket_region` is the region that S3 has reported
// for the bucket, or "" for the configured one.
[[nodiscard]] Result<AwsEndpoint> bucket_endpoint(const AwsConfig& config,
                                                  const std::string& bucket,
                                                  const std::string& bucket_region = "");

[[nodiscard]] Result<AwsEndpoint> sts_endpoint(const AwsConfig& config);

// Whether AWS_REQUEST_PAYER accepts the charges of requester-pays buckets.
[[nodiscard]] Result<bool> is_requester_paying(const AwsConfig& config);

// Whether `text` can be one label of a host name.
[[nodiscard]] bool is_region_name(std::string_view text);

}  // namespace dynamod::adapter
