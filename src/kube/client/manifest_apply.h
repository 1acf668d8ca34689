// Applies manifests to an API server, as `kubectl apply` would.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "kube/client/kind_lookup.h"
#include "kube/client/kube_client.h"

namespace dynamod::client {

// kClient only reads. With kServer, the API server validates the write and discards it.
enum class DryRun : std::uint8_t { kNone, kClient, kServer };

struct ApplyTarget {
  Clock& clock;
  http::Transport& transport;
  ClusterAccess access;
  KindLookup& kinds;
  bool creates_namespaces = true;   // On a shared cluster, a missing one is more likely a typo.
  std::string only_namespace = {};  // If it is set, an object in another one is refused.
  std::string field_manager = "dynamod-up";
  // The demo applies its own manifests at each start, which would remove the annotations that a
  // user has applied, such as the one for API keys. If this is set, they stay.
  bool keeps_annotations = false;
  DryRun dry_run = DryRun::kNone;
};

enum class ApplyEffect : std::uint8_t { kCreated, kConfigured, kUnchanged };

struct AppliedManifest {
  std::pair<std::string, kube::ObjectKey> key;  // The kind comes first.
  json::value stored;  // After a dry run on the client, it is the object that would be stored.
  std::vector<std::string> warnings;
  ApplyEffect effect = ApplyEffect::kCreated;
};

// An object without a namespace goes into `default_namespace`. Fields that the last apply of either
// program set, and that `object` lacks, are removed. Errors name the file and the object.
[[nodiscard]] Async<AppliedManifest> apply_manifest(ApplyTarget target, std::string file,
                                                    json::object object,
                                                    std::string default_namespace);

}  // namespace dynamod::client
