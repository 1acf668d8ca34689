// Environment, web identity, profile, container, instance.
#include "adapter/sources/aws/aws_credentials.h"

#include <array>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/aws/s3_xml.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/text/timestamp.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kRenewBefore = std::chrono::minutes(5);
// Between two questions that gave nothing: each may take as long as kInstanceLimit.
constexpr Duration kAskPause = std::chrono::minutes(1);
constexpr Duration kInstanceLimit = std::chrono::seconds(2);  // there is none on most machines
constexpr std::size_t kTokenMax = std::size_t{64} << 10;
// Where a profile may say that its credentials come from, and we do not look.
constexpr std::array kOtherWays = {"source_profile", "credential_source", "sso_session",
                                   "sso_start_url", "credential_process"};
constexpr std::string_view kContainerHost = "http://169.254.170.2";
constexpr std::string_view kInstanceHost = "http://169.254.169.254";

std::string trimmed(std::string_view text) {
  constexpr std::string_view kBlank = " \t\r\n";
  const auto begin = text.find_first_not_of(kBlank);
  if (begin == std::string_view::npos) return "";
  return std::string(text.substr(begin, text.find_last_not_of(kBlank) - begin + 1));
}

Web::ErrorOf refusal_of(std::string what) {
  return [what = std::move(what)](int status, const http::Headers& headers, std::string body) {
    return status_error(status, headers,
                        fmt::format("{} answers {}: {}", what, status, body.substr(0, 200)));
  };
}

// A token's file that is missing is no adapter that is missing, and so on.
std::unexpected<Error> as_denial(Error error) {
  if (is_worth_a_try(error) || error.kind == Error::Kind::kUnauthorized) {
    return std::unexpected(std::move(error));
  }
  return fail(Error::Kind::kUnauthorized, "credentials for S3: " + error.message);
}

}  // namespace

std::string aws_endpoint(std::string_view service, std::string_view region) {
  const std::string_view end = region.starts_with("cn-") ? ".cn" : "";
  const std::string_view dot = region.empty() ? "" : ".";
  return fmt::format("https://{}{}{}.amazonaws.com{}", service, dot, region, end);
}

void read_aws_profiles(std::string_view text, AwsProfiles& profiles) {
  std::map<std::string, std::string>* section = nullptr;
  while (!text.empty()) {
    const auto end = std::min(text.find('\n'), text.size());
    const std::string_view raw = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const bool is_nested = raw.starts_with(' ') || raw.starts_with('\t');
    const std::string line = trimmed(raw);
    if (line.empty() || line[0] == '#' || line[0] == ';' || is_nested) continue;
    if (line[0] == '[') {
      std::string name = trimmed(line.substr(1, line.find(']') - 1));
      if (name.starts_with("profile ")) name = trimmed(name.substr(8));
      section = &profiles[name];
      continue;
    }
    const auto equals = line.find('=');
    if (section == nullptr || equals == std::string::npos) continue;
    (*section)[trimmed(line.substr(0, equals))] = trimmed(line.substr(equals + 1));
  }
}

Result<AwsCredentials> parse_credentials_json(std::string_view text, std::string origin) {
  TRY(const json::value value, decode_json(text));
  if (!value.is_object()) return fail(Error::Kind::kInvalid, origin + " answers with no object");
  const json::object& object = value.get_object();
  AwsCredentials credentials{.access_key = std::string(text_in(object, "AccessKeyId")),
                             .secret_key = std::string(text_in(object, "SecretAccessKey")),
                             .session_token = std::string(text_in(object, "Token")),
                             .origin = std::move(origin)};
  if (credentials.access_key.empty() || credentials.secret_key.empty()) {
    return fail(Error::Kind::kInvalid, credentials.origin + " answers without credentials");
  }
  const auto expires = parse_time(text_in(object, "Expiration"));
  if (expires) credentials.expires = *expires;
  return credentials;
}

AwsIdentity::AwsIdentity(Services services)
    : services_(services),
      web_(services.transport),
      direct_(services.direct),
      profile_(
          services.env.get("AWS_PROFILE", services.env.get("AWS_DEFAULT_PROFILE", "default"))) {
  read_profiles();
}

void AwsIdentity::read_profiles() {
  const std::string home = services_.env.get("HOME") + "/.aws/";
  profiles_.clear();
  // The second wins where both say something, as in AWS's own tools.
  for (const std::string& path :
       {services_.env.get("AWS_CONFIG_FILE", home + "config"),
        services_.env.get("AWS_SHARED_CREDENTIALS_FILE", home + "credentials")}) {
    if (const auto text = services_.files.read(path)) read_aws_profiles(*text, profiles_);
  }
}

std::string AwsIdentity::setting(const std::string& name) const {
  const auto profile = profiles_.find(profile_);
  if (profile == profiles_.end()) return "";
  const auto value = profile->second.find(name);
  return value == profile->second.end() ? "" : value->second;
}

std::string AwsIdentity::region() const {
  return services_.env.get("AWS_REGION",
                           services_.env.get("AWS_DEFAULT_REGION", setting("region")));
}

