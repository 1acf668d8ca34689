// The engine's environment as an injected agent sees it. Injection copies the engine's `envFrom`
// and its Hugging Face and proxy settings under a prefix, so that none of them can replace a
// setting of the agent. The agent then adopts the few variables that it needs.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>

namespace dynamod::engines {

inline constexpr std::string_view kEngineVariablePrefix = "DYNAMOD_ENGINE_ENV_";

inline constexpr std::string_view kVllmApiKeyVariable = "VLLM_API_KEY";
inline constexpr std::string_view kSglangApiKeyVariable = "SGLANG_API_KEY";
inline constexpr std::string_view kSglangAdminKeyVariable = "SGLANG_ADMIN_API_KEY";
inline constexpr std::string_view kHubCacheVariable = "HF_HUB_CACHE";
inline constexpr std::string_view kHubEndpointVariable = "HF_ENDPOINT";
inline constexpr std::array<std::string_view, 2> kHubTokenVariables = {"HF_TOKEN",
                                                                       "HUGGING_FACE_HUB_TOKEN"};
inline constexpr std::array<std::string_view, 8> kProxyVariables = {
    "https_proxy", "HTTPS_PROXY", "http_proxy", "HTTP_PROXY",
    "all_proxy",   "ALL_PROXY",   "no_proxy",   "NO_PROXY"};
// The server and the keys with which Dynamo's worker reads s3:// adapters.
inline constexpr std::array<std::string_view, 10> kS3Variables = {
    "AWS_ENDPOINT",      "AWS_ENDPOINT_URL",   "AWS_ENDPOINT_URL_S3",
    "AWS_REGION",        "AWS_DEFAULT_REGION", "AWS_VIRTUAL_HOSTED_STYLE_REQUEST",
    "AWS_REQUEST_PAYER", "AWS_ACCESS_KEY_ID",  "AWS_SECRET_ACCESS_KEY",
    "AWS_SESSION_TOKEN"};

using EnvironmentMap = std::map<std::string, std::string>;

// The variables that the agent adds to its `environment`. Its own settings take precedence. The
// hub's address and token are adopted together or not at all, so a token never goes to another hub.
// So are the proxy variables, to whose exceptions the API server and Services are added.
[[nodiscard]] EnvironmentMap adopted_engine_variables(const EnvironmentMap& environment);

// The environment of an agent beside Dynamo's worker, whose downloads it takes over. It has the
// worker's S3 settings, unless the agent has any of its own, or a profile or a role.
[[nodiscard]] EnvironmentMap with_worker_s3_settings(EnvironmentMap environment);

}  // namespace dynamod::engines
