// What a source is built from: the process's own environment, or the keys of a model's Secret.
#pragma once

#include <string>

#include "base/system/env.h"

namespace dynamod::adapter {

// Keys of a Secret that hold the content of a file.
inline constexpr const char* kDockerConfigKey = ".dockerconfigjson";
inline constexpr const char* kGoogleCredentialsKey = "credentials.json";

struct Credentials {
  // Outlives the source. For a Secret it has the permitted keys and never changes: a rotated Secret
  // gets new sources.
  const Env& env;
  // The Secret's name, for messages; "" for the process's own credentials.
  std::string secret = {};

  // Only then may a source use files, programs, metadata services or a workload identity. With a
  // Secret it uses `env` and nothing else, and no value of `env` may appear in an error.
  [[nodiscard]] bool is_own() const { return secret.empty(); }
};

}  // namespace dynamod::adapter
