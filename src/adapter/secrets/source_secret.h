// Reads a Kubernetes Secret as the credentials of a source. The Secret must opt in with a label,
// and may restrict its use to some URI prefixes. Only known keys are read. Pure.
//
// A Secret's scope includes the endpoints in its keys, but not one inside a connection string.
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
  Env env = {};                // the supported keys, except for the CA bundle
  std::string ca_bundle = {};  // PEM; "" for the agent's
  // Only URIs under these may use it; if it is empty, any may that needs no authorization().
  std::vector<std::string> prefixes = {};
  // Identifies the object and its endpoints, and survives a rotation of the credentials. Cached
  // content is shared only within one scope, because an endpoint can claim to have any content.
  std::string scope = {};
  std::string version = {};  // a hash of the values and prefixes; never stored or shown

  // Fails with kForbidden unless `prefixes` allows the URI.
  [[nodiscard]] Result<> check_covers(std::string_view uri) const;
  // Replaces each value in `message` by "<KEY>". Values that `uri` contains are left, or its author
  // could test guesses.
  [[nodiscard]] std::string redact(std::string message, std::string_view uri) const;
  // The Authorization header for http(s) sources; "" if there is none.
  [[nodiscard]] std::string authorization() const;
};

// Parses a Secret as the API server returns it. A failure is kForbidden, and quotes no value.
[[nodiscard]] Result<SourceSecret> read_source_secret(const std::string& name,
                                                      const json::value& object);

// Returns the error for a Secret that is missing or has not opted in. Both get the same text, so
// that it does not reveal which Secrets exist.
[[nodiscard]] Error secret_not_offered(const std::string& name);

// Error kForbidden with the commands that grant access. `refusal` is the API server's message for
// its 403, which names the agent's user.
[[nodiscard]] Error secret_not_granted(const std::string& name_space, const std::string& name,
                                       std::string_view refusal);

}  // namespace dynamod::adapter
