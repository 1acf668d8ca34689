// The objects that manifest files describe, and the order in which to apply them. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"

namespace dynamod::local {

struct Manifest {
  std::string file;     // Messages name this file.
  json::object object;  // has apiVersion, kind and metadata.name
};

struct Manifests {
  std::vector<Manifest> objects = {};
  std::vector<std::string> warnings = {};  // what was skipped or overridden; each names its file
  std::string command = "dynamod up";      // Advice pipes rendered manifests into it.
};

// Appends the objects in `bytes`. Lists are flattened, and the metadata that an API server assigns
// is dropped, so that the output of `kubectl get` can be applied. Errors start with `file`.
[[nodiscard]] Result<> add_manifests(const std::string& file, std::string_view bytes,
                                     Manifests& manifests);

// Moves CRDs to the front, followed by namespaces, and warns of each object that occurs twice.
void order_manifests(Manifests& manifests, std::string_view default_namespace);

}  // namespace dynamod::local
