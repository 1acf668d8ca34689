// The environment, a profile's role, web identity, a profile's keys or process, the files of older
// tools, the container, the instance.
#include "adapter/sources/aws/credential_plan.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/host_names.h"

namespace dynamod::adapter {

namespace {

constexpr std::string_view kContainerOrigin = "http://169.254.170.2";
constexpr const char* kInstanceIpv4 = "http://169.254.169.254";
constexpr const char* kInstanceIpv6 = "http://[fd00:ec2::254]";
constexpr const char* kSessionName = "dynamod";
constexpr std::size_t kRolesMax = 16;  // each is a request; real chains have two or three
constexpr int kMetadataSecondsMax = 30;
constexpr int kMetadataAttemptsMax = 10;

// Nothing: the next provider decides.
using Provided = Result<std::optional<CredentialSource>>;

std::unexpected<Error> deny(std::string message) {
  return fail(Error::Kind::kUnauthorized, std::move(message));
}

std::unexpected<Error> deny_unsupported(const AwsProfile& profile, std::string_view key) {
  return deny(
      fmt::format("profile {0} of ~/.aws has {1}, which is not supported: set AWS_ACCESS_KEY_ID "
                  "and its companions, as `aws configure export-credentials --profile {0} "
                  "--format env` prints them",
                  profile.name, key));
}

// The first of `keys` that the profile has, or "".
std::string_view first_key(const AwsProfile& profile,
                           std::initializer_list<std::string_view> keys) {
  const auto* found =
      std::ranges::find_if(keys, [&](std::string_view key) { return !profile.get(key).empty(); });
  return found == keys.end() ? "" : *found;
}

Provided complete_keys(AwsCredentials keys, std::string_view secret_name) {
  if (keys.access_key.empty()) return std::nullopt;
  if (!keys.secret_key.empty()) return keys;
  return deny(fmt::format("{} has an access key without {}: add it", keys.origin, secret_name));
}

Provided from_section(const ConfigSection& section, std::string origin) {
  std::string token = value_of(section, "aws_security_token");
  if (token.empty()) token = value_of(section, "aws_session_token");
  return complete_keys({.access_key = value_of(section, "aws_access_key_id"),
                        .secret_key = value_of(section, "aws_secret_access_key"),
                        .session_token = std::move(token),
                        .origin = std::move(origin)},
                       "aws_secret_access_key");
}

Provided from_environment(const Env& env) {
  return complete_keys(
      {.access_key = env.get("AWS_ACCESS_KEY_ID"),
       .secret_key = env.get("AWS_SECRET_ACCESS_KEY"),
       .session_token = env.get("AWS_SECURITY_TOKEN", env.get("AWS_SESSION_TOKEN")),
       .origin = "the environment"},
      "AWS_SECRET_ACCESS_KEY");
}

// The environment overrides the selected profile, and not a source_profile: that gets an empty one.
Provided from_web_identity(const AwsProfile& profile, const Env& env) {
  WebIdentity identity{
      env.get("AWS_WEB_IDENTITY_TOKEN_FILE", profile.get("web_identity_token_file")),
      {.arn = env.get("AWS_ROLE_ARN", profile.get("role_arn")),
       .session_name = env.get("AWS_ROLE_SESSION_NAME", profile.get("role_session_name"))}};
  if (identity.token_file.empty()) return std::nullopt;
  if (identity.role.arn.empty()) {
    return deny(fmt::format(
        "a web identity token needs a role: set AWS_ROLE_ARN, or role_arn in profile {}",
        profile.name));
  }
  if (identity.role.session_name.empty()) identity.role.session_name = kSessionName;
  return identity;
}

Provided from_process(const AwsProfile& profile) {
  auto words = split_shell_words(profile.get("credential_process"));
  if (!words) return deny("credential_process of profile " + profile.name + " has an open quote");
  if (words->empty()) return std::nullopt;
  return CredentialProcess{*std::move(words), profile.name};
}

Provided from_older_files(const AwsFiles& files) {
  // This file has keys without a section.
  const ConfigSection ec2 = *parse_config_file("[keys]\n" + files.ec2_credentials).find("keys");
  TRY(auto source, complete_keys({.access_key = value_of(ec2, "awsaccesskeyid"),
                                  .secret_key = value_of(ec2, "awssecretkey"),
                                  .origin = "AWS_CREDENTIAL_FILE"},
                                 "AWSSecretKey"));
  for (const std::string& text : files.boto) {
    const auto section = parse_config_file(text).find("Credentials");
    if (source || !section) continue;
    TRY(source, from_section(*section, "the boto config file"));
  }
  return source;
}

Result<Url> credentials_url(const AwsSetting& setting) {
  auto url = parse_url(setting.value);
  if (!url) return deny(setting.name + ": " + url.error().message);
  return url;
}

Result<int> read_count(const AwsSetting& setting, int most) {
  if (setting.value.empty()) return 1;
  const std::string_view digits = base::trimmed(setting.value);
  int count = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), count);
  if (error == std::errc{} && end == digits.data() + digits.size())
    return std::clamp(count, 1, most);
  return deny(fmt::format("{} is \"{}\": write a whole number", setting.name, setting.value));
}

