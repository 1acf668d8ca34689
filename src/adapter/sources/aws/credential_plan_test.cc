// Who signs, for each combination of variables and profiles.
#include "adapter/sources/aws/credential_plan.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapter/sources/aws/aws_fixture.h"

namespace dynamod::adapter {
namespace {

std::string keys_named(std::string_view name) {
  return fmt::format("aws_access_key_id = {}\naws_secret_access_key = s\n", name);
}

struct SourceText {
  std::string operator()(const NoCredentials& /*none*/) const { return "none"; }

  std::string operator()(const AwsCredentials& keys) const {
    return "key " + keys.access_key + keys.session_token;
  }

  std::string operator()(const WebIdentity& identity) const { return "web " + identity.role.arn; }

  std::string operator()(const CredentialProcess& process) const {
    return "run " + process.arguments[0];
  }

  std::string operator()(const ContainerEndpoint& container) const { return container.url.text(); }

  std::string operator()(const InstanceMetadata& instance) const {
    return instance.url.text() + (instance.allows_v1 ? "" : " v2");
  }
};

// "<source> > <role>; <warning>", or the error. A row's "*" matches any end.
void expect_plans(const std::vector<AwsRow>& rows) {
  for (const AwsRow& row : rows) {
    const Env env(row.variables);
    const AwsConfig config(env, {.config = row.config, .credentials = row.credentials});
    const auto plan = plan_credentials(config);
    std::string text = plan ? std::visit(SourceText(), plan->source) : plan.error().message;
    if (plan) {
      for (const AwsRole& role : plan->roles) text += " > " + role.arn;
      for (const std::string& warning : plan->warnings) text += "; " + warning;
      for (const std::string& warning : config.warnings()) text += "; " + warning;
    }
    if (row.expected.ends_with('*')) text = text.substr(0, row.expected.size() - 1) + "*";
    EXPECT_EQ(text, row.expected) << row.config;
  }
}

const std::map<std::string, std::string> kKeyVariables = {{"AWS_ACCESS_KEY_ID", "env"},
                                                          {"AWS_SECRET_ACCESS_KEY", "s"}};
const std::map<std::string, std::string> kWebVariables = {{"AWS_WEB_IDENTITY_TOKEN_FILE", "/t"},
                                                          {"AWS_ROLE_ARN", "w"}};

TEST(PlanCredentials, AsksProvidersInBotocoresOrder) {
  const std::string in_file = "[default]\n" + keys_named("file");
  const std::string process = "[default]\ncredential_process = '/my tool' x\n";
  const std::string role = "[default]\nrole_arn = r\nsource_profile = default\n";
  expect_plans({
      {kKeyVariables, role, "key env", in_file},
      {kWebVariables, role, "key file > r", in_file},
      {kWebVariables, process, "web w", in_file},
      {{}, process, "key file", in_file},
      {{}, process + keys_named("config"), "run /my tool"},
      {{}, "[default]\naws_session_token = stale\n" + keys_named("config"), "key file", in_file},
      {{{"AWS_PROFILE", "a"}, {"AWS_DEFAULT_PROFILE", "b"}},
       "",
       "key b",
       "[a]\n" + keys_named("a") + "[b]\n" + keys_named("b")},
      {{{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/c"}}, "", "http://169.254.170.2/c"},
      {{}, "", "http://169.254.169.254/"},
      {{{"AWS_EC2_METADATA_DISABLED", "True"}}, "", "none"},
      {{},
       "[default]\nec2_metadata_service_endpoint_mode = IPv6\nec2_metadata_v1_disabled = true",
       "http://[fd00:ec2::254]/ v2"},
      {{}, "[default]\nec2_metadata_service_endpoint = http://m/p", "http://m/p/"},
  });
}

TEST(PlanCredentials, ReadsTheFilesOfOlderTools) {
  const Env env;
  const std::string boto = "[Credentials]\n" + keys_named("boto");
  const auto source = [&env](AwsFiles files) {
    return std::visit(SourceText(),
                      plan_credentials(AwsConfig(env, std::move(files))).value().source);
  };
  EXPECT_EQ(source({.boto = {"[Credentials]\ngs_access_key_id = g", boto}}), "key boto");
  EXPECT_EQ(source({.ec2_credentials = "AWSAccessKeyId=ec2\nAWSSecretKey=s", .boto = {boto}}),
            "key ec2");
}

TEST(PlanCredentials, FollowsChainsOfRoles) {
  const std::string outer = "[default]\nrole_arn = outer\nsource_profile = b\n[profile b]\n";
  expect_plans({
      {{}, outer + keys_named("b"), "key b > outer"},
      {{},
       outer + "role_arn = inner\nsource_profile = c",
       "key c > inner > outer",
       "[c]\n" + keys_named("c")},
      {{}, outer + "role_arn = inner\nsource_profile = c\n" + keys_named("b"), "key b > outer"},
      {kWebVariables, outer + "role_arn = inner\nweb_identity_token_file = /u",
       "web inner > outer"},
      {{},
       outer + "role_arn = inner\ncredential_source = Ec2InstanceMetadata",
       "http://169.254.169.254/ > inner > outer"},
      {{},
       outer + "role_arn = inner\nsource_profile = default",
       "the source_profile chain at profile default loops*"},
      {{}, outer, "the source_profile b has no credentials"},
  });
}

TEST(PlanCredentials, NeverSignsAsSomeoneElse) {
  const std::string role = "[default]\nrole_arn = r\n";
  expect_plans({
      {{{"AWS_PROFILE", "typo"}}, "", "AWS_PROFILE names the profile typo, which is in neither*"},
      {{{"AWS_ACCESS_KEY_ID", "k"}},
       "",
       "the environment has an access key without AWS_SECRET_ACCESS_KEY*"},
      {{},
       "[default]\naws_access_key_id = k",
       "profile default has an access key without aws_secret*"},
      {{{"AWS_WEB_IDENTITY_TOKEN_FILE", "/t"}}, "", "a web identity token needs a role*"},
      {{}, role, "profile default has role_arn alone*"},
      {{},
       role + "source_profile = b",
       "source_profile of profile default is b, which does not exist"},
      {{},
       role + "source_profile = b\ncredential_source = Environment",
       "profile default has both*"},
      {{},
       role + "credential_source = EcsContainer",
       "credential_source of profile default is EcsContainer, which*"},
      {{}, role + "credential_source = Ec2", "credential_source of profile default is \"Ec2\"*"},
      {{},
       role + "source_profile = b\nmfa_serial = m",
       "profile default of ~/.aws has mfa_serial, which is not*"},
      {{}, "[default]\nsso_session = s", "profile default of ~/.aws has sso_session*"},
      {{}, "[default]\nlogin_session = s", "profile default of ~/.aws has login_session*"},
      {{},
       "[default]\ncredential_process = 'x",
       "credential_process of profile default has an open quote"},
      {{{"AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "6"}},
       "",
       "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE is*"},
      {{{"AWS_METADATA_SERVICE_TIMEOUT", "1s"}}, "", "AWS_METADATA_SERVICE_TIMEOUT is \"1s\"*"},
  });
}

TEST(PlanCredentials, WarnsWhereReleasedVersionsAcceptedMore) {
  auto stray_profile = kKeyVariables;
  stray_profile["AWS_PROFILE"] = "typo";
  const std::string keys = "[default]\n" + keys_named("k");
  expect_plans({
      {{{"AWS_PROFILE", "default"}}, "", "http://169.254.169.254/; AWS_PROFILE names the profile*"},
      {stray_profile, "", "key env; AWS_PROFILE names the profile typo*"},
      {{{"AWS_PROFILE", "a"}},
       "[a]\n" + keys_named("a"),
       "key a; AWS's tools skip a section of profile a*"},
      {{}, keys + "word", "key k; line 4 of the AWS config file*"},
      {{},
       keys + "sso_account_id = 1",
       "key k; profile default has sso_account_id, which is not supported*"},
      {{}, keys + "role_arn = r", "key k; profile default has role_arn without source_profile*"},
      {{},
       keys + "s3 =\n signature_version = s3",
       "key k; s3.signature_version of profile default is s3,*"},
      {{}, keys + "proxy_client_cert = /c", "key k; proxy_client_cert of profile default is not*"},
      {{{"AWS_DATA_PATH", "/d"}}, keys, "key k; AWS_DATA_PATH is not supported*"},
      {{{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://h/c"}},
       "",
       "http://h/c; AWS_CONTAINER_CREDENTIALS_FULL_URI sends*"},
  });
}

}  // namespace
}  // namespace dynamod::adapter
