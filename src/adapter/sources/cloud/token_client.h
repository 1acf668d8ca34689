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

// Holds the dependencies of a cloud source. It is cheap to copy, and the references must outlive
// all copies.
struct CloudServices {
  Clock& clock;
  Credentials credentials;
  const Files& files;
  http::Transport& transport;
  // It bypasses the proxy, to reach metadata services. It is unused with a Secret.
  http::Transport& direct;
  http::Transport* azure_proxy = nullptr;  // It has the TLS settings of AKS's token proxy.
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
  // Checks whether a metadata service exists. Returns its response of any status, or nothing if the
  // request fails or takes more than two seconds.
  [[nodiscard]] Task<std::optional<TokenAnswer>> probe(WebRequest request);

 private:
  Async<TokenAnswer> exchange(WebRequest request);

  Web web_;
  Clock& clock_;
};

[[nodiscard]] WebRequest form_request(Url url, const FormFields& fields);

// Parses an OAuth token response, or that of Google's generateAccessToken. The caller sets
// `identity`. Fails with kInvalid, without quoting the text.
[[nodiscard]] Result<AccessToken> parse_token_response(std::string_view text, WallTime now);

// Returns ": " and the explanation in a JSON error of OAuth or a Google API, or "" for other text.
[[nodiscard]] std::string json_error_text(std::string_view text);

// Parses a setting's value as a URL, adding `scheme` and a final "/" if they are missing. Fails
// with kBadRequest, which names the setting but not its value.
[[nodiscard]] Result<Url> service_url(std::string_view setting, std::string_view value,
                                      std::string_view scheme);

// Returns the file's content without surrounding white space.
[[nodiscard]] Result<std::string> read_token_file(const Files& files, const std::string& path);

}  // namespace dynamod::adapter
