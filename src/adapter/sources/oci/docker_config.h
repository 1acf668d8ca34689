// Registry credentials in docker's config.json, and in the output of a credential helper. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/oci/registry_host.h"

namespace dynamod::adapter {

// All but `origin` are secrets. Without any of them it stands for anonymous access.
struct RegistryLogin {
  std::string user = {};
  std::string password = {};
  std::string identity_token = {};  // an OAuth refresh token for the token server
  std::string registry_token = {};  // a bearer token for the registry itself
  std::string origin = {};          // Messages show it, as in "the credentials in Secret team-a".

  [[nodiscard]] bool is_anonymous() const {
    return user.empty() && password.empty() && identity_token.empty() && registry_token.empty();
  }
};

struct DockerConfigMatch {
  std::vector<RegistryLogin> logins = {};  // the most specific first; no origin is set
  std::string helper = {};                 // the program is docker-credential-<helper>
  std::string helper_server = {};          // what it is asked for
};

// The entries for `repository`, matched as the kubelet does: a key may have a scheme, wildcards in
// the labels of its host, and the start of a repository's name. `credsStore` applies only to
// registries that the config lists and to those of the clouds, for a cloud's own helper only of
// that cloud: some helpers return the same token for any host. Error kUnauthorized, which repeats
// nothing of the text.
[[nodiscard]] Result<DockerConfigMatch> match_docker_config(std::string_view text,
                                                            const OciRepository& repository);

// Decodes the base64 form of "user:password". Returns nothing if it is malformed.
[[nodiscard]] std::optional<RegistryLogin> decode_basic_login(std::string_view encoded);
// Parses the output of `docker-credential-<helper> get`. Returns nothing if it has no secret.
[[nodiscard]] std::optional<RegistryLogin> parse_helper_login(std::string_view text);

}  // namespace dynamod::adapter
