// Parses Google's credential files, and signs assertions with a service account's key. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/system/clock.h"
#include "base/text/url.h"

namespace dynamod::adapter {

// Covers Cloud Storage and Artifact Registry. IAM decides what the identity may do.
inline constexpr const char* kGoogleScope = "https://www.googleapis.com/auth/cloud-platform";

struct GoogleServiceAccount {
  std::string email;
  std::string key_id;
  std::string private_key;  // PEM
};

struct GoogleUser {
  std::string client_id;
  std::string client_secret;
  std::string refresh_token;
};

// Workload Identity Federation.
struct GoogleExternalAccount {
  std::string audience;
  std::string token_type;
  std::string token_file;
  std::string token_field;  // if the file is JSON, the member that holds the token
};

struct GoogleCredentials {
  std::variant<GoogleServiceAccount, GoogleUser, GoogleExternalAccount> account;
  Url token_url = {};
  std::optional<Url> impersonation_url = {};

  // Whether one request to `token_url`, with nothing but these values, yields the token.
  [[nodiscard]] bool is_self_contained() const {
    return !std::holds_alternative<GoogleExternalAccount>(account) && !impersonation_url;
  }
};

// Fails with kInvalid. The message quotes no value from `text`, which holds secrets.
[[nodiscard]] Result<GoogleCredentials> parse_google_credentials(std::string_view text);

// Returns a JWT that `token_url` exchanges for an access token. Fails with kInvalid if the key is
// not RSA.
[[nodiscard]] Result<std::string> sign_google_assertion(const GoogleServiceAccount& account,
                                                        const Url& token_url, WallTime now);

}  // namespace dynamod::adapter
