// Connection strings and variables as the Azure CLI reads them.
#include "adapter/sources/cloud/azure_account.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/aws/sigv4.h"
#include "adapter/sources/cloud/azure_identity.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "base/text/http_date.h"

namespace dynamod::adapter {

namespace {

constexpr const char* kConnectionVariable = "AZURE_STORAGE_CONNECTION_STRING";
constexpr const char* kSasVariable = "AZURE_STORAGE_SAS_TOKEN";

using ConnectionFields = std::map<std::string, std::string>;  // The keys are in lower case.

std::unexpected<Error> bad_azure_setting(std::string_view variable, std::string_view problem) {
  return fail(Error::Kind::kUnauthorized, fmt::format("{} {}", variable, problem));
}

// The first of these variables that is set; else the first.
const char* first_variable(const Env& env, std::initializer_list<const char*> names) {
  const auto is_set = [&env](const char* name) { return !azure_setting(env, name).empty(); };
  const auto* const found = std::ranges::find_if(names, is_set);
  return found == names.end() ? *names.begin() : *found;
}

Result<ConnectionFields> parse_connection_string(std::string_view text) {
  ConnectionFields fields;
  for (const auto part : std::views::split(text, ';')) {
    const std::string_view field = trimmed(std::string_view(part));
    if (field.empty()) continue;
    const auto equals = field.find('=');
    if (equals == std::string_view::npos) {
      return bad_azure_setting(kConnectionVariable, "must have the form Name=value;Name=value");
    }
    fields[lower(trimmed(field.substr(0, equals)))] = trimmed(field.substr(equals + 1));
  }
  return fields;
}

// A connection string with a SAS often has no AccountName. Emulators have the account in the path.
std::string account_of_endpoint(const Url& endpoint) {
  if (endpoint.target != "/") return endpoint.target.substr(1, endpoint.target.find('/', 1) - 1);
  const auto service = endpoint.host.find(".blob.");
  if (service == std::string::npos) return "";
  return endpoint.host.substr(0, endpoint.host.find('.'));
}

Result<AzureAccount> with_secret(AzureAccount account, std::string_view key, std::string_view sas,
                                 const char* variable) {
  if (!key.empty()) {
    account.key = decode_base64(key).value_or("");
    if (account.key.empty()) return bad_azure_setting(variable, "has a key that is not base64");
  } else if (!sas.empty()) {
    account.sas = sas.substr(sas.starts_with('?') ? 1 : 0);
    const auto is_allowed = [](char c) { return c > ' ' && c <= '~' && c != '#' && c != '?'; };
    if (!("&" + account.sas).contains("&sig=") || !std::ranges::all_of(account.sas, is_allowed)) {
      return bad_azure_setting(variable, "has a SAS that is not a URL query with sig=");
    }
  }
  account.origin = variable;
  return account;
}

Result<AzureAccount> from_connection_string(const std::string& text, const std::string& name) {
  TRY(ConnectionFields fields, parse_connection_string(text));
  const std::string suffix = fields["endpointsuffix"];
  const std::string host = name + ".blob." + (suffix.empty() ? "core.windows.net" : suffix);
  AzureAccount account{name};
  TRY(account.endpoint, service_url("EndpointSuffix", host, "https"));
  if (text.empty()) return account;
  Url endpoint = account.endpoint;
  std::string owner = fields["accountname"];
  if (!fields["blobendpoint"].empty()) {
    TRY(endpoint, service_url("BlobEndpoint", fields["blobendpoint"], "https"));
    if (owner.empty()) owner = account_of_endpoint(endpoint);
  }
  if (owner.empty()) return bad_azure_setting(kConnectionVariable, "needs an AccountName");
  if (lower(owner) != name) return account;
  account.endpoint = std::move(endpoint);
  return with_secret(std::move(account), fields["accountkey"], fields["sharedaccesssignature"],
                     kConnectionVariable);
}

}  // namespace

Result<AzureAccount> find_azure_account(const Env& env, const std::string& name) {
  // The name becomes a label of the host, so this does not rely on the URI's parser.
  const auto is_plain = [](char c) { return is_digit(c) || (c >= 'a' && c <= 'z'); };
  if (name.empty() || !std::ranges::all_of(name, is_plain)) {
    return fail(Error::Kind::kBadRequest, "a storage account's name has only a-z and 0-9");
  }
  TRY(AzureAccount account, from_connection_string(azure_setting(env, kConnectionVariable), name));
  const char* const key_variable = first_variable(
      env, {"AZURE_STORAGE_KEY", "AZURE_STORAGE_ACCOUNT_KEY", "AZURE_STORAGE_ACCESS_KEY"});
  const std::string key = azure_setting(env, key_variable);
  const std::string sas = azure_setting(env, kSasVariable);
  if (!account.key.empty() || !account.sas.empty() || (key.empty() && sas.empty())) return account;
  const char* const variable = key.empty() ? kSasVariable : key_variable;
  const std::string owner = azure_setting(
      env, first_variable(env, {"AZURE_STORAGE_ACCOUNT", "AZURE_STORAGE_ACCOUNT_NAME"}));
  if (owner.empty()) {
    return bad_azure_setting(variable, "needs AZURE_STORAGE_ACCOUNT, the account that it is for");
  }
  if (lower(owner) != name) return account;
  return with_secret(std::move(account), key, sas, variable);
}

void sign_shared_key(http::Headers& headers, const AzureAccount& account, const std::string& path,
                     FormFields parameters, WallTime now) {
  const std::string date = base::format_http_date(now);
  // One line for each standard header; If-Match is the eighth, and Range the eleventh.
  std::string text =
      fmt::format("GET\n\n\n\n\n\n\n\n{}\n\n\n{}\nx-ms-date:{}\nx-ms-version:{}\n/{}{}",
                  headers.get("If-Match"), headers.get("Range"), date, headers.get("x-ms-version"),
                  account.name, path);
  std::ranges::sort(parameters);
  for (const auto& [name, value] : parameters) text += fmt::format("\n{}:{}", name, value);
  headers.set("x-ms-date", date);
  headers.set("Authorization", fmt::format("SharedKey {}:{}", account.name,
                                           encode_base64(hmac_sha256(account.key, text))));
}

}  // namespace dynamod::adapter
