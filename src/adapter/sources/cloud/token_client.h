// Requests to OAuth token endpoints and metadata services, for Google and Azure alike. None follows
// a redirect, since each carries a secret that is meant for one server.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapter/sources/cloud/token_cache.h"
#include "adapter/sources/credentials.h"
#include "adapter/sources/web.h"
#include "base/system/files.h"

namespace dynamod::adapter {

// Cheap to copy. Everything that it refers to outlives its user.
struct CloudServices {
  Clock& clock;
  Credentials credentials;
  const Files& files;
  http::Transport& transport;
  http::Transport& direct;  // without a proxy, for metadata services; unused with a Secret
  http::Transport* azure_proxy = nullptr;  // with the TLS settings of AKS's token proxy
};

using FormFields = std::vector<std::pair<std::string, std::string>>;

struct TokenRequest {
  WebRequest web;
  std::string identity;  // becomes AccessToken::identity
};

struct TokenAnswer {
  int status = 0;
  http::Headers headers;
  std::string body;
};

class TokenClient {
 public:
  // Both outlive the client.
  TokenClient(http::Transport& transport, Clock& clock) : web_(transport), clock_(clock) {}

  // Errors name the identity and the server, and have the kind of the response's status.
  [[nodiscard]] Async<AccessToken> fetch(TokenRequest request);
  // Any response, or nothing if none comes in two seconds: there is no metadata service then.
  [[nodiscard]] Task<std::optional<TokenAnswer>> probe(WebRequest request);

 private:
  Async<TokenAnswer> exchange(WebRequest request);

  Web web_;
  Clock& clock_;
};

[[nodiscard]] WebRequest form_request(Url url, const FormFields& fields);

// An OAuth token response, or that of Google's generateAccessToken. No identity is set. Error
// kInvalid, which does not repeat the text.
[[nodiscard]] Result<AccessToken> parse_token_response(std::string_view text, WallTime now);

// ": " and the explanation in a JSON error of OAuth or a Google API; "" for any other text.
[[nodiscard]] std::string json_error_text(std::string_view text);

// The URL in a setting, with `scheme` if it has none, and with a path that ends with "/". Error
// kBadRequest, which names the setting but not its value.
[[nodiscard]] Result<Url> service_url(std::string_view setting, std::string_view value,
                                      std::string_view scheme);

// The trimmed content of a file that holds a token.
[[nodiscard]] Result<std::string> read_token_file(const Files& files, const std::string& path);

}  // namespace dynamod::adapter
