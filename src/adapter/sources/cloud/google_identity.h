// Google access tokens, from the places of Application Default Credentials in their order.
#pragma once

#include <optional>
#include <string>

#include "adapter/sources/cloud/google_credentials.h"
#include "adapter/sources/cloud/token_client.h"

namespace dynamod::adapter {

class GoogleIdentity {
 public:
  explicit GoogleIdentity(CloudServices services);

  // For Cloud Storage and Artifact Registry. Nothing if there are no credentials: requests are
  // anonymous then. Caching and errors are those of TokenCache::get().
  [[nodiscard]] Async<std::optional<AccessToken>> token() { return cache_.get(); }

  // Call it when a request was refused. See TokenCache::forget().
  bool forget() { return cache_.forget(); }

  // Where credentials are looked for, for messages.
  [[nodiscard]] std::string places() const;

 private:
  Async<std::optional<AccessToken>> find();
  Async<AccessToken> from_json(std::string text, std::string origin);
  [[nodiscard]] Result<TokenRequest> token_request(const GoogleCredentials& credentials,
                                                   const std::string& origin) const;
  Async<std::optional<AccessToken>> from_metadata_server();

  CloudServices services_;
  TokenClient client_;
  TokenClient direct_;
  TokenCache cache_;
};

}  // namespace dynamod::adapter
