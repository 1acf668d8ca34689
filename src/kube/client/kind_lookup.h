// Finds the resource for a manifest's kind by an API server's discovery, and remembers the answers.
#pragma once

#include <map>
#include <string>

#include "kube/client/kube_client.h"

namespace dynamod::client {

struct ServedKind {
  std::string group;
  std::string version;
  std::string plural;
  bool is_namespaced = false;
};

class KindLookup {
 public:
  KindLookup() = default;

  explicit KindLookup(Duration patience) : patience_(patience) {}

  // Waits for a kind whose definition may just have been applied, but only until one such wait has
  // been in vain. Then it fails with kInvalid, and names the versions that have the kind.
  [[nodiscard]] Async<ServedKind> find(KubeClient* client, Clock* clock, std::string api_version,
                                       std::string kind);

 private:
  Async<> read(KubeClient* client, std::string api_version);
  Task<std::string> advice_for(KubeClient* client, std::string kind);

  Duration patience_ = std::chrono::seconds(10);
  std::map<std::pair<std::string, std::string>, ServedKind> by_version_and_kind_;
};

}  // namespace dynamod::client
