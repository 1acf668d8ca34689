// Manifests from disk, as `kubectl apply -f` finds them.
#pragma once

#include <string>
#include <vector>

#include "base/document/json.h"
#include "base/system/files.h"

namespace dynamod::cli {

struct Manifest {
  std::string file;     // where it stands, for messages
  json::object object;  // has apiVersion, kind and metadata.name
};

// `path` is a file, or a folder whose .yaml, .yml and .json files are read in the order of their
// names. The items of a `kind: List` are taken apart. What others need comes first: definitions,
// then namespaces, then the rest as it stands. Error kInvalid names the file and what is wrong with
// it.
[[nodiscard]] Result<std::vector<Manifest>> read_manifests(const Files& files,
                                                           const std::string& path);

}  // namespace dynamod::cli
