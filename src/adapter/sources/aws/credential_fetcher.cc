// No request here follows a redirect: each carries a secret that is meant for one server.
#include "adapter/sources/aws/credential_fetcher.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "adapter/sources/aws/s3_xml.h"
#include "adapter/sources/server_text.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/timestamp.h"
#include "base/with_timeout.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kTokenBytesMax = std::size_t{64} << 10;
constexpr Duration kProcessLimit = std::chrono::minutes(1);  // it may ask a server of its own
// Twice botocore's default: a busy node that misses it would send unsigned requests for a minute.
constexpr Duration kMetadataTimeoutMin = std::chrono::seconds(2);

using Form = std::vector<std::pair<std::string, std::string>>;

WebRequest request_to(Url url) {
  return {.url = std::move(url), .redirects = WebRequest::Redirects::kAnswer};
}

WebRequest sts_request(Url url, const char* action, const AwsRole& role, Form form) {
  form.insert(form.begin(), {{"Action", action},
                             {"Version", "2011-06-15"},
                             {"RoleArn", role.arn},
                             {"RoleSessionName", role.session_name}});
  WebRequest request = request_to(std::move(url));
  request.method = "POST";
  request.body = encode_query(form);
  request.secret.set("Content-Type", "application/x-www-form-urlencoded");
  return request;
}

Web::ErrorOf credentials_refusal(std::string who) {
  return [who = std::move(who)](int status, const http::Headers& headers, std::string body) {
    const S3Refusal refused = parse_s3_refusal(body);
    const std::string why =
        refused.code.empty() ? std::move(body) : refused.code + ": " + refused.message;
    Error error = status_error(status, headers,
                               fmt::format("{} answers {}: {}", who, status, server_text(why)));
    if (refused.code == "Throttling") error.kind = Error::Kind::kRateLimited;
    if (refused.code == "IDPCommunicationError") error.kind = Error::Kind::kUnavailable;
    return error;
  };
}

std::string sts_name(const AwsEndpoint& sts, const AwsRole& role) {
  return fmt::format("STS at {}, asked for the role {},", sts.url.origin(), role.arn);
}

}  // namespace

Result<AwsCredentials> parse_credentials_json(std::string_view text, std::string origin) {
  const auto value = decode_json(text);
  if (!value || !value->is_object()) {
    return fail(Error::Kind::kInvalid, origin + " answers with no JSON object");
  }
  const json::object& object = value->get_object();
  const char* token_key = object.contains("Token") ? "Token" : "SessionToken";
  AwsCredentials credentials{.access_key = std::string(text_in(object, "AccessKeyId")),
                             .secret_key = std::string(text_in(object, "SecretAccessKey")),
                             .session_token = std::string(text_in(object, token_key)),
                             .origin = std::move(origin)};
  if (credentials.access_key.empty() || credentials.secret_key.empty()) {
    return fail(Error::Kind::kInvalid, credentials.origin + " answers without credentials");
  }
  const auto expires = parse_time(text_in(object, "Expiration"));
  if (expires) credentials.expires = *expires;
  return credentials;
}

Async<std::optional<AwsCredentials>> CredentialFetcher::fetch(CredentialPlan plan,
                                                              Result<AwsEndpoint> sts) {
  CO_TRY(auto credentials, co_await from_source(std::move(plan.source), sts));
  for (const AwsRole& role : plan.roles) {
    if (!credentials) {
      co_return fail(Error::Kind::kUnauthorized,
                     "credential_source is Ec2InstanceMetadata, but the instance has no role or "
                     "does not answer");
    }
    CO_CHECK(sts);
    CO_TRY(credentials, co_await assume_role(role, *std::move(credentials), *sts));
  }
  co_return credentials;
}

Async<std::optional<AwsCredentials>> CredentialFetcher::from_source(CredentialSource source,
                                                                    Result<AwsEndpoint> sts) {
  if (const auto* keys = std::get_if<AwsCredentials>(&source)) co_return *keys;
  if (const auto* identity = std::get_if<WebIdentity>(&source)) {
    CO_CHECK(sts);
    co_return co_await from_web_identity(*identity, *sts);
  }
  if (const auto* process = std::get_if<CredentialProcess>(&source)) {
    co_return co_await from_process(*process);
  }
  if (const auto* container = std::get_if<ContainerEndpoint>(&source)) {
    co_return co_await from_container(*container);
  }
  if (const auto* instance = std::get_if<InstanceMetadata>(&source)) {
    co_return co_await from_instance(*instance);
  }
  co_return std::nullopt;
}

