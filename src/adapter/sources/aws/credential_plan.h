// Decides where AWS credentials come from, in botocore's order of providers. Pure.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "adapter/sources/aws/aws_config.h"
#include "adapter/sources/aws/sigv4.h"

namespace dynamod::adapter {

struct AwsRole {
  std::string arn = {};
  std::string session_name = {};
  std::string external_id = {};       // "" for none
  std::string duration_seconds = {};  // "" for the default of STS
};

struct WebIdentity {
  std::string token_file;
  AwsRole role;
};

struct CredentialProcess {
  std::vector<std::string> arguments;  // not empty
  std::string profile;
};

struct ContainerEndpoint {
  Url url;
  std::string token = {};       // a secret
  std::string token_file = {};  // wins over `token`
};

struct InstanceMetadata {
  Url url = {};  // its target ends with "/"
  Duration timeout{};
  int attempts = 1;
  bool allows_v1 = true;
};

// Requests are not signed.
struct NoCredentials {};

using CredentialSource = std::variant<NoCredentials, AwsCredentials, WebIdentity, CredentialProcess,
                                      ContainerEndpoint, InstanceMetadata>;

struct CredentialPlan {
  CredentialSource source = {};
  // Assumed in this order, each with the credentials of the step before.
  std::vector<AwsRole> roles = {};
  // Where botocore would refuse the settings, and released versions used them.
  std::vector<std::string> warnings = {};
};

// Error kUnauthorized, naming the setting that is incomplete, contradictory or not supported.
[[nodiscard]] Result<CredentialPlan> plan_credentials(const AwsConfig& config);

}  // namespace dynamod::adapter
