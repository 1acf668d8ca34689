// Signatures of AWS's own examples, and where credentials come from.
#include "adapter/sources/aws/sigv4.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/adapter_fixture.h"
#include "adapter/sources/aws/aws_credentials.h"
#include "adapter/sources/aws/aws_fixture.h"
#include "adapter/sources/aws/s3_xml.h"
#include "adapter/sources/web_fixture.h"
#include "base/text/timestamp.h"
#include "testing/sim_loop.h"

namespace dynamod::adapter {
namespace {

using namespace std::chrono_literals;
using ::testing::EndsWith;
using ::testing::HasSubstr;

const AwsCredentials kExample{.access_key = "AKIAIOSFODNN7EXAMPLE",
                              .secret_key = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};

std::string sign(const std::string& target, http::Headers headers) {
  const Url url = *parse_url("https://examplebucket.s3.amazonaws.com" + target);
  const WallTime time = *parse_time("2013-05-24T00:00:00Z");
  RequestSigner().sign(headers, {"GET", url}, kExample, {"us-east-1"}, time);
  return headers.get("Authorization");
}

// "Signature Calculations for the Authorization Header" of the S3 API reference.
TEST(SignRequest, GivesTheSignaturesOfTheReference) {
  EXPECT_THAT(sign("/test.txt", {{"Range", "bytes=0-9"}}),
              EndsWith("f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"));
  EXPECT_THAT(sign("/?max-keys=2&prefix=J", {}),
              EndsWith("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
  EXPECT_THAT(sign("/?lifecycle", {}),
              EndsWith("fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"));
}

TEST(SignRequest, DerivesItsKeyAgainWhenAnyPartOfItChanges) {
  AwsCredentials credentials = kExample;
  SigningScope scope{"us-east-1"};
  WallTime time = *parse_time("2013-05-24T23:59:58Z");
  const auto signature = [&](RequestSigner& signer) {
    http::Headers headers;
    signer.sign(headers, {"GET", *parse_url("https://s3.test/a")}, credentials, scope, time);
    return headers.get("Authorization");
  };
  const std::vector<std::function<void()>> changes = {
      [&] { time += 1s; }, [&] { time += 1s; }, [&] { credentials.secret_key = "renewed"; },
      [&] { scope.region = "eu-west-1"; }, [&] { scope.service = "sts"; }};
  RequestSigner used;
  signature(used);
  for (const auto& change : changes) {
    change();
    RequestSigner fresh;
    EXPECT_EQ(signature(used), signature(fresh));
  }
}

class IdentityTest : public ::testing::Test {
 protected:
  std::optional<AwsCredentials> find(std::map<std::string, std::string> variables) {
    variables.emplace("HOME", folder.path());
    env = Env(std::move(variables));
    identity = std::make_unique<AwsIdentity>(
        AwsServices{loop, env, *files, web, web, processes, [](const std::string&) {}});
    const auto found = loop.await(identity->credentials());
    EXPECT_TRUE(found) << found.error().message;
    return found.value_or(std::nullopt);
  }

  testing::SimLoop loop;
  TemporaryFolder folder;
  ScriptedWeb web{loop};
  Env env;
  std::unique_ptr<Files> files = make_real_files();
  ScriptedProcesses processes;
  std::unique_ptr<AwsIdentity> identity;
};

TEST_F(IdentityTest, LooksWhereAwsToolsLook) {
  write_text(folder.path() + "/.aws/credentials",
             "[default]\naws_access_key_id = one\naws_secret_access_key=s\n# "
             "x\n[ci]\naws_access_key_id=two\naws_secret_access_key=s\n");
  write_text(folder.path() + "/.aws/config",
             "[default]\nregion=eu-west-1\n[profile ci]\nregion = us-west-2\ns3 =\n  "
             "addressing_style = path\n");
  EXPECT_EQ(find({})->access_key, "one");
  EXPECT_EQ(identity->config().region().value, "eu-west-1");
  EXPECT_EQ(find({{"AWS_PROFILE", "ci"}})->access_key, "two");
  EXPECT_EQ(identity->config().region().value, "us-west-2");
  EXPECT_EQ(find({{"AWS_ACCESS_KEY_ID", "three"}, {"AWS_SECRET_ACCESS_KEY", "s"}})->access_key,
            "three");
}

TEST_F(IdentityTest, ReadsAChangedFileWhenItsKeyIsRefused) {
  const std::string path = folder.path() + "/.aws/credentials";
  write_text(path, "[default]\naws_access_key_id=old\naws_secret_access_key=s\n");
  EXPECT_EQ(find({})->access_key, "old");
  write_text(path, "[default]\naws_access_key_id=new\naws_secret_access_key=s\n");
  identity->forget();
  const auto found = loop.await(identity->credentials());
  EXPECT_EQ((*found)->access_key, "new");
}

TEST_F(IdentityTest, AsksTheContainerAndTheInstance) {
  const std::string answer =
      R"({"AccessKeyId":"role","SecretAccessKey":"s","Token":"t","Expiration":"2026-01-02T04:00:00Z"})";
  web.files["169.254.170.2/creds"] = answer;
  EXPECT_EQ(find({{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/creds"}})->session_token, "t");
  loop.run_for(50min);
  web.calls.clear();
  EXPECT_TRUE(loop.await(identity->credentials()));
  EXPECT_EQ(web.calls.size(), 0U);
  loop.run_for(6min);
  EXPECT_TRUE(loop.await(identity->credentials()));
  EXPECT_EQ(web.calls.size(), 1U);  // renewed before they end

  web.files["169.254.169.254/latest/api/token"] = "session";
  web.files["169.254.169.254/latest/meta-data/iam/security-credentials/"] = "my-role";
  web.files["169.254.169.254/latest/meta-data/iam/security-credentials/my-role"] = answer;
  EXPECT_EQ(find({})->access_key, "role");
  EXPECT_EQ(web.headers.back().get("X-aws-ec2-metadata-token"), "session");
  web.files.clear();
  EXPECT_FALSE(find({}));
}

// Where there is no instance, each question takes as long as its limit.
TEST_F(IdentityTest, RemembersForAMinuteThatThereAreNone) {
  EXPECT_FALSE(find({}));
  const std::size_t asked = web.calls.size();
  EXPECT_FALSE(*loop.await(identity->credentials()));
  EXPECT_EQ(web.calls.size(), asked);
  loop.run_for(1min);
  EXPECT_FALSE(*loop.await(identity->credentials()));
  EXPECT_GT(web.calls.size(), asked);
}

TEST_F(IdentityTest, KeepsGoodCredentialsWhileThereAreNoNewOnes) {
  const std::string roles = "169.254.169.254/latest/meta-data/iam/security-credentials/";
  web.files["169.254.169.254/latest/api/token"] = "session";
  web.files[roles] = "my-role";
  web.files[roles + "my-role"] =
      R"({"AccessKeyId":"role","SecretAccessKey":"s","Expiration":"2026-01-02T04:00:00Z"})";
  EXPECT_EQ(find({})->access_key, "role");
  loop.run_for(56min);
  web.files.clear();
  const auto kept = loop.await(identity->credentials());
  ASSERT_TRUE(kept && *kept);
  EXPECT_EQ((*kept)->access_key, "role");
  loop.run_for(5min);  // they have ended
  EXPECT_FALSE(*loop.await(identity->credentials()));
}

TEST_F(IdentityTest, ExchangesAWebIdentity) {
  write_text(folder.path() + "/token", "jwt\n");
  const std::pair<const char*, const char*> rows[] = {
      {"", "sts.amazonaws.com/"},
      {"eu-west-1", "sts.eu-west-1.amazonaws.com/"},
      {"cn-north-1", "sts.cn-north-1.amazonaws.com.cn/"},
  };
  for (const auto& [region, place] : rows) {
    web.files.clear();
    web.files[place] =
        "<AssumeRoleWithWebIdentityResponse "
        "xmlns=\"x\"><AssumeRoleWithWebIdentityResult><Credentials>"
        "<AccessKeyId>web</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</"
        "SessionToken>"
        "<Expiration>2026-01-02T04:00:00Z</Expiration></Credentials></"
        "AssumeRoleWithWebIdentityResult>"
        "</AssumeRoleWithWebIdentityResponse>";
    const auto found = find({{"AWS_WEB_IDENTITY_TOKEN_FILE", folder.path() + "/token"},
                             {"AWS_ROLE_ARN", "arn:aws:iam::1:role/r"},
                             {"AWS_REGION", region}});
    ASSERT_TRUE(found) << region;
    EXPECT_EQ(found->access_key, "web");
  }
}

TEST(S3Xml, ReadsKeysAsTheirServerEncodesThem) {
  const struct {
    std::string key;
    std::string encoding;
    std::string_view read;
  } rows[] = {
      {"my+adapter/x", "url", "my adapter/x"},          // AWS, MinIO
      {"my+adapter%2B1/x", "url", "my adapter+1/x"},    //
      {"my%20adapter%2B1/x", "url", "my adapter+1/x"},  // moto
      {"a b+c%41/x", "", "a b+c%41/x"},                 // versitygw
  };

  for (const auto& [key, encoding, read] : rows) {
    const auto page = parse_s3_page("<ListBucketResult><EncodingType>" + encoding +
                                    "</EncodingType><CommonPrefixes><Prefix>" + key +
                                    "</Prefix></CommonPrefixes><Contents><Key>" + key +
                                    "</Key><Size>1</Size></Contents></ListBucketResult>");
    ASSERT_TRUE(page) << key;
    EXPECT_EQ(page->objects[0].key, read);
    EXPECT_EQ(page->folders[0], read);
  }
}

TEST(S3Xml, RefusesWhatIsNoList) {
  EXPECT_FALSE(parse_s3_page("<html></html>"));
  EXPECT_FALSE(
      parse_s3_page("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
  EXPECT_FALSE(
      parse_s3_page("<ListBucketResult><Contents><Key>a</Key></Contents></ListBucketResult>"));
  EXPECT_EQ(parse_s3_refusal("not xml").code, "");
}

}  // namespace
}  // namespace dynamod::adapter
