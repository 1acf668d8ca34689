#include "adapter/secrets/source_secret.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "adapter/sources/credentials.h"
#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "base/text/url.h"
#include "protocol/lora/source_prefix.h"

namespace dynamod::adapter {

namespace {

// Shorter values also occur in ordinary words, and replacing them there would disclose them.
constexpr std::size_t kRedactedBytesMin = 8;
constexpr std::size_t kSecretPrefixesMax = 1024;  // each fetch is compared with all of them

enum class KeyKind : std::uint8_t { kLine, kEndpoint, kDocument, kCaBundle };

struct SecretKey {
  std::string_view name;
  KeyKind kind = KeyKind::kLine;
};

// No key may name a file, a program, a profile or a metadata service.
constexpr auto kSecretKeys = std::to_array<SecretKey>({
    {"AWS_ACCESS_KEY_ID"},
    {"AWS_SECRET_ACCESS_KEY"},
    {"AWS_SESSION_TOKEN"},
    {"AWS_SECURITY_TOKEN"},
    {"AWS_REGION"},
    {"AWS_DEFAULT_REGION"},
    {"AWS_ENDPOINT_URL", KeyKind::kEndpoint},
    {"AWS_ENDPOINT_URL_S3", KeyKind::kEndpoint},
    {"AWS_ENDPOINT", KeyKind::kEndpoint},
    {"AWS_VIRTUAL_HOSTED_STYLE_REQUEST"},
    {"AWS_REQUEST_PAYER"},
    {"AWS_USE_FIPS_ENDPOINT"},
    {"AWS_USE_DUALSTACK_ENDPOINT"},
    {"AWS_CA_BUNDLE", KeyKind::kCaBundle},
    {"ca.crt", KeyKind::kCaBundle},
    {"HF_TOKEN"},
    {"HUGGING_FACE_HUB_TOKEN"},
    {"HF_ENDPOINT", KeyKind::kEndpoint},
    {kDockerConfigKey, KeyKind::kDocument},
    {"username"},
    {"password"},
    {"bearerToken"},
    {kGoogleCredentialsKey, KeyKind::kDocument},
    {"STORAGE_EMULATOR_HOST", KeyKind::kEndpoint},
    {"AZURE_STORAGE_CONNECTION_STRING"},
    {"AZURE_STORAGE_ACCOUNT"},
    {"AZURE_STORAGE_ACCOUNT_NAME"},
    {"AZURE_STORAGE_KEY"},
    {"AZURE_STORAGE_ACCOUNT_KEY"},
    {"AZURE_STORAGE_ACCESS_KEY"},
    {"AZURE_STORAGE_SAS_TOKEN"},
    {"AZURE_CLIENT_ID"},
    {"AZURE_TENANT_ID"},
    {"AZURE_CLIENT_SECRET"},
    {"AZURE_AUTHORITY_HOST", KeyKind::kEndpoint},
});

std::unexpected<Error> unusable_secret(const std::string& name, std::string_view cause) {
  return fail_forbidden(Error::Cause::kSecretContent, fmt::format("Secret {} {}", name, cause));
}

std::string_view without_blank_ends(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kBlanks);
  if (first == std::string_view::npos) return "";
  return text.substr(first, text.find_last_not_of(kBlanks) - first + 1);
}

// An annotation without any prefix is an error: its author meant to restrict the Secret.
Result<std::vector<std::string>> read_secret_prefixes(const std::string& name,
                                                      const json::object& annotations) {
  std::vector<std::string> prefixes;
  if (!annotations.contains(kSecretPrefixesAnnotation)) return prefixes;
  for (std::string_view rest = text_in(annotations, kSecretPrefixesAnnotation); !rest.empty();) {
    const std::size_t end = std::min(rest.find_first_of(",\n"), rest.size());
    const std::string_view prefix = without_blank_ends(rest.substr(0, end));
    if (!prefix.empty()) prefixes.emplace_back(prefix);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  const auto is_valid = [](const std::string& prefix) {
    return lora::check_source_prefix(prefix).has_value();
  };
  if (!prefixes.empty() && prefixes.size() <= kSecretPrefixesMax &&
      std::ranges::all_of(prefixes, is_valid)) {
    return prefixes;
  }
  return unusable_secret(name, fmt::format("has an invalid annotation {}: write 1 to {} prefixes "
                                           "such as s3://bucket/team/, separated by commas",
                                           kSecretPrefixesAnnotation, kSecretPrefixesMax));
}

// Returns "" for a key that is absent or empty.
Result<std::string> read_secret_key(const std::string& name, const json::object& data,
                                    const SecretKey& key) {
  const Result<std::string> decoded = decode_base64(text_in(data, key.name));
  if (!decoded) return unusable_secret(name, fmt::format("has a {} that is not base64", key.name));
  std::string value(without_blank_ends(*decoded));
  if (key.kind == KeyKind::kCaBundle && !value.empty() &&
      !value.contains("-----BEGIN CERTIFICATE-----")) {
    return unusable_secret(
        name, fmt::format("has no certificate in {}: store the PEM text, not a path", key.name));
  }
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; };
  const bool is_line = key.kind == KeyKind::kLine || key.kind == KeyKind::kEndpoint;
  if (is_line && std::ranges::any_of(value, is_control)) {
    return unusable_secret(
        name, fmt::format("has a line break or control character in {}: remove it", key.name));
  }
  return value;
}

void replace_each(std::string& text, std::string_view from, std::string_view to) {
  for (std::size_t at = text.find(from); at != std::string::npos;
       at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
}

}  // namespace

Result<SourceSecret> read_source_secret(const std::string& name, const json::value& object) {
  if (!object.is_object()) return std::unexpected(secret_not_offered(name));
  const json::object& metadata = object_in(object.get_object(), "metadata");
  if (text_in(object_in(metadata, "labels"), kSecretLabel) != "true") {
    return std::unexpected(secret_not_offered(name));
  }
  SourceSecret secret{.name = name};
  TRY(secret.prefixes, read_secret_prefixes(name, object_in(metadata, "annotations")));
  std::map<std::string, std::string> values;
  std::string scope =
      fmt::format("{}/{} {}\n", text_in(metadata, "namespace"), name, text_in(metadata, "uid"));
  std::string version = scope;
  for (const std::string& prefix : secret.prefixes) version += prefix + "\n";
  for (const SecretKey& key : kSecretKeys) {
    TRY(std::string value, read_secret_key(name, object_in(object.get_object(), "data"), key));
    if (value.empty()) continue;
    const std::string line = fmt::format("{} {}\n", key.name, sha256_hex(value));
    version += line;
    if (key.kind == KeyKind::kEndpoint) scope += line;
    if (key.kind == KeyKind::kCaBundle) {
      secret.ca_bundle += value + "\n";
    } else {
      values.emplace(key.name, std::move(value));
    }
  }
  if (values.empty() && secret.ca_bundle.empty()) {
    return unusable_secret(name,
                           "has no supported key: add AWS_ACCESS_KEY_ID, HF_TOKEN, "
                           ".dockerconfigjson or another key that docs/reference/sources.md lists");
  }
  secret.env = Env(std::move(values));
  secret.scope = sha256_hex(scope);
  secret.version = sha256_hex(version);
  return secret;
}

Result<> SourceSecret::check_covers(std::string_view uri) const {
  // Other credentials are bound to their service, but these go to whichever server the URI names.
  if (prefixes.empty() && lower(uri.substr(0, 4)) == "http" && !authorization().empty()) {
    return unusable_secret(name, fmt::format("has a token or a password, and does not say which "
                                             "servers may get it: its owner must list their URL "
                                             "prefixes in the annotation {}",
                                             kSecretPrefixesAnnotation));
  }
  if (prefixes.empty() || lora::is_under_any_prefix(uri, prefixes)) return {};
  return unusable_secret(name, fmt::format("may not be used for this source: its annotation {} "
                                           "does not cover it; name another Secret, or ask its "
                                           "owner to add a prefix",
                                           kSecretPrefixesAnnotation));
}

std::string SourceSecret::redact(std::string message, std::string_view uri) const {
  for (const auto& [key, value] : env.all()) {
    std::vector<std::string> forms{value};
    if (const Result<Url> url = parse_url(value)) {
      forms.insert(forms.end(), {url->origin(), join_host_port(url->host, url->port), url->host});
    }
    for (const std::string& form : forms) {
      if (form.size() < kRedactedBytesMin || uri.contains(form)) continue;
      replace_each(message, form, "<" + key + ">");
    }
  }
  return message;
}

std::string SourceSecret::authorization() const {
  if (const auto token = env.find("bearerToken")) return "Bearer " + *token;
  if (!env.find("username") && !env.find("password")) return "";
  return "Basic " + encode_base64(env.get("username") + ":" + env.get("password"));
}

Error secret_not_offered(const std::string& name) {
  return {Error::Kind::kForbidden,
          fmt::format("Secret {} does not exist, or lacks the label {} with the value true: "
                      "create it in the model's namespace, or ask its owner to add the label",
                      name, kSecretLabel),
          std::nullopt, Error::Cause::kSecretLabel};
}

Error secret_not_granted(const std::string& name_space, const std::string& name,
                         std::string_view refusal) {
  constexpr std::string_view kUser = "User \"system:serviceaccount:";
  std::string account;
  if (const std::size_t at = refusal.find(kUser); at != std::string_view::npos) {
    refusal.remove_prefix(at + kUser.size());
    account = refusal.substr(0, refusal.find('"'));
  }
  const auto is_plain = [](char c) {
    return is_alphanumeric(c) || c == '-' || c == '.' || c == ':';
  };
  if (!account.contains(':') || !std::ranges::all_of(account, is_plain)) {
    account = name_space + ":SERVICEACCOUNT";
  }
  // The Role may exist for another ServiceAccount, so the second command must run in any case.
  return {Error::Kind::kForbidden,
          fmt::format("the agent may not read the Secret; run: "
                      "kubectl -n {0} create role read-{1} --verb=get --resource=secrets "
                      "--resource-name={1}; kubectl -n {0} create rolebinding read-{1}-{2} "
                      "--role=read-{1} --serviceaccount={3}",
                      name_space, name, account.substr(account.find(':') + 1), account),
          std::nullopt, Error::Cause::kSecretAccess};
}

}  // namespace dynamod::adapter
