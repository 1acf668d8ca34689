// The first request to a repository is anonymous, so no credential leaves before a challenge.
#include "adapter/sources/oci/registry_client.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/quoted_secrets.h"
#include "adapter/sources/server_text.h"
#include "base/document/json.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

// How long a password is used before the docker config is read again.
constexpr Duration kPasswordLifetime = std::chrono::minutes(5);
// An upload may make no progress for this long. A registry may copy a whole blob before it answers.
constexpr Duration kUploadStallLimit = std::chrono::minutes(5);

std::string session_key(const OciRepository& repository) {
  return repository.host + "/" + repository.name;
}

bool is_at_registry(const Url& url, const OciRepository& repository) {
  const auto registry = registry_url(repository, url.scheme, "");
  return registry && registry->origin() == url.origin();
}

// A storage server behind a redirect must not get to ask for the registry's credentials.
bool is_registry_refusal(const WebAnswer& answer, const OciRepository& repository) {
  const int status = answer.response.status;
  return (status == 401 || status == 403) && is_at_registry(answer.url, repository);
}

std::string basic_authorization(const RegistryLogin& login) {
  return "Basic " + encode_base64(login.user + ":" + login.password);
}

WebRequest token_request_for(Url url, FormFields fields, const RegistryLogin& login) {
  if (!login.identity_token.empty()) {
    fields.insert(fields.end(), {{"grant_type", "refresh_token"},
                                 {"client_id", "dynamod"},
                                 {"refresh_token", login.identity_token}});
    return form_request(std::move(url), fields);
  }
  url.target += (url.target.contains('?') ? "&" : "?") + encode_query(fields);
  WebRequest request{.url = std::move(url)};
  if (!login.is_anonymous()) request.secret.set("Authorization", basic_authorization(login));
  return request;
}

Error token_server_error(int status, const http::Headers& headers, const std::string& /*body*/) {
  Error error = status_error(status, headers, fmt::format("the token server answers {}", status));
  // 400 is OAuth's status for a grant that is not valid.
  if (status == 400 || status == 403) error.kind = Error::Kind::kUnauthorized;
  if (error.kind == Error::Kind::kNotFound) error.kind = Error::Kind::kBadRequest;
  return error;
}

bool is_denial(const Error& error) {
  return error.kind == Error::Kind::kUnauthorized || error.kind == Error::Kind::kForbidden;
}

Error registry_status(const http::Response& response) {
  return status_error(response.status, response.headers,
                      fmt::format("the registry answers {} {}", response.status,
                                  http::reason_phrase(response.status)));
}

}  // namespace

Async<WebAnswer> RegistryClient::send(RegistryRequest request) {
  const std::string key = session_key(request.repository);
  const std::string used = valid_authorization(key);
  std::optional<RegistryChallenge> challenge;
  if (const Session* session = sessions_.find(key)) challenge = session->challenge;
  if (!challenge || !used.empty()) {
    CO_TRY(WebAnswer answer, co_await exchange(request, used));
    if (!is_registry_refusal(answer, request.repository)) co_return answer;
    // ECR answers an expired password with 403 and no challenge.
    if (auto asked = parse_registry_challenge(answer.response.headers))
      challenge = std::move(asked);
    if (!challenge)
      co_return std::unexpected(denial(request, {}, registry_status(answer.response)));
  }
  if (login_mutexes_.find(key) == nullptr) login_mutexes_.put(key, std::make_shared<AsyncMutex>());
  const std::shared_ptr<AsyncMutex> logging_in = *login_mutexes_.find(key);
  while (logging_in->is_locked()) co_await logging_in->wait_for_holder();
  if (const std::string renewed = valid_authorization(key); !renewed.empty() && renewed != used) {
    CO_TRY(WebAnswer answer, co_await exchange(request, renewed));
    if (!is_registry_refusal(answer, request.repository)) co_return answer;
  }
  const AsyncMutex::Lock lock = co_await logging_in->lock();
  sessions_.erase(key);
  Result<WebAnswer> answer = co_await log_in(request, *challenge);
  const bool is_denied = !answer && is_denial(answer.error());
  if (is_denied && logins_.forget_token(request.repository.host))
    answer = co_await log_in(request, *challenge);
  // A node's identity is found unasked, and a public repository of another tenant refuses it.
  const bool may_be_public = !answer && is_denial(answer.error()) && access_ != Access::kPush &&
                             registry_cloud(request.repository.host) != RegistryCloud::kNone;
  if (!may_be_public) co_return answer;
  const std::vector<RegistryLogin> anonymous(1);
  Result<WebAnswer> open = co_await try_logins(std::move(request), *challenge, anonymous);
  co_return open && open->response.status < 400 ? std::move(open) : std::move(answer);
}

