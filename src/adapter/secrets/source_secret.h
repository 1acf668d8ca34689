// A Kubernetes Secret as the credentials of a source: its opt-in, its prefixes and the keys that
// may be used. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/result.h"
#include "base/system/env.h"

namespace dynamod::adapter {

inline constexpr std::string_view kSecretLabel = "dynamod.dev/source-credentials";
inline constexpr std::string_view kSecretPrefixesAnnotation = "dynamod.dev/allowed-sources";

struct SourceSecret {
  std::string name = {};
  Env env = {};                            // the supported keys, except for the CA bundle
  std::string ca_bundle = {};              // PEM; "" for the agent's
  std::vector<std::string> prefixes = {};  // of the URIs that may use it; empty: any
  // Identifies the object and its endpoints, and survives a rotation of the credentials. Cached
  // content is shared only within one scope, because an endpoint can claim to have any content.
  std::string scope = {};
  std::string version = {};  // a hash of the values and prefixes; never stored or shown

  // Error kForbidden, which names the annotation.
  [[nodiscard]] Result<> check_covers(std::string_view uri) const;
  // Replaces each value in `message` by "<KEY>". Values that `uri` contains are left, or its author
  // could test guesses.
  [[nodiscard]] std::string redact(std::string message, std::string_view uri) const;
  // The Authorization header for http(s) sources; "" if there is none.
  [[nodiscard]] std::string authorization() const;
};

// `object` is the API server's answer. Error kForbidden, which quotes no value.
[[nodiscard]] Result<SourceSecret> read_source_secret(const std::string& name,
                                                      const json::value& object);

// The same error for a Secret that does not exist and for one that has not opted in.
[[nodiscard]] Error secret_not_offered(const std::string& name);

// Error kForbidden with the commands that grant access. `refusal` is the API server's message for
// its 403, which names the agent's user.
[[nodiscard]] Error secret_not_granted(const std::string& name_space, const std::string& name,
                                       std::string_view refusal);

}  // namespace dynamod::adapter
