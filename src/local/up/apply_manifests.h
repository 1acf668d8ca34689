// Applies manifests to the embedded API server, as `kubectl apply` would.
#pragma once

#include <string>

#include "base/system/clock.h"
#include "kube/client/kube_client.h"
#include "local/apiserver/registry/registry.h"
#include "local/up/manifest_files.h"

namespace dynamod::cli {

struct ApplyDoors {
  Clock& clock;
  client::KubeClient& client;
  const apiserver::Registry& registry;  // which resource a kind is
};

// Returns the object as it is stored. An object without a namespace goes into `default_namespace`;
// a namespace that is not there is made. A later `kubectl apply` of the same file finds what it
// needs. Errors name the file and the object; a kind that is not served (yet: a definition may come
// first) is waited for a few seconds.
[[nodiscard]] Async<json::value> apply_manifest(ApplyDoors doors, Manifest manifest,
                                                std::string default_namespace);

}  // namespace dynamod::cli