Async<AwsCredentials> CredentialFetcher::from_web_identity(WebIdentity identity, AwsEndpoint sts) {
  CO_TRY(const std::string contents, services_.files.read(identity.token_file, kTokenBytesMax));
  const std::string token(base::trimmed(contents));
  WebRequest request = sts_request(sts.url, "AssumeRoleWithWebIdentity", identity.role,
                                   {{"WebIdentityToken", token}});
  Web::ErrorOf error_of = credentials_refusal(sts_name(sts, identity.role));
  CO_TRY(const std::string text, co_await web_.text(std::move(request), std::move(error_of)));
  co_return parse_assumed_role(text, "role " + identity.role.arn);
}

Async<AwsCredentials> CredentialFetcher::assume_role(AwsRole role, AwsCredentials caller,
                                                     AwsEndpoint sts) {
  Form form;
  if (!role.external_id.empty()) form.emplace_back("ExternalId", role.external_id);
  if (!role.duration_seconds.empty()) form.emplace_back("DurationSeconds", role.duration_seconds);
  WebRequest request = sts_request(sts.url, "AssumeRole", role, std::move(form));
  RequestSigner().sign(request.secret, {request.method, request.url, request.body}, caller,
                       {sts.signing_region, "sts"}, services_.clock.wall());
  Web::ErrorOf error_of = credentials_refusal(sts_name(sts, role));
  CO_TRY(const std::string text, co_await web_.text(std::move(request), std::move(error_of)));
  co_return parse_assumed_role(text, "role " + role.arn);
}

// The program's output may hold secrets, so no error repeats it.
Async<AwsCredentials> CredentialFetcher::from_process(CredentialProcess process) {
  const std::string origin = "credential_process of profile " + process.profile;
  Command command{std::move(process.arguments), services_.env.all(), kProcessLimit};
  const Result<Exited> ran = co_await services_.processes.run(std::move(command));
  if (!ran) co_return fail(Error::Kind::kUnauthorized, origin + ": " + ran.error().message);
  if (ran->code != 0) {
    co_return fail(
        Error::Kind::kUnauthorized,
        fmt::format("{} exited with {}: run it in a shell to see why", origin, ran->code));
  }
  CO_TRY(AwsCredentials credentials, parse_credentials_json(ran->output, origin));
  if (integer_in(decode_json(ran->output)->get_object(), "Version") != 1) {
    co_return fail(Error::Kind::kUnauthorized, origin + R"( must print "Version": 1)");
  }
  co_return credentials;
}

Async<AwsCredentials> CredentialFetcher::from_container(ContainerEndpoint endpoint) {
  if (!endpoint.token_file.empty()) {
    CO_TRY(endpoint.token, services_.files.read(endpoint.token_file, kTokenBytesMax));
  }
  const std::string token(base::trimmed(endpoint.token));
  WebRequest request = request_to(std::move(endpoint.url));
  if (!token.empty()) request.secret.set("Authorization", token);
  Web::ErrorOf error_of = credentials_refusal("the container's credentials endpoint");
  CO_TRY(const std::string text, co_await direct_.text(std::move(request), std::move(error_of)));
  co_return parse_credentials_json(text, "the container's role");
}

// IMDSv2 first. With a hop limit of 1 its token never reaches a pod, and only IMDSv1 answers.
Async<std::optional<AwsCredentials>> CredentialFetcher::from_instance(InstanceMetadata metadata) {
  const Duration timeout = std::max(metadata.timeout, kMetadataTimeoutMin);
  WebRequest session = request_to(metadata.url);
  session.method = "PUT";
  session.url.target += "latest/api/token";
  session.headers.set("X-aws-ec2-metadata-token-ttl-seconds", "21600");
  const auto token = co_await ask_instance(std::move(session), timeout, metadata.attempts);
  if (!token && !metadata.allows_v1) co_return std::nullopt;
  WebRequest request = request_to(metadata.url);
  request.url.target += "latest/meta-data/iam/security-credentials/";
  if (token) request.secret.set("X-aws-ec2-metadata-token", *token);
  // Without a token this is most likely no instance, and the wait is kept short.
  const Duration role_timeout = token ? timeout : metadata.timeout;
  const auto roles = co_await ask_instance(request, role_timeout, metadata.attempts);
  if (!roles || base::trimmed(*roles).empty()) co_return std::nullopt;
  request.url.target += percent_encode(base::trimmed(roles->substr(0, roles->find('\n'))), "+=,@");
  CO_TRY(const std::string text,
         co_await ask_instance(std::move(request), timeout, metadata.attempts));
  co_return parse_credentials_json(text, "the instance's role");
}

Async<std::string> CredentialFetcher::ask_instance(WebRequest request, Duration timeout,
                                                   int attempts) {
  const Web::ErrorOf error_of = credentials_refusal("the instance's metadata service");
  for (int attempt = 1;; ++attempt) {
    auto asking = direct_.text(request, error_of);
    Result<std::string> answer =
        co_await with_timeout(services_.clock, timeout, "metadata", std::move(asking));
    if (answer || attempt >= attempts || !is_worth_a_try(answer.error())) co_return answer;
  }
}

}  // namespace dynamod::adapter
