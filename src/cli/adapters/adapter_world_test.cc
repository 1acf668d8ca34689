// What the sources of adapters are given.
#include "cli/adapters/adapter_world.h"

#include <gtest/gtest.h>

namespace dynamod::cli {
namespace {

TEST(AdapterWorld, AnAuthorityForAwsIsForAwsAlone) {
  const auto files = make_real_files();
  const Env both({{"AWS_CA_BUNDLE", "/aws.pem"}, {"SSL_CERT_FILE", "/all.pem"}});
  EXPECT_EQ(aws_options(both, *files).tls.authorities_file, "/aws.pem");
  EXPECT_EQ(web_options(both).tls.authorities_file, "/all.pem");
  const Env only_aws({{"AWS_CA_BUNDLE", "/aws.pem"}});
  EXPECT_EQ(web_options(only_aws).tls.authorities_file, "");  // the system's
  const Env only_all({{"SSL_CERT_FILE", "/all.pem"}});
  EXPECT_EQ(aws_options(only_all, *files).tls.authorities_file, "/all.pem");
}

TEST(AdapterWorld, AwsTrustsTheBundleThatBotocoreWould) {
  const auto files = make_real_files();
  const Env env({{"SSL_CERT_FILE", "/none.pem"}, {"REQUESTS_CA_BUNDLE", "/requests.pem"}});
  EXPECT_EQ(aws_options(env, *files).tls.authorities_file, "/requests.pem");
}

}  // namespace
}  // namespace dynamod::cli
