// Applies manifests to the embedded API server, as `kubectl apply` would.
#pragma once

#include <string>
#include <vector>

#include "base/system/clock.h"
#include "kube/client/kube_client.h"
#include "local/apiserver/registry/registry.h"
#include "local/manifests/manifest_objects.h"

namespace dynamod::cli {

struct ApplyDoors {
  Clock& clock;
  http::Transport& transport;
  client::ClusterAccess access;
  const apiserver::Registry& registry;  // which resource a kind is
};

struct AppliedManifest {
  json::value stored;
  std::vector<std::string> warnings;  // of the API server
};

// An object without a namespace goes into `default_namespace`;
// a namespace that is not there is made. A later `kubectl apply` of the same file finds what it
// needs. Errors name the file and the object; a kind that is not served (yet: a definition may come
// first) is waited for a few seconds.
[[nodiscard]] Async<AppliedManifest> apply_manifest(ApplyDoors doors, local::Manifest manifest,
                                                    std::string default_namespace);

}  // namespace dynamod::cli
