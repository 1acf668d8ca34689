// Gets Microsoft Entra access tokens with a client secret, Workload Identity or a managed identity,
// in the order of the SDKs' DefaultAzureCredential. With a model's Secret, only its client secret
// is used, and never the pod's own identity.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "adapter/sources/cloud/token_client.h"

namespace dynamod::adapter {

inline constexpr const char* kAzureStorageScope = "https://storage.azure.com/.default";
inline constexpr const char* kAzureRegistryScope = "https://containerregistry.azure.net/.default";
// AKS sets it in pods that use an identity binding.
inline constexpr const char* kAzureTokenProxyVariable = "AZURE_KUBERNETES_TOKEN_PROXY";

class AzureIdentity {
 public:
  explicit AzureIdentity(CloudServices services);
  AzureIdentity(const AzureIdentity&) = delete;
  AzureIdentity& operator=(const AzureIdentity&) = delete;

  // Returns a token, or nothing if there are no credentials and requests are anonymous. `scope` is
  // a constant that ends with "/.default". Caching and errors are those of TokenCache::get().
  [[nodiscard]] Async<std::optional<AccessToken>> token(const std::string& scope) {
    return cache_of(scope).get();
  }

  // Call it when a request was refused. See TokenCache::forget().
  bool forget(const std::string& scope) { return cache_of(scope).forget(); }

  // Returns the places that are searched for credentials, as text for an error message.
  [[nodiscard]] std::string places() const;

 private:
  TokenCache& cache_of(const std::string& scope);
  Async<std::optional<AccessToken>> find(std::string scope);
  [[nodiscard]] Result<TokenRequest> application_request(const std::string& scope) const;
  Async<std::optional<AccessToken>> from_token_proxy(TokenRequest request);
  Async<std::optional<AccessToken>> from_managed_identity(std::string scope);

  CloudServices services_;
  TokenClient client_;
  TokenClient direct_;
  std::map<std::string, TokenCache> caches_;  // The key is the scope.
};

// Returns a variable's trimmed value, or "" if it is not set. Secrets often end with a newline.
[[nodiscard]] std::string azure_setting(const Env& env, const std::string& name);

}  // namespace dynamod::adapter