Async<WebAnswer> RegistryClient::log_in(RegistryRequest request, RegistryChallenge challenge) {
  auto logins = co_await logins_.find(request.repository);
  if (!logins) co_return std::unexpected(std::move(logins).error().within(request.subject));
  if (logins->empty()) logins->emplace_back();
  co_return co_await try_logins(std::move(request), std::move(challenge), *std::move(logins));
}

Async<WebAnswer> RegistryClient::try_logins(RegistryRequest request, RegistryChallenge challenge,
                                            std::vector<RegistryLogin> logins) {
  std::optional<Error> first_denial;
  for (const RegistryLogin& login : logins) {
    const SteadyTime started = services_.cloud.clock.now();
    auto authorization = co_await authorize(request.repository, challenge, login);
    if (!authorization) {
      Error error = std::move(authorization).error();
      const bool is_refused = error.kind == Error::Kind::kUnauthorized;
      if (!is_refused) co_return std::unexpected(std::move(error).within(request.subject));
      if (!first_denial) first_denial = denial(request, login, std::move(error));
      continue;
    }
    CO_TRY(WebAnswer answer, co_await exchange(request, authorization->header));
    if (!is_registry_refusal(answer, request.repository)) {
      // A tenth of the lifetime is left for the request's way to the registry.
      const SteadyTime renew_at = started + authorization->lifetime * 9 / 10;
      sessions_.put(session_key(request.repository), {challenge, authorization->header, renew_at});
      co_return answer;
    }
    if (!first_denial) first_denial = denial(request, login, registry_status(answer.response));
  }
  co_return std::unexpected(*std::move(first_denial));
}

Async<RegistryAuthorization> RegistryClient::authorize(OciRepository repository,
                                                       RegistryChallenge challenge,
                                                       RegistryLogin login) {
  if (!login.registry_token.empty()) {
    co_return RegistryAuthorization{"Bearer " + login.registry_token, kPasswordLifetime};
  }
  if (challenge.scheme == RegistryChallenge::Scheme::kBasic) {
    if (login.is_anonymous())
      co_return fail(Error::Kind::kUnauthorized, "the registry answers 401");
    co_return RegistryAuthorization{basic_authorization(login), kPasswordLifetime};
  }
  CO_TRY(Url url, token_url(repository.host, challenge.realm));
  // A proxy may know the repository by another name, so the challenge's name is used if it has one.
  std::string scope = "repository:" + repository.name;
  if (challenge.scope.starts_with("repository:") && !challenge.scope.contains(' ')) {
    scope = challenge.scope.substr(0, challenge.scope.rfind(':'));
  }
  FormFields fields{{"scope", scope + (access_ == Access::kPush ? ":pull,push" : ":pull")}};
  if (!challenge.service.empty()) fields.emplace_back("service", challenge.service);
  WebRequest request = token_request_for(std::move(url), std::move(fields), login);
  CO_TRY(const std::string text, co_await web_.text(std::move(request), token_server_error));
  co_return parse_registry_token(text);
}

Result<Url> RegistryClient::token_url(const std::string& host, const std::string& realm) const {
  auto url = parse_url(realm);
  if (!url) return server_fault(std::move(url).error(), "the registry's token server");
  if (url->scheme != "https" && !allows_http(host)) {
    return fail(Error::Kind::kBadRequest,
                "the registry names a token server with plain http, which is refused");
  }
  const bool is_own_server = url->origin() == "https://" + host;
  if (registry_cloud(host) != RegistryCloud::kNone && !is_own_server) {
    return fail(Error::Kind::kBadRequest,
                "the registry names a token server on another host, which is refused for a cloud's "
                "registry");
  }
  return url;
}