Provided from_instance(const AwsConfig& config) {
  if (lower(config.env().get("AWS_EC2_METADATA_DISABLED")) == "true") return std::nullopt;
  const AwsSetting mode =
      config.get("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "ec2_metadata_service_endpoint_mode");
  if (!mode.value.empty() && lower(mode.value) != "ipv4" && lower(mode.value) != "ipv6") {
    return deny(fmt::format("{} is \"{}\": write IPv4 or IPv6", mode.name, mode.value));
  }
  const bool is_ipv6 = mode.value.empty()
                           ? config.get("AWS_IMDS_USE_IPV6", "imds_use_ipv6").is_true()
                           : lower(mode.value) == "ipv6";
  AwsSetting endpoint =
      config.get("AWS_EC2_METADATA_SERVICE_ENDPOINT", "ec2_metadata_service_endpoint");
  if (endpoint.value.empty()) endpoint.value = is_ipv6 ? kInstanceIpv6 : kInstanceIpv4;
  InstanceMetadata metadata;
  TRY(metadata.url, credentials_url(endpoint));
  if (!metadata.url.target.ends_with('/')) metadata.url.target += '/';
  TRY(const int seconds,
      read_count(config.get("AWS_METADATA_SERVICE_TIMEOUT", "metadata_service_timeout"),
                 kMetadataSecondsMax));
  metadata.timeout = std::chrono::seconds(seconds);
  TRY(metadata.attempts,
      read_count(config.get("AWS_METADATA_SERVICE_NUM_ATTEMPTS", "metadata_service_num_attempts"),
                 kMetadataAttemptsMax));
  metadata.allows_v1 =
      !config.get("AWS_EC2_METADATA_V1_DISABLED", "ec2_metadata_v1_disabled").is_true();
  return metadata;
}

// The hosts to which botocore sends a container's token without TLS.
bool is_container_host(const std::string& host) {
  return is_loopback_host(host) || host == "169.254.170.2" || host == "169.254.170.23" ||
         host == "fd00:ec2::23";
}

class CredentialPlanner {
 public:
  explicit CredentialPlanner(const AwsConfig& config) : config_(config) {}

  Result<CredentialPlan> plan() && {
    TRY(auto source, find_source());
    if (source) plan_.source = *std::move(source);
    CHECK_OK(check_profile_exists());
    return std::move(plan_);
  }

 private:
  Provided find_source() {
    const AwsProfile& profile = config_.profile();
    TRY(auto source, from_environment(config_.env()));
    if (source) return source;
    if (assumes_role(profile)) return from_role_chain(profile);
    TRY(source, from_profile(profile, config_.env()));
    if (source) return source;
    TRY(source, from_older_files(config_.files()));
    if (source) return source;
    TRY(source, from_container());
    return source ? source : from_instance(config_);
  }

  // A misspelt profile must not end in the instance's role or in unsigned requests.
  Result<> check_profile_exists() {
    const AwsSetting variable = config_.profile_variable();
    if (variable.value.empty() || config_.profile().exists) return {};
    std::string problem = fmt::format(
        "{} names the profile {}, which is in neither the AWS config file nor the credentials "
        "file: add it, or unset the variable",
        variable.name, variable.value);
    const bool is_from_environment = !config_.env().get("AWS_ACCESS_KEY_ID").empty() ||
                                     std::holds_alternative<WebIdentity>(plan_.source) ||
                                     std::holds_alternative<ContainerEndpoint>(plan_.source);
    if (!is_from_environment && variable.value != "default") return deny(std::move(problem));
    plan_.warnings.push_back(std::move(problem));
    return {};
  }

  static bool assumes_role(const AwsProfile& profile) {
    return !profile.get("role_arn").empty() && profile.get("web_identity_token_file").empty() &&
           !first_key(profile, {"source_profile", "credential_source"}).empty();
  }

  Provided from_role_chain(AwsProfile profile) {
    std::set<std::string> visited;
    do {
      if (!visited.insert(profile.name).second || visited.size() > kRolesMax) {
        return deny(
            fmt::format("the source_profile chain at profile {} loops, or has more than {} "
                        "roles: end it with a profile that has credentials",
                        profile.name, kRolesMax));
      }
      CHECK_OK(add_role(profile));
      if (!profile.get("credential_source").empty()) return from_credential_source(profile);
      AwsProfile source = config_.find_profile(profile.get("source_profile"));
      if (!source.exists) {
        return deny(fmt::format("source_profile of profile {} is {}, which does not exist",
                                profile.name, source.name));
      }
      profile = std::move(source);
      // The keys of a source profile win over its role, so a profile can be its own source.
    } while (assumes_role(profile) && profile.get("aws_access_key_id").empty());
    TRY(auto source, from_profile(profile, Env()));
    if (source) return source;
    return deny(fmt::format("the source_profile {} has no credentials", profile.name));
  }

  Result<> add_role(const AwsProfile& profile) {
    if (!profile.get("mfa_serial").empty()) return deny_unsupported(profile, "mfa_serial");
    if (!profile.get("source_profile").empty() && !profile.get("credential_source").empty()) {
      return deny(fmt::format(
          "profile {} has both source_profile and credential_source: remove one", profile.name));
    }
    AwsRole role{profile.get("role_arn"), profile.get("role_session_name"),
                 profile.get("external_id"), profile.get("duration_seconds")};
    if (role.session_name.empty()) role.session_name = kSessionName;
    if (!std::ranges::all_of(role.duration_seconds, is_digit)) role.duration_seconds.clear();
    plan_.roles.insert(plan_.roles.begin(), std::move(role));
    return {};
  }

  Provided from_credential_source(const AwsProfile& profile) {
    const AwsSetting setting{profile.get("credential_source"),
                             "credential_source of profile " + profile.name};
    Provided source =
        deny(fmt::format("{} is \"{}\": write Environment, EcsContainer or Ec2InstanceMetadata",
                         setting.name, setting.value));
    if (setting.value == "Environment") source = from_environment(config_.env());
    if (setting.value == "EcsContainer") source = from_container();
    if (setting.value == "Ec2InstanceMetadata") source = from_instance(config_);
    if (!source || *source) return source;
    return deny(fmt::format("{} is {}, which has no credentials", setting.name, setting.value));
  }

  Provided from_profile(const AwsProfile& profile, const Env& env) {
    TRY(auto source, from_web_identity(profile, env));
    if (source) return source;
    const std::string origin = "profile " + profile.name;
    // botocore prefers these to the profile's keys, or fails on a role without a source.
    std::string_view skipped = first_key(profile, {"sso_account_id", "sso_role_name"});
    const bool lacks_source = !profile.get("role_arn").empty() && !assumes_role(profile);
    const auto shared_keys = from_section(profile.credentials, origin);
    if (shared_keys && *shared_keys) {
      source = *shared_keys;
    } else {
      if (skipped.empty()) skipped = first_key(profile, {"login_session"});
      if (skipped.empty() && !lacks_source) {
        TRY(source, from_process(profile));
        if (source) return source;
      }
      TRY(source, from_section(profile.settings, origin));
    }
    if (!source) return without_keys(profile);
    if (!skipped.empty()) {
      plan_.warnings.push_back(fmt::format(
          "{} has {}, which is not supported: its access key is used instead", origin, skipped));
    }
    if (lacks_source && plan_.roles.empty()) {
      plan_.warnings.push_back(fmt::format(
          "{} has role_arn without source_profile: its access key is used, and no role", origin));
    }
    return source;
  }

  // The profile names an identity that we cannot take, and no other may sign in its place.
  static Provided without_keys(const AwsProfile& profile) {
    const std::string_view login = first_key(
        profile,
        {"sso_session", "sso_start_url", "sso_account_id", "sso_role_name", "login_session"});
    if (!login.empty()) return deny_unsupported(profile, login);
    const std::string_view part =
        first_key(profile, {"role_arn", "source_profile", "credential_source"});
    if (part.empty()) return std::nullopt;
    return deny(
        fmt::format("profile {} has {} alone: a role needs role_arn and one of source_profile, "
                    "credential_source and web_identity_token_file",
                    profile.name, part));
  }

  Provided from_container() {
    const Env& env = config_.env();
    constexpr const char* kFull = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    constexpr const char* kRelative = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
    AwsSetting address{env.get(kFull), kFull};
    if (const std::string path = env.get(kRelative); !path.empty()) {
      address = {std::string(kContainerOrigin) + path, kRelative};
    }
    if (address.value.empty()) return std::nullopt;
    TRY(Url url, credentials_url(address));
    if (url.scheme != "https" && !is_container_host(url.host)) {
      plan_.warnings.push_back(
          fmt::format("{} sends credentials to {} without TLS, which AWS's tools refuse",
                      address.name, url.host));
    }
    return ContainerEndpoint{std::move(url), env.get("AWS_CONTAINER_AUTHORIZATION_TOKEN"),
                             env.get("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")};
  }

  const AwsConfig& config_;
  CredentialPlan plan_;
};

}  // namespace

Result<CredentialPlan> plan_credentials(const AwsConfig& config) {
  return CredentialPlanner(config).plan();
}

}  // namespace dynamod::adapter