std::string AwsIdentity::endpoint() const {
  // AWS_ENDPOINT is the spelling of Dynamo's own workers.
  for (const char* name : {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT"}) {
    if (std::string value = services_.env.get(name); !value.empty()) return value;
  }
  return setting("endpoint_url");
}

std::string AwsIdentity::places() const {
  return fmt::format(
      "AWS_ACCESS_KEY_ID, AWS_WEB_IDENTITY_TOKEN_FILE, profile {} in ~/.aws, the "
      "container's and the instance's role",
      profile_);
}

// Whether what is known can be used for that much longer; that there is none can.
bool AwsIdentity::lasts(Duration time) const {
  return !known_ || !known_->expires || *known_->expires - services_.clock.wall() > time;
}

Async<std::optional<AwsCredentials>> AwsIdentity::credentials() {
  const bool is_fresh = known_ && lasts(kRenewBefore);
  const bool rests = services_.clock.now() < ask_again_ && lasts(Duration::zero());
  if (is_fresh || rests) co_return known_;
  auto found = co_await find();
  if (found && *found) {
    known_ = *std::move(found);
    co_return known_;
  }
  const bool still_good = known_ && lasts(Duration::zero());
  if (!found && !still_good) co_return as_denial(std::move(found).error());
  if (!still_good) known_.reset();
  ask_again_ = services_.clock.now() + kAskPause;
  co_return known_;
}

Async<std::optional<AwsCredentials>> AwsIdentity::find() {
  read_profiles();  // a mounted secret changes under a running agent
  const Env& env = services_.env;
  if (const std::string key = env.get("AWS_ACCESS_KEY_ID"); !key.empty()) {
    co_return AwsCredentials{.access_key = key,
                             .secret_key = env.get("AWS_SECRET_ACCESS_KEY"),
                             .session_token = env.get("AWS_SESSION_TOKEN"),
                             .origin = "the environment"};
  }
  const std::string token_file =
      env.get("AWS_WEB_IDENTITY_TOKEN_FILE", setting("web_identity_token_file"));
  if (!token_file.empty()) {
    co_return co_await by_web_identity(token_file, env.get("AWS_ROLE_ARN", setting("role_arn")));
  }
  const std::string key = setting("aws_access_key_id");
  if (!key.empty() && setting("source_profile").empty()) {
    co_return AwsCredentials{.access_key = key,
                             .secret_key = setting("aws_secret_access_key"),
                             .session_token = setting("aws_session_token"),
                             .origin = "profile " + profile_};
  }
  for (const char* way : kOtherWays) {
    if (setting(way).empty()) continue;
    co_return fail(Error::Kind::kUnauthorized,
                   fmt::format("profile {0} of ~/.aws has {1}, which is not supported: set "
                               "AWS_ACCESS_KEY_ID and its companions, as `aws configure "
                               "export-credentials --profile {0} --format env` prints them",
                               profile_, way));
  }
  std::string container = env.get("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (const std::string path = env.get("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); !path.empty()) {
    container = std::string(kContainerHost) + path;
  }
  if (!container.empty()) co_return co_await by_container(std::move(container));
  if (env.get("AWS_EC2_METADATA_DISABLED") == "true") co_return std::nullopt;
  co_return co_await by_instance();
}

Async<AwsCredentials> AwsIdentity::by_web_identity(std::string token_file, std::string role) {
  CO_TRY(const std::string token, services_.files.read(token_file, kTokenMax));
  const std::string query =
      encode_query({{"Action", "AssumeRoleWithWebIdentity"},
                    {"Version", "2011-06-15"},
                    {"RoleArn", role},
                    {"RoleSessionName", services_.env.get("AWS_ROLE_SESSION_NAME", "dynamod")},
                    {"WebIdentityToken", trimmed(token)}});
  WebRequest request{.method = "POST"};
  CO_TRY(request.url,
         parse_url(services_.env.get("AWS_ENDPOINT_URL_STS", aws_endpoint("sts", region()))));
  request.headers.set("Content-Type", "application/x-www-form-urlencoded");
  request.body = query;
  Web::ErrorOf error_of = refusal_of("AWS refuses the role " + role + " (AWS_ROLE_ARN)");
  CO_TRY(const std::string text, co_await web_.text(std::move(request), std::move(error_of)));
  co_return parse_assumed_role(text, "role " + role);
}

Async<AwsCredentials> AwsIdentity::by_container(std::string url) {
  WebRequest request;
  CO_TRY(request.url, parse_url(url));
  std::string token = services_.env.get("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  const std::string file = services_.env.get("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  if (!file.empty()) {
    CO_TRY(token, services_.files.read(file, kTokenMax));
  }
  if (!token.empty()) request.secret.set("Authorization", trimmed(token));
  Web::ErrorOf error_of = refusal_of("the container's credentials endpoint");
  CO_TRY(const std::string text, co_await direct_.text(std::move(request), std::move(error_of)));
  co_return parse_credentials_json(text, "the container's role");
}

// IMDSv2: a session first. No answer means that this is no instance.
Async<std::optional<AwsCredentials>> AwsIdentity::by_instance() {
  const std::string host =
      services_.env.get("AWS_EC2_METADATA_SERVICE_ENDPOINT", std::string(kInstanceHost));
  const std::string roles = "/latest/meta-data/iam/security-credentials/";
  const Web::ErrorOf error_of = refusal_of("the instance's metadata service");
  WebRequest session{.method = "PUT"};
  CO_TRY(session.url, parse_url(host + "/latest/api/token"));
  session.headers.set("X-aws-ec2-metadata-token-ttl-seconds", "21600");
  auto asking = direct_.text(std::move(session), error_of);
  const auto token =
      co_await with_timeout(services_.clock, kInstanceLimit, "metadata", std::move(asking));
  if (!token) co_return std::nullopt;
  WebRequest list;
  CO_TRY(list.url, parse_url(host + roles));
  list.headers.set("X-aws-ec2-metadata-token", *token);
  const auto role = co_await direct_.text(list, error_of);
  if (!role) co_return std::nullopt;  // an instance without a role
  WebRequest ask = list;
  ask.url.target = roles + trimmed(role->substr(0, role->find('\n')));
  CO_TRY(const std::string text, co_await direct_.text(std::move(ask), error_of));
  co_return parse_credentials_json(text, "the instance's role");
}

}  // namespace dynamod::adapter
