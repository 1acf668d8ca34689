// Applies manifests to an API server, as `kubectl apply` would.
#pragma once

#include <string>
#include <vector>

#include "base/system/clock.h"
#include "kube/client/kind_lookup.h"
#include "kube/client/kube_client.h"

namespace dynamod::client {

struct ApplyTarget {
  Clock& clock;
  http::Transport& transport;
  ClusterAccess access;
  KindLookup& kinds;
  bool creates_namespaces = true;   // On a shared cluster, a missing one is more likely a typo.
  std::string only_namespace = {};  // If it is set, an object in another one is refused.
  // The demo applies its own manifests at each start, which would remove the annotations that a
  // user has added, such as the one for API keys. If this is set, a second field manager keeps
  // them.
  bool keeps_annotations = false;
};

struct AppliedManifest {
  std::pair<std::string, kube::ObjectKey> key;  // The kind comes first.
  json::value stored;
  std::vector<std::string> warnings;
};

// An object without a namespace goes into `default_namespace`. A later `kubectl apply` of the same
// file finds nothing to change. Errors name the file and the object.
[[nodiscard]] Async<AppliedManifest> apply_manifest(ApplyTarget target, std::string file,
                                                    json::object object,
                                                    std::string default_namespace);

}  // namespace dynamod::client
