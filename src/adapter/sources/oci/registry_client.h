// Requests to the distribution API of OCI registries. It answers challenges, keeps each
// repository's authorization until it expires or is refused, and chooses between HTTPS and HTTP.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapter/sources/oci/challenge.h"
#include "adapter/sources/oci/registry_logins.h"
#include "base/async_mutex.h"
#include "base/lru_map.h"

namespace dynamod::adapter {

inline constexpr const char* kPlainHttpVariable = "DYNAMOD_PLAIN_HTTP_REGISTRIES";

struct RegistryRequest {
  OciRepository repository;
  std::string subject;  // starts the message of an error
  std::string method = "GET";
  std::string path = {};             // It is relative to "/v2/<repository>/".
  std::optional<Url> location = {};  // An upload URL that the registry returned replaces `path`.
  http::Headers headers = {};
  // Called for each attempt. A request with a body follows no redirect.
  std::function<Async<std::unique_ptr<http::Body>>()> body = {};
};

class RegistryClient {
 public:
  enum class Access : std::uint8_t { kPull, kPush };

  // A registry can make each take 40 kB. Beyond this, the least recently used logs in again.
  static constexpr std::size_t kSessionsMax = 1024;

  RegistryClient(const RegistryServices& services, Access access)
      : services_(services), access_(access), logins_(services) {}

  // Any response but the registry's own 401 or 403, which become errors that say who was refused.
  // Credentials go to the registry and to the token server that it names, never to the target of a
  // redirect. Other errors: those of Web::send().
  [[nodiscard]] Async<WebAnswer> send(RegistryRequest request);

 private:
  struct Session {
    RegistryChallenge challenge;
    std::string authorization;
    SteadyTime renew_at;
  };

  [[nodiscard]] std::string valid_authorization(const std::string& key) const;
  [[nodiscard]] bool is_listed_as_plain(const std::string& host) const;
  [[nodiscard]] bool allows_http(const std::string& host) const;
  [[nodiscard]] Result<Url> token_url(const std::string& host, const std::string& realm) const;
  [[nodiscard]] Error denial(const RegistryRequest& request, const RegistryLogin& login,
                             Error error) const;
  Async<WebAnswer> log_in(RegistryRequest request, RegistryChallenge challenge);
  Async<WebAnswer> try_logins(RegistryRequest request, RegistryChallenge challenge,
                              std::vector<RegistryLogin> logins);
  Async<RegistryAuthorization> authorize(OciRepository repository, RegistryChallenge challenge,
                                         RegistryLogin login);
  Async<WebAnswer> exchange(RegistryRequest request, std::string authorization);
  Async<WebAnswer> exchange_by(std::string scheme, RegistryRequest request,
                               std::string authorization);

  RegistryServices services_;
  Access access_;
  RegistryLogins logins_;
  Web web_{services_.registry};
  // The key is the host and the repository.
  base::LruMap<std::string, Session> sessions_{kSessionsMax};
  base::LruSet<std::string> plain_loopback_{kSessionsMax};  // loopback registries without TLS
  // There is one for each host and repository, so that the streams of a download share one login.
  base::LruMap<std::string, std::shared_ptr<AsyncMutex>> login_mutexes_{kSessionsMax};
};

// The error for an unexpected response, with the registry's explanation.
[[nodiscard]] Task<Error> registry_error(std::string subject, http::Response response);

}  // namespace dynamod::adapter
