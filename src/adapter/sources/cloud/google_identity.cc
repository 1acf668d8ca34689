// Files are read for each token, so rotated keys and projected tokens need no restart.
#include "adapter/sources/cloud/google_identity.h"

#include <utility>

#include <fmt/format.h>

#include "adapter/sources/server_text.h"
#include "base/document/json_fields.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

// The address of metadata.google.internal. Elsewhere, resolving that name may take long.
constexpr const char* kGoogleMetadataHost = "169.254.169.254";

// Returns the path of the credentials file, or "" if there is none.
std::string google_credentials_path(const Env& env, const Files& files) {
  std::string named = env.get("GOOGLE_APPLICATION_CREDENTIALS");
  if (!named.empty()) return named;
  const std::string path = env.get("CLOUDSDK_CONFIG", env.get("HOME") + "/.config/gcloud") +
                           "/application_default_credentials.json";
  return files.exists(path) ? path : "";
}

Result<std::string> read_subject_token(const GoogleExternalAccount& account, const Files& files) {
  TRY(std::string content, read_token_file(files, account.token_file));
  if (account.token_field.empty()) return content;
  const auto document = decode_json(content);
  const bool is_object = document && document->is_object();
  std::string token(is_object ? text_in(document->get_object(), account.token_field) : "");
  if (!token.empty()) return token;
  return fail(Error::Kind::kInvalid, fmt::format("{} is not a JSON object with the member {}",
                                                 account.token_file, account.token_field));
}

// `url` ends with "/serviceAccounts/EMAIL:generateAccessToken".
TokenRequest impersonation_request(const Url& url, const AccessToken& caller) {
  const std::string method = url.target.substr(url.target.rfind('/') + 1);
  const json::object body{{"scope", json::array(1, json::value(kGoogleScope))}};
  return {
      .web = {.method = "POST",
              .url = url,
              .headers = {{"Content-Type", "application/json"}},
              .secret = {{"Authorization", "Bearer " + caller.value}},
              .body = encode_json(body)},
      .identity = fmt::format("the service account {}, impersonated by {}",
                              server_text(method.substr(0, method.find(':'))), caller.identity)};
}

}  // namespace

GoogleIdentity::GoogleIdentity(CloudServices services)
    : services_(std::move(services)),
      client_(services_.transport, services_.clock),
      direct_(services_.direct, services_.clock),
      cache_(services_.clock, [this] { return find(); }) {}

std::string GoogleIdentity::places() const {
  if (services_.credentials.is_own()) {
    return "GOOGLE_APPLICATION_CREDENTIALS, gcloud's application default credentials and the "
           "metadata server";
  }
  return fmt::format("the key {} of Secret {}", kGoogleCredentialsKey,
                     services_.credentials.secret);
}

Async<std::optional<AccessToken>> GoogleIdentity::find() {
  const Env& env = services_.credentials.env;
  if (!services_.credentials.is_own()) {
    const std::string key = env.get(kGoogleCredentialsKey);
    if (key.empty()) co_return std::nullopt;
    co_return co_await from_json(key, "Secret " + services_.credentials.secret);
  }
  const std::string path = google_credentials_path(env, services_.files);
  if (path.empty()) co_return co_await from_metadata_server();
  auto text = services_.files.read(path);
  if (!text) co_return std::unexpected(std::move(text).error().within("Google credentials"));
  co_return co_await from_json(*std::move(text), path);
}

Async<AccessToken> GoogleIdentity::from_json(std::string text, std::string origin) {
  const std::string where = "Google credentials of " + origin;
  auto credentials = parse_google_credentials(text);
  if (!credentials) co_return std::unexpected(std::move(credentials).error().within(where));
  if (!services_.credentials.is_own() && !credentials->is_self_contained()) {
    co_return fail(Error::Kind::kUnauthorized,
                   where +
                       ": a Secret must hold a service_account key or an authorized_user, without "
                       "a credential_source or impersonation");
  }
  auto request = token_request(*credentials, origin);
  if (!request) co_return std::unexpected(std::move(request).error().within(where));
  CO_TRY(const AccessToken token, co_await client_.fetch(*std::move(request)));
  if (!credentials->impersonation_url) co_return token;
  co_return co_await client_.fetch(impersonation_request(*credentials->impersonation_url, token));
}

Result<TokenRequest> GoogleIdentity::token_request(const GoogleCredentials& credentials,
                                                   const std::string& origin) const {
  const Url& url = credentials.token_url;
  if (const auto* account = std::get_if<GoogleServiceAccount>(&credentials.account)) {
    TRY(const std::string assertion, sign_google_assertion(*account, url, services_.clock.wall()));
    const FormFields form = {{"grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"},
                             {"assertion", assertion}};
    const std::string email = services_.credentials.is_own() ? " " + account->email : "";
    return TokenRequest{form_request(url, form),
                        fmt::format("the service account{} of {}", server_text(email), origin)};
  }
  if (const auto* user = std::get_if<GoogleUser>(&credentials.account)) {
    const FormFields form = {{"grant_type", "refresh_token"},
                             {"client_id", user->client_id},
                             {"client_secret", user->client_secret},
                             {"refresh_token", user->refresh_token}};
    return TokenRequest{form_request(url, form), "the user of " + origin};
  }
  const auto& external = std::get<GoogleExternalAccount>(credentials.account);
  TRY(const std::string subject, read_subject_token(external, services_.files));
  const FormFields form = {
      {"grant_type", "urn:ietf:params:oauth:grant-type:token-exchange"},
      {"audience", external.audience},
      {"scope", kGoogleScope},
      {"requested_token_type", "urn:ietf:params:oauth:token-type:access_token"},
      {"subject_token", subject},
      {"subject_token_type", external.token_type}};
  return TokenRequest{form_request(url, form), "the external account of " + origin};
}

// The address is the same in other clouds, so only an answer with Google's header counts.
Async<std::optional<AccessToken>> GoogleIdentity::from_metadata_server() {
  const Env& env = services_.credentials.env;
  if (lower(env.get("NO_GCE_CHECK")) == "true") co_return std::nullopt;
  const std::string host = env.get("GCE_METADATA_HOST", kGoogleMetadataHost);
  WebRequest request{.headers = {{"Metadata-Flavor", "Google"}}};
  CO_TRY(request.url, service_url("GCE_METADATA_HOST", host, "http"));
  const std::string account =
      request.url.target + "computeMetadata/v1/instance/service-accounts/default/";
  request.url.target = account + "email";
  const std::optional<TokenAnswer> email = co_await direct_.probe(request);
  if (!email || email->headers.get("Metadata-Flavor") != "Google" || email->status == 404) {
    co_return std::nullopt;
  }
  request.url.target = account + "token";
  const std::string name = email->status == 200 ? server_text(trimmed(email->body)) : "default";
  TokenRequest token{std::move(request),
                     fmt::format("the service account {} of the metadata server", name)};
  co_return co_await direct_.fetch(std::move(token));
}

}  // namespace dynamod::adapter
