// No error repeats what a helper or a cloud's server answers: it may quote a secret.
#include "adapter/sources/oci/registry_logins.h"

#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"

namespace dynamod::adapter {

namespace {

constexpr Duration kHelperLimit = std::chrono::minutes(1);  // it may ask a server of its own
constexpr int kCommandNotFound = 127;

// Returns the paths in the order of podman, which reads docker's file last. ".dockerconfigjson" is
// the name that a mounted Secret gives it.
std::vector<std::string> docker_config_paths(const Env& env) {
  std::vector<std::string> paths;
  const auto add = [&](const char* variable, const char* rest) {
    if (!env.get(variable).empty()) paths.push_back(env.get(variable) + rest);
  };
  add("REGISTRY_AUTH_FILE", "");
  add("DOCKER_CONFIG", "/config.json");
  add("DOCKER_CONFIG", "/.dockerconfigjson");
  if (env.get("DOCKER_CONFIG").empty()) {
    add("XDG_RUNTIME_DIR", "/containers/auth.json");
    add("HOME", "/.docker/config.json");
  }
  return paths;
}

std::unexpected<Error> login_failure(std::string message) {
  return fail(Error::Kind::kUnauthorized, std::move(message));
}

Web::ErrorOf login_refusal(std::string who, std::string advice) {
  return [who = std::move(who), advice = std::move(advice)](
             int status, const http::Headers& headers, const std::string& body) {
    Error error = status_error(status, headers, fmt::format("{} answers {}", who, status));
    if (body.contains("ThrottlingException")) error.kind = Error::Kind::kRateLimited;
    if (is_worth_a_try(error)) return error;
    return Error{Error::Kind::kUnauthorized, error.message + ": " + advice};
  };
}

}  // namespace

Async<std::vector<RegistryLogin>> RegistryLogins::find(OciRepository repository) {
  const Credentials& credentials = services_.cloud.credentials;
  std::vector<RegistryLogin> logins;
  if (credentials.is_own()) {
    for (const std::string& path : docker_config_paths(credentials.env)) {
      // A home directory that cannot be entered counts as none.
      if (!logins.empty() || !services_.cloud.files.exists(path)) continue;
      auto text = services_.cloud.files.read(path);
      if (!text) co_return login_failure("the docker config: " + text.error().message);
      CO_TRY(logins, co_await from_config(*std::move(text), path, repository));
    }
  } else if (auto text = credentials.env.find(kDockerConfigKey)) {
    std::string place = "Secret " + credentials.secret;
    CO_TRY(logins, co_await from_config(*std::move(text), std::move(place), repository));
  }
  if (!logins.empty()) co_return logins;
  CO_TRY(std::optional<RegistryLogin> login, co_await from_cloud(repository.host));
  if (login) logins.push_back(*std::move(login));
  co_return logins;
}

bool RegistryLogins::forget_token(const std::string& host) {
  const RegistryCloud cloud = registry_cloud(host);
  if (cloud == RegistryCloud::kGoogle) return google_.forget();
  return cloud == RegistryCloud::kAzure && azure_.forget(kAzureRegistryScope);
}

std::string RegistryLogins::advice(const OciRepository& repository) const {
  const Credentials& credentials = services_.cloud.credentials;
  if (!credentials.is_own()) {
    return fmt::format("add an entry for {} to {} of Secret {}", repository.host, kDockerConfigKey,
                       credentials.secret);
  }
  return fmt::format(
      "run `docker login {}`, set DOCKER_CONFIG, or name a Secret with a docker config in "
      "spec.source.secretRef",
      repository.host);
}

Async<std::vector<RegistryLogin>> RegistryLogins::from_config(std::string text, std::string place,
                                                              OciRepository repository) {
  auto match = match_docker_config(text, repository);
  if (!match) {
    co_return std::unexpected(std::move(match).error().within("the docker config in " + place));
  }
  for (RegistryLogin& login : match->logins) login.origin = "the credentials in " + place;
  if (!match->helper.empty() && services_.cloud.credentials.is_own()) {
    CO_TRY(std::optional<RegistryLogin> login,
           co_await from_helper(match->helper, match->helper_server));
    if (login) match->logins.insert(match->logins.begin(), *std::move(login));
  }
  co_return std::move(match->logins);
}

Async<std::optional<RegistryLogin>> RegistryLogins::from_helper(std::string helper,
                                                                std::string server) {
  const std::string program = "docker-credential-" + helper;
  // Helpers read the server from standard input, which Processes cannot fill. Both values reach the
  // shell as arguments, never as code.
  Command command{{"/bin/sh", "-c", R"(printf %s "$1" | "$0" get)", program, std::move(server)},
                  services_.cloud.credentials.env.all(),
                  kHelperLimit};
  const Result<Exited> ran = co_await services_.processes.run(std::move(command));
  if (!ran) co_return login_failure(program + ": " + ran.error().message);
  if (ran->code == kCommandNotFound) {
    co_return login_failure(program + ", which the docker config names, is not in PATH");
  }
  if (ran->code != 0 && ran->output.contains("credentials not found")) co_return std::nullopt;
  if (ran->code != 0) {
    co_return login_failure(
        fmt::format("{} exited with {}: run it in a shell to see why", program, ran->code));
  }
  std::optional<RegistryLogin> login = parse_helper_login(ran->output);
  if (login) login->origin = "the credentials from " + program;
  co_return login;
}

Async<std::optional<RegistryLogin>> RegistryLogins::from_cloud(std::string host) {
  const RegistryCloud cloud = registry_cloud(host);
  if (cloud == RegistryCloud::kNone) co_return std::nullopt;
  if (cloud == RegistryCloud::kAws) co_return co_await from_aws(*ecr_api(host));
  if (cloud == RegistryCloud::kAzure) co_return co_await from_azure(std::move(host));
  CO_TRY(const std::optional<AccessToken> token, co_await google_.token());
  if (!token) co_return std::nullopt;
  co_return RegistryLogin{
      .user = "oauth2accesstoken", .password = token->value, .origin = token->identity};
}

Async<std::optional<RegistryLogin>> RegistryLogins::from_aws(EcrApi api) {
  CO_TRY(const std::optional<AwsCredentials> keys, co_await services_.aws.credentials());
  if (!keys) co_return std::nullopt;
  WebRequest request{.method = "POST", .body = "{}", .redirects = WebRequest::Redirects::kAnswer};
  CO_TRY(request.url, parse_url("https://" + api.host));
  request.secret.set("Content-Type", "application/x-amz-json-1.1");
  request.secret.set("X-Amz-Target", "AmazonEC2ContainerRegistry_V20150921.GetAuthorizationToken");
  RequestSigner().sign(request.secret, {request.method, request.url, request.body}, *keys,
                       {api.region, "ecr"}, services_.cloud.clock.wall());
  const std::string identity = "the AWS identity from " + keys->origin;
  Web::ErrorOf error_of = login_refusal(fmt::format("{}, asked with {},", api.host, identity),
                                        "allow it ecr:GetAuthorizationToken");
  Web web(services_.aws_transport);
  const Result<std::string> text = co_await web.text(std::move(request), std::move(error_of));
  if (!text && !is_worth_a_try(text.error())) services_.aws.forget();
  CO_CHECK(text);
  std::optional<RegistryLogin> login = decode_basic_login(string_at(
      decode_json(*text).value_or(json::value()), "authorizationData[0].authorizationToken"));
  if (!login) co_return login_failure(api.host + " answers without a token");
  login->origin = identity;
  co_return login;
}

// The registry exchanges an Entra token for a refresh token of its own.
Async<std::optional<RegistryLogin>> RegistryLogins::from_azure(std::string host) {
  const std::string scope = kAzureRegistryScope;
  CO_TRY(const std::optional<AccessToken> token, co_await azure_.token(scope));
  if (!token) co_return std::nullopt;
  CO_TRY(Url url, parse_url(fmt::format("https://{}/oauth2/exchange", host)));
  WebRequest request = form_request(
      std::move(url),
      {{"grant_type", "access_token"}, {"service", host}, {"access_token", token->value}});
  Web::ErrorOf error_of = login_refusal(fmt::format("{}, asked with {},", host, token->identity),
                                        "give it the role AcrPull on the registry");
  Web web(services_.registry);
  CO_TRY(const std::string text, co_await web.text(std::move(request), std::move(error_of)));
  const RegistryLogin login{
      .identity_token = string_at(decode_json(text).value_or(json::value()), "refresh_token"),
      .origin = token->identity};
  if (login.is_anonymous()) co_return login_failure(host + " answers without a refresh token");
  co_return login;
}

}  // namespace dynamod::adapter
