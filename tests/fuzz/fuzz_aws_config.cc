// Any bytes as AWS's config and credentials files: every decision ends, and no setting moves a
// request to AWS outside of AWS's domains.
#include <cstddef>
#include <cstdint>
#include <string>

#include "adapter/sources/aws/aws_endpoints.h"
#include "adapter/sources/aws/credential_plan.h"
#include "adapter/sources/expand_path.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::adapter;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto zero = text.find('\0');
  const std::string second = zero == std::string::npos ? "" : text.substr(zero + 1);
  const Env env({{"HOME", "/h"}, {"A", "$A"}});
  const AwsConfig config(env, {.config = text.substr(0, zero),
                               .credentials = second,
                               .ec2_credentials = second,
                               .boto = {second}});
  (void)config.warnings();
  (void)plan_credentials(config);
  (void)sts_endpoint(config);
  if (const auto bucket = bucket_endpoint(config, "bucket")) {
    DYN_ASSERT(bucket->url.target.ends_with('/'));
    const bool is_custom = !config.endpoint("s3")->value.empty();
    DYN_ASSERT(is_custom ||
               (bucket->url.scheme == "https" && is_region_name(bucket->signing_region)));
  }
  (void)split_shell_words(text);
  (void)expand_path(text, env);
  return 0;
}
