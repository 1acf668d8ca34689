// The variables that an agent adopts, in groups.
#include "protocol/engines/engine_environment.h"

#include <algorithm>
#include <initializer_list>

#include "base/text/url.h"

namespace dynamod::engines {

namespace {

constexpr std::string_view kAwsIdentityVariables[] = {"AWS_PROFILE",
                                                      "AWS_DEFAULT_PROFILE",
                                                      "AWS_CONFIG_FILE",
                                                      "AWS_SHARED_CREDENTIALS_FILE",
                                                      "AWS_WEB_IDENTITY_TOKEN_FILE",
                                                      "AWS_CONTAINER_CREDENTIALS_FULL_URI",
                                                      "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"};

// ",HOST" for each of the agent's own stores that seems to be in the cluster.
std::string nearby_stores(const EnvironmentMap& environment) {
  std::string hosts;
  for (const char* name :
       {"AWS_ENDPOINT", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "HF_ENDPOINT"}) {
    const auto found = environment.find(name);
    if (found == environment.end()) continue;
    const Result<Url> url = parse_url(found->second);
    if (url && (url->scheme == "http" || !url->host.contains('.'))) hosts += "," + url->host;
  }
  return hosts;
}

EnvironmentMap adopted_proxy_variables(const EnvironmentMap& environment) {
  EnvironmentMap adopted;
  for (const std::string_view name : kProxyVariables) {
    if (environment.contains(std::string(name))) return {};
    const auto found = environment.find(std::string(kEngineVariablePrefix).append(name));
    if (found != environment.end() && !found->second.empty()) adopted.emplace(name, found->second);
  }
  if (adopted.empty()) return {};
  // An engine calls nothing in the cluster, so its own exceptions may lack these.
  std::string exceptions = adopted.contains("no_proxy") ? adopted["no_proxy"] : adopted["NO_PROXY"];
  if (exceptions == "*") return {};
  exceptions += exceptions.empty() ? "" : ",";
  exceptions += "localhost,127.0.0.1,::1,.svc,.cluster.local" + nearby_stores(environment);
  if (const auto api = environment.find("KUBERNETES_SERVICE_HOST"); api != environment.end())
    exceptions += "," + api->second;
  adopted["no_proxy"] = exceptions;
  adopted["NO_PROXY"] = exceptions;
  return adopted;
}

}  // namespace

EnvironmentMap adopted_engine_variables(const EnvironmentMap& environment) {
  using Names = std::initializer_list<std::string_view>;
  const auto has_any = [&environment](Names names) {
    return std::ranges::any_of(
        names, [&](std::string_view name) { return environment.contains(std::string(name)); });
  };
  EnvironmentMap adopted = adopted_proxy_variables(environment);
  const auto adopt = [&](Names group) {
    if (has_any(group)) return;
    for (const std::string_view name : group) {
      const auto found = environment.find(std::string(kEngineVariablePrefix).append(name));
      if (found != environment.end()) adopted.emplace(name, found->second);
    }
  };
  adopt({kVllmApiKeyVariable});
  adopt({kSglangApiKeyVariable});
  adopt({kSglangAdminKeyVariable});
  // With one of these the agent has its own cache or token file.
  if (has_any({"HF_HOME", "HF_TOKEN_PATH"})) return adopted;
  adopt({kHubCacheVariable});
  adopt({kHubEndpointVariable, kHubTokenVariables[0], kHubTokenVariables[1]});
  return adopted;
}

EnvironmentMap with_worker_s3_settings(EnvironmentMap environment) {
  const auto is_set = [&environment](std::string_view name) {
    return environment.contains(std::string(name));
  };
  if (std::ranges::any_of(kS3Variables, is_set) ||
      std::ranges::any_of(kAwsIdentityVariables, is_set))
    return environment;
  for (const std::string_view name : kS3Variables) {
    const auto found = environment.find(std::string(kEngineVariablePrefix).append(name));
    if (found != environment.end() && !found->second.empty())
      environment.emplace(name, found->second);
  }
  return environment;
}

}  // namespace dynamod::engines
