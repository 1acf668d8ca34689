// Gets Google access tokens in the order of Application Default Credentials: from the file in
// GOOGLE_APPLICATION_CREDENTIALS, gcloud's file, or the metadata server. With a model's Secret,
// only that Secret is used, and never the pod's own identity.
#pragma once

#include <optional>
#include <string>

#include "adapter/sources/cloud/google_credentials.h"
#include "adapter/sources/cloud/token_client.h"

namespace dynamod::adapter {

class GoogleIdentity {
 public:
  explicit GoogleIdentity(CloudServices services);

  // Returns a token for Cloud Storage and Artifact Registry, or nothing if there are no credentials
  // and requests are anonymous. Caching and errors are those of TokenCache::get().
  [[nodiscard]] Async<std::optional<AccessToken>> token() { return cache_.get(); }

  // Call it when a request was refused. See TokenCache::forget().
  bool forget() { return cache_.forget(); }

  // Returns the places that are searched for credentials, as text for an error message.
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
