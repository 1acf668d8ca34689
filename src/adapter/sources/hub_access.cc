// The endpoint, the cache, offline mode and the token.
#include "adapter/sources/hub_access.h"

#include <utility>

#include "adapter/sources/expand_path.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kHubTokenBytesMax = std::size_t{64} << 10;  // OAuth tokens are long
constexpr const char* kStagingEndpoint = "https://hub-ci.huggingface.co";
constexpr const char* kStagingTokenPath = "~/.cache/huggingface_staging/token";

bool is_enabled(const Env& env, const std::string& name) {
  const std::string value = lower(env.get(name));
  return value == "1" || value == "on" || value == "yes" || value == "true";
}

// An older name counts only while the newer one is not set.
std::string variable_in_use(const Env& env, const char* newer, const char* older) {
  return env.get(newer).empty() ? older : newer;
}

// Secrets are often stored with a line break.
std::string clean_token(std::string token) {
  std::erase_if(token, [](char c) { return c == '\r' || c == '\n'; });
  return std::string(base::trimmed(token));
}

void find_token(const Env& env, const Files& files, std::string path, HubAccess& access) {
  if (is_enabled(env, "HF_HUB_DISABLE_IMPLICIT_TOKEN")) {
    access.token_advice = "unset HF_HUB_DISABLE_IMPLICIT_TOKEN";
    return;
  }
  if (!env.get("HF_OIDC_RESOURCE").empty()) {
    access.unsupported = "HF_OIDC_RESOURCE is not supported: unset it, and set HF_TOKEN";
    return;
  }
  for (const char* name : {"HF_TOKEN", "HUGGING_FACE_HUB_TOKEN"}) {
    access.token = clean_token(env.get(name));
    access.token_place = name;
    if (!access.token.empty()) return;
  }
  auto stored = files.read(path, kHubTokenBytesMax);
  if (!stored && stored.error().kind != Error::Kind::kNotFound) {
    access.token_advice += " (" + stored.error().message + ")";
  }
  access.token = clean_token(std::move(stored).value_or(""));
  access.token_place = std::move(path);
}

}  // namespace

HubAccess hub_access(const Env& env, const Files& files) {
  HubAccess access;
  const bool is_staging = is_enabled(env, "HUGGINGFACE_CO_STAGING");
  access.endpoint = is_staging ? kStagingEndpoint : env.get("HF_ENDPOINT", access.endpoint);
  while (access.endpoint.ends_with('/')) access.endpoint.pop_back();

  const std::string home =
      env.get("HF_HOME", env.get("XDG_CACHE_HOME", "~/.cache") + "/huggingface");
  const std::string cache_variable = variable_in_use(env, "HF_HUB_CACHE", "HUGGINGFACE_HUB_CACHE");
  access.cache = expand_path(env.get(cache_variable, home + "/hub"), env);

  access.offline_variable = variable_in_use(env, "HF_HUB_OFFLINE", "TRANSFORMERS_OFFLINE");
  if (is_enabled(env, access.offline_variable)) access.reach = HubAccess::Reach::kOffline;

  const std::string token_path =
      is_staging ? kStagingTokenPath : env.get("HF_TOKEN_PATH", home + "/token");
  find_token(env, files, expand_path(token_path, env), access);
  return access;
}

}  // namespace dynamod::adapter
