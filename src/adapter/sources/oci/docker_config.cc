// The matching follows the kubelet's keyring (pkg/credentialprovider), so that a Secret that pulls
// a team's images also reads its adapters.
#include "adapter/sources/oci/docker_config.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include <fnmatch.h>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kLoginsMax = 8;  // each costs two requests when it is refused

struct DockerConfigKey {
  std::string host;
  std::string path;  // It has no leading slash.
};

DockerConfigKey split_config_key(std::string_view key) {
  for (const std::string_view scheme : {"https://", "http://"}) {
    if (key.starts_with(scheme)) key.remove_prefix(scheme.size());
  }
  const std::string_view host = key.substr(0, key.find('/'));
  std::string_view path = key.substr(std::min(host.size() + 1, key.size()));
  if (path.starts_with("v1/") || path.starts_with("v2/")) path.remove_prefix(3);
  return {canonical_registry(host), std::string(path)};
}

// Dots become slashes, so that FNM_PATHNAME keeps a wildcard inside one label.
bool host_matches(std::string pattern, std::string host) {
  if (pattern == host) return true;
  const auto port = [](const std::string& text) {
    return text.substr(std::min(text.rfind(':'), text.size()));
  };
  if (port(pattern) != port(host)) return false;
  // Brackets are an IPv6 address here, not a set of characters.
  if (pattern.starts_with('[')) return false;
  std::ranges::replace(pattern, '.', '/');
  std::ranges::replace(host, '.', '/');
  return ::fnmatch(pattern.c_str(), host.c_str(), FNM_PATHNAME) == 0;
}

Result<RegistryLogin> parse_config_entry(const json::value& entry) {
  std::optional<RegistryLogin> login =
      RegistryLogin{.user = string_at(entry, "username"), .password = string_at(entry, "password")};
  if (const std::string encoded = string_at(entry, "auth"); !encoded.empty()) {
    login = decode_basic_login(encoded);
  }
  if (!login) {
    return fail(Error::Kind::kUnauthorized, R"(an "auth" is not the base64 of user:password)");
  }
  login->identity_token = string_at(entry, "identitytoken");
  login->registry_token = string_at(entry, "registrytoken");
  return *std::move(login);
}

// A cloud's helper may return its token whatever host it is asked about.
bool store_serves_cloud(std::string_view store, RegistryCloud cloud) {
  const std::string_view family = store.substr(0, store.find('-'));
  if (family == "ecr") return cloud == RegistryCloud::kAws;
  if (family == "gcr" || family == "gcloud") return cloud == RegistryCloud::kGoogle;
  if (family == "acr") return cloud == RegistryCloud::kAzure;
  return cloud != RegistryCloud::kNone;
}

}  // namespace

Result<DockerConfigMatch> match_docker_config(std::string_view text,
                                              const OciRepository& repository) {
  const auto config = decode_json_strict(text);
  if (!config || !config->value.is_object()) {
    return fail(Error::Kind::kUnauthorized, "it is not a JSON object: write it with docker login");
  }
  const json::object& object = config->value.get_object();
  DockerConfigMatch match;
  match.helper_server =
      repository.host == kDockerHub ? "https://index.docker.io/v1/" : repository.host;
  const std::string_view store = text_in(object, "credsStore");
  bool uses_store = store_serves_cloud(store, registry_cloud(repository.host));
  std::multimap<std::string, RegistryLogin, std::greater<>> by_key;
  for (const auto& entry : object_in(object, "auths")) {
    const DockerConfigKey key = split_config_key(entry.key());
    if (!host_matches(key.host, repository.host) || !repository.name.starts_with(key.path))
      continue;
    uses_store = uses_store || key.host == repository.host;
    TRY(RegistryLogin login, parse_config_entry(entry.value()));
    if (!login.is_anonymous()) by_key.emplace(key.host + "/" + key.path, std::move(login));
  }
  for (auto& [key, login] : by_key) {
    if (match.logins.size() < kLoginsMax) match.logins.push_back(std::move(login));
  }
  if (uses_store) match.helper = store;
  for (const auto& entry : object_in(object, "credHelpers")) {
    if (split_config_key(entry.key()).host == repository.host && entry.value().is_string()) {
      match.helper = std::string_view(entry.value().get_string());
    }
  }
  const auto is_plain = [](char c) {
    return is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
  };
  if (!std::ranges::all_of(match.helper, is_plain)) {
    return fail(Error::Kind::kUnauthorized, "the name of a credential helper is not a plain word");
  }
  return match;
}

std::optional<RegistryLogin> decode_basic_login(std::string_view encoded) {
  const std::string plain = decode_base64(encoded).value_or("");
  const auto colon = plain.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return RegistryLogin{.user = plain.substr(0, colon), .password = plain.substr(colon + 1)};
}

std::optional<RegistryLogin> parse_helper_login(std::string_view text) {
  const json::value value = decode_json(text).value_or(json::value());
  const std::string user = string_at(value, "Username");
  const std::string secret = string_at(value, "Secret");
  if (secret.empty()) return std::nullopt;
  if (user == "<token>") return RegistryLogin{.identity_token = secret};
  return RegistryLogin{.user = user, .password = secret};
}

}  // namespace dynamod::adapter
