// The client credentials flow, and the token endpoint of the instance metadata service.
#include "adapter/sources/cloud/azure_identity.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/server_text.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr const char* kAzureAuthority = "login.microsoftonline.com";
constexpr const char* kAzureMetadataHost = "169.254.169.254";

// The SDKs' variable names the one credential to use, or a group of them.
bool allows_managed_identity(const Env& env) {
  const std::string selected = lower(azure_setting(env, "AZURE_TOKEN_CREDENTIALS"));
  return selected.empty() || selected == "prod" || selected == "managedidentitycredential";
}

bool is_tenant_id(std::string_view text) {
  const auto is_allowed = [](char c) { return is_alphanumeric(c) || c == '-' || c == '.'; };
  return !text.empty() && is_alphanumeric(text.front()) && std::ranges::all_of(text, is_allowed);
}

}  // namespace

std::string azure_setting(const Env& env, const std::string& name) {
  return std::string(trimmed(env.get(name)));
}

AzureIdentity::AzureIdentity(CloudServices services)
    : services_(std::move(services)),
      client_(services_.transport, services_.clock),
      direct_(services_.direct, services_.clock) {}

std::string AzureIdentity::places() const {
  if (services_.credentials.is_own()) {
    return "AZURE_CLIENT_SECRET, AZURE_FEDERATED_TOKEN_FILE and the managed identity";
  }
  return "AZURE_CLIENT_SECRET of Secret " + services_.credentials.secret;
}

TokenCache& AzureIdentity::cache_of(const std::string& scope) {
  const auto fetch = [this, scope] { return find(scope); };
  return caches_.try_emplace(scope, services_.clock, fetch).first->second;
}

Async<std::optional<AccessToken>> AzureIdentity::find(std::string scope) {
  const Env& env = services_.credentials.env;
  const bool is_own = services_.credentials.is_own();
  if (!azure_setting(env, "AZURE_CLIENT_SECRET").empty() ||
      (is_own && !azure_setting(env, "AZURE_FEDERATED_TOKEN_FILE").empty())) {
    auto request = application_request(scope);
    if (!request) co_return std::unexpected(std::move(request).error().within("Azure credentials"));
    const bool is_federated = azure_setting(env, "AZURE_CLIENT_SECRET").empty();
    if (is_federated && services_.azure_proxy != nullptr)
      co_return co_await from_token_proxy(*std::move(request));
    co_return co_await client_.fetch(*std::move(request));
  }
  if (!is_own || !allows_managed_identity(env)) co_return std::nullopt;
  co_return co_await from_managed_identity(std::move(scope));
}

Result<TokenRequest> AzureIdentity::application_request(const std::string& scope) const {
  const Credentials& credentials = services_.credentials;
  const std::string client = azure_setting(credentials.env, "AZURE_CLIENT_ID");
  const std::string tenant = azure_setting(credentials.env, "AZURE_TENANT_ID");
  if (client.empty() || !is_tenant_id(tenant)) {
    return fail(Error::Kind::kUnauthorized,
                "a client secret or a federated token needs AZURE_CLIENT_ID, and AZURE_TENANT_ID "
                "with a tenant's ID or domain");
  }
  const std::string authority = credentials.env.get("AZURE_AUTHORITY_HOST", kAzureAuthority);
  TRY(Url url, service_url("AZURE_AUTHORITY_HOST", authority, "https"));
  url.target += tenant + "/oauth2/v2.0/token";
  FormFields form = {{"grant_type", "client_credentials"}, {"client_id", client}, {"scope", scope}};
  std::string secret = azure_setting(credentials.env, "AZURE_CLIENT_SECRET");
  const char* origin = secret.empty() ? "Workload Identity" : "AZURE_CLIENT_SECRET";
  if (secret.empty()) {
    const std::string path = azure_setting(credentials.env, "AZURE_FEDERATED_TOKEN_FILE");
    TRY(secret, read_token_file(services_.files, path));
    form.emplace_back("client_assertion_type",
                      "urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
    form.emplace_back("client_assertion", secret);
  } else {
    form.emplace_back("client_secret", secret);
  }
  std::string identity = credentials.is_own()
                             ? fmt::format("the client {} of {}", server_text(client), origin)
                             : "the client of Secret " + credentials.secret;
  return TokenRequest{form_request(std::move(url), form), std::move(identity)};
}

Async<std::optional<AccessToken>> AzureIdentity::from_token_proxy(TokenRequest request) {
  const std::string setting = azure_setting(services_.credentials.env, kAzureTokenProxyVariable);
  CO_TRY(Url url, service_url(kAzureTokenProxyVariable, setting, "https"));
  if (url.scheme != "https") {
    co_return fail(Error::Kind::kBadRequest,
                   fmt::format("{} must be an https URL", kAzureTokenProxyVariable));
  }
  url.target += request.web.url.target.substr(1);
  request.web.url = std::move(url);
  TokenClient proxy(*services_.azure_proxy, services_.clock);
  co_return co_await proxy.fetch(std::move(request));
}

Async<std::optional<AccessToken>> AzureIdentity::from_managed_identity(std::string scope) {
  const Env& env = services_.credentials.env;
  constexpr const char* kVariable = "AZURE_POD_IDENTITY_AUTHORITY_HOST";
  TokenRequest request{.web = {}, .identity = "the managed identity"};
  CO_TRY(request.web.url, service_url(kVariable, env.get(kVariable, kAzureMetadataHost), "http"));
  FormFields query = {{"api-version", "2018-02-01"},
                      {"resource", scope.substr(0, scope.rfind('/'))}};
  const std::string client = azure_setting(env, "AZURE_CLIENT_ID");
  if (!client.empty()) {
    query.emplace_back("client_id", client);
    request.identity += " " + server_text(client);
  }
  request.web.url.target += "metadata/identity/oauth2/token?" + encode_query(query);
  // The probe omits the Metadata header, so that the service refuses at once. That proves that it
  // exists, whereas a token may take many seconds.
  const std::optional<TokenAnswer> probed = co_await direct_.probe(request.web);
  if (!probed) co_return std::nullopt;
  request.web.headers.set("Metadata", "true");
  auto token = co_await direct_.fetch(std::move(request));
  // The machine has no identity, or another cloud's service has the address.
  if (!token && client.empty() && !is_worth_a_try(token.error())) co_return std::nullopt;
  co_return token;
}

}  // namespace dynamod::adapter
