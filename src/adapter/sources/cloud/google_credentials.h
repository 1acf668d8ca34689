// Google's credential files, and the signed assertion of a service account key. Pure.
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

// Error kInvalid, which repeats no value of the text.
[[nodiscard]] Result<GoogleCredentials> parse_google_credentials(std::string_view text);

// A JWT that `token_url` exchanges for an access token. Error kInvalid if the key is not RSA.
[[nodiscard]] Result<std::string> sign_google_assertion(const GoogleServiceAccount& account,
                                                        const Url& token_url, WallTime now);

}  // namespace dynamod::adapter
