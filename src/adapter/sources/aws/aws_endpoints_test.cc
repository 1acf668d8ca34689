// Where requests go. tests/e2e/sources compares many more combinations with botocore itself.
#include "adapter/sources/aws/aws_endpoints.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/sources/aws/aws_fixture.h"

namespace dynamod::adapter {
namespace {

// "<URL> <signing region>", or the error.
std::string endpoint_text(const Result<AwsEndpoint>& endpoint) {
  return endpoint ? endpoint->url.text() + " " + endpoint->signing_region
                  : endpoint.error().message;
}

void expect_buckets(const std::string& bucket, const std::vector<AwsRow>& rows) {
  for (const AwsRow& row : rows) {
    const Env env(row.variables);
    const AwsConfig config(env, {.config = "[default]\n" + row.config});
    EXPECT_THAT(endpoint_text(bucket_endpoint(config, bucket)),
                ::testing::StartsWith(row.expected));
  }
}

TEST(BucketEndpoint, FollowsThePartitionAndItsVariants) {
  expect_buckets(
      "bkt",
      {
          {{}, "", "https://bkt.s3.us-east-1.amazonaws.com/ us-east-1"},
          {{},
           "s3_us_east_1_regional_endpoint = legacy",
           "https://bkt.s3.amazonaws.com/ us-east-1"},
          {{}, "region = aws-global", "https://bkt.s3.amazonaws.com/ us-east-1"},
          {{}, "region = cn-north-1", "https://bkt.s3.cn-north-1.amazonaws.com.cn/ cn-north-1"},
          {{}, "region = eusc-de-east-1", "https://bkt.s3.eusc-de-east-1.amazonaws.eu/"},
          {{}, "region = us-isob-east-1", "https://bkt.s3.us-isob-east-1.sc2s.sgov.gov/"},
          {{}, "region = fips-us-west-2", "https://bkt.s3-fips.us-west-2.amazonaws.com/ us-west-2"},
          {{{"AWS_USE_FIPS_ENDPOINT", "TRUE"}},
           "use_dualstack_endpoint = true",
           "https://bkt.s3-fips.dualstack.us-east-1.amazonaws.com/"},
          {{{"AWS_USE_FIPS_ENDPOINT", "false"}}, "use_fips_endpoint = true", "https://bkt.s3.us-"},
          {{}, "s3 =\n use_accelerate_endpoint = true", "https://bkt.s3-accelerate.amazonaws.com/"},
          {{}, "s3 =\n addressing_style = path", "https://s3.us-east-1.amazonaws.com/bkt/"},
          {{{"AWS_REGION", "eu-west-1"}, {"AWS_DEFAULT_REGION", "eu-west-2"}},
           "region = eu-west-3",
           "https://bkt.s3.eu-west-1."},
      });
}

TEST(BucketEndpoint, PutsNamesThatAreNoDnsLabelsIntoThePath) {
  for (const std::string bucket : {"b.c", "Upper", "under_score", "ab", "dash-"}) {
    expect_buckets(bucket, {{{}, "", "https://s3.us-east-1.amazonaws.com/" + bucket + "/"}});
  }
}

TEST(BucketEndpoint, TakesTheMostSpecificCustomEndpoint) {
  const std::string both =
      "endpoint_url = http://all\nservices = x\n[services x]\ns3 =\n endpoint_url = http://s3";
  const std::string by_host = "s3 =\n addressing_style = virtual";
  expect_buckets(
      "bkt",
      {
          {{}, "endpoint_url = http://all/p", "http://all/p/bkt/ us-east-1"},
          {{}, both, "http://s3/bkt/"},
          {{{"AWS_ENDPOINT", "http://dynamo"}}, both, "http://dynamo/bkt/"},
          {{{"AWS_ENDPOINT_URL", "http://a"}, {"AWS_ENDPOINT_URL_S3", "http://b"}},
           both,
           "http://b/"},
          {{{"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true"}}, both, "https://bkt.s3."},
          {{{"AWS_ENDPOINT_URL", "https://h:9"}}, by_host, "https://bkt.h:9/"},
          {{{"AWS_ENDPOINT_URL", "http://10.0.0.1"}}, by_host, "http://10.0.0.1/bkt/"},
          {{{"AWS_VIRTUAL_HOSTED_STYLE_REQUEST", "1"}}, "endpoint_url = http://h", "http://bkt.h/"},
          {{{"AWS_REGION", "any_text"}},
           "endpoint_url = http://h\nuse_fips_endpoint = true",
           "http://h/bkt/ any_text"},
      });
}

TEST(BucketEndpoint, NamesTheSettingThatItRefuses) {
  expect_buckets(
      "bkt",
      {
          {{}, "services = x", "profile default has `services = x`, but"},
          {{}, "endpoint_url = minio:9000", "endpoint_url of profile default: "},
          {{},
           "s3 =\n addressing_style = host",
           "s3.addressing_style of profile default is \"host\""},
          {{{"AWS_VIRTUAL_HOSTED_STYLE_REQUEST", "2"}}, "", "AWS_VIRTUAL_HOSTED_STYLE_REQUEST is"},
          {{{"AWS_REGION", "other.test/"}}, "", "AWS_REGION is \"other.test/\": write a region"},
          {{{"AWS_S3_US_EAST_1_REGIONAL_ENDPOINT", "x"}},
           "",
           "AWS_S3_US_EAST_1_REGIONAL_ENDPOINT is"},
          {{}, "region = cn-north-1\nuse_fips_endpoint = true", "cn-north-1 has no FIPS endpoints"},
          {{},
           "use_fips_endpoint = true\ns3 =\n use_accelerate_endpoint = true",
           "s3.use_accelerate_endpoint of profile default cannot be combined"},
      });
  expect_buckets("b.c",
                 {{{}, "s3 =\n use_accelerate_endpoint = true", "s3.use_accelerate_endpoint"}});
  expect_buckets("b--usw2-az1--x-s3",
                 {{{}, "", "b--usw2-az1--x-s3 is an S3 Express directory bucket"}});
}

TEST(StsEndpoint, IsTheServerThatTheUserNamed) {
  const AwsRow rows[] = {
      {{}, "", "https://sts.amazonaws.com/ us-east-1"},
      {{}, "region = eu-west-1", "https://sts.eu-west-1.amazonaws.com/ eu-west-1"},
      {{},
       "region = eu-west-1\nsts_regional_endpoints = legacy",
       "https://sts.amazonaws.com/ us-east-1"},
      {{}, "region = eu-south-1\nsts_regional_endpoints = legacy", "https://sts.eu-south-1."},
      {{},
       "region = us-gov-west-1\nuse_fips_endpoint = true",
       "https://sts.us-gov-west-1.amazonaws.com/"},
      {{}, "region = us-west-2\nuse_dualstack_endpoint = true", "https://sts.us-west-2.api.aws/"},
      {{{"AWS_ENDPOINT_URL", "http://all"}}, "", "http://all/ us-east-1"},
      {{{"AWS_ENDPOINT_URL", "http://all"}, {"AWS_ENDPOINT_URL_STS", "http://sts"}},
       "",
       "http://sts/"},
      {{{"AWS_ENDPOINT_URL_S3", "http://s3"}}, "", "https://sts.amazonaws.com/"},
      {{}, "endpoint_url = http://all", "http://all/"},
      {{}, "services = x\n[services x]\nsts =\n endpoint_url = http://sts", "http://sts/"},
      {{}, "sts_regional_endpoints = global", "sts_regional_endpoints of profile default is"},
  };
  for (const AwsRow& row : rows) {
    const Env env(row.variables);
    const AwsConfig config(env, {.config = "[default]\n" + row.config});
    EXPECT_THAT(endpoint_text(sts_endpoint(config)), ::testing::StartsWith(row.expected));
  }
}

}  // namespace
}  // namespace dynamod::adapter