// A loopback registry is asked by HTTPS first, as docker does.
Async<WebAnswer> RegistryClient::exchange(RegistryRequest request, std::string authorization) {
  const std::string host = request.repository.host;
  const bool is_plain = is_listed_as_plain(host) || plain_loopback_.find(host) != nullptr;
  const std::string scheme = is_plain ? "http" : "https";
  Result<WebAnswer> answer = co_await exchange_by(scheme, request, authorization);
  // Servers answer 400 to plain HTTP on a port for TLS.
  const auto is_understood = [](const Result<WebAnswer>& got) {
    return got && got->response.status != 400;
  };
  if (is_plain && !is_understood(answer)) plain_loopback_.erase(host);
  if (answer) co_return answer;
  Error error = std::move(answer).error();
  const bool may_be_plain = !is_plain && !request.location && is_worth_a_try(error);
  if (may_be_plain && is_loopback_registry(host)) {
    Result<WebAnswer> plain = co_await exchange_by("http", request, authorization);
    if (is_understood(plain)) {
      plain_loopback_.put(host);
      co_return plain;
    }
  } else if (may_be_plain && error.message.contains("wrong version number")) {
    error.message +=
        fmt::format("; if it speaks plain HTTP, add {} to {}", host, kPlainHttpVariable);
  }
  co_return std::unexpected(std::move(error).within(request.subject));
}

Async<WebAnswer> RegistryClient::exchange_by(std::string scheme, RegistryRequest request,
                                             std::string authorization) {
  CO_TRY(const Url home, registry_url(request.repository, scheme, request.path));
  WebRequest web{.method = request.method,
                 .url = request.location.value_or(home),
                 .headers = std::move(request.headers)};
  if (web.url.scheme != "https" && !allows_http(request.repository.host)) {
    co_return fail(Error::Kind::kBadRequest,
                   "the registry names an upload URL with plain http, which is refused");
  }
  if (web.url.origin() != home.origin()) authorization.clear();
  if (!authorization.empty()) web.secret.set("Authorization", authorization);
  if (!request.body) co_return co_await web_.send(std::move(web));
  http::Request upload{.method = web.method, .target = web.url.target, .headers = web.headers};
  if (!authorization.empty()) upload.headers.set("Authorization", std::move(authorization));
  CO_TRY(upload.body, co_await request.body());
  const http::SendOptions options{.head_limit = kUploadStallLimit};
  auto response = co_await services_.registry.send(web.url, std::move(upload), options);
  if (!response) co_return server_fault(std::move(response).error(), web.url.origin());
  hide_quoted_secrets(web, *response);
  co_return WebAnswer{*std::move(response), std::move(web.url), {}};
}

std::string RegistryClient::valid_authorization(const std::string& key) const {
  const Session* session = sessions_.peek(key);
  const bool is_valid = session != nullptr && services_.cloud.clock.now() < session->renew_at;
  return is_valid ? session->authorization : "";
}

bool RegistryClient::is_listed_as_plain(const std::string& host) const {
  if (registry_cloud(host) != RegistryCloud::kNone) return false;
  return std::ranges::any_of(std::views::split(services_.plain_http, ','), [&](auto entry) {
    return lower(trimmed(std::string_view(entry))) == host;
  });
}

bool RegistryClient::allows_http(const std::string& host) const {
  return is_loopback_registry(host) || is_listed_as_plain(host);
}

// The server's own words are left out, since they may quote the credentials.
Error RegistryClient::denial(const RegistryRequest& request, const RegistryLogin& login,
                             Error error) const {
  if (login.is_anonymous()) {
    error.message += " to a request without credentials: check the repository's name, or " +
                     logins_.advice(request.repository);
  } else {
    error.message += fmt::format(" to {}: check that they are valid and may {} this repository",
                                 login.origin, access_ == Access::kPush ? "push to" : "pull from");
  }
  return std::move(error).within(request.subject);
}

Task<Error> registry_error(std::string subject, http::Response response) {
  Error error = registry_status(response);
  const auto body = co_await http::read_all(std::move(response.body), kErrorTextMax);
  const std::string explanation =
      string_at(decode_json(body.value_or("")).value_or(json::value()), "errors[0].message");
  if (!explanation.empty() && !is_denial(error)) error.message += ": " + server_text(explanation);
  co_return std::move(error).within(subject);
}

}  // namespace dynamod::adapter
