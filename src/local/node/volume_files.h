// The files of volumes that show API objects: ConfigMaps, Secrets, the downward API, tokens, and
// projections of several of them. Fetched here, written by PodVolumes.
#pragma once

#include <map>
#include <string>

#include "kube/client/kube_client.h"
#include "local/node/environment.h"

namespace dynamod::node {

struct VolumeFile {
  std::string data = {};
  unsigned mode = 0644;

  friend bool operator==(const VolumeFile&, const VolumeFile&) = default;
};

// By path in the volume.
using VolumeFiles = std::map<std::string, VolumeFile>;

// Tokens that pods have, kept until they must be renewed.
struct TokenRequestKey {
  std::string audience = {};
  std::int64_t seconds = 0;

  friend auto operator<=>(const TokenRequestKey&, const TokenRequestKey&) = default;
};

class VolumeSources {
 public:
  // All outlive it; `place` is where the pod runs.
  VolumeSources(client::KubeClient& client, Clock& clock, PodPlace place)
      : client_(client), clock_(clock), place_(std::move(place)) {}

  // Whether the volume is of a kind whose files come from here.
  [[nodiscard]] static bool has_files(const json::object& volume);

  // Errors in kubelet's words: `configmap "x" not found`, `references non-existent secret key: k`.
  [[nodiscard]] Async<VolumeFiles> files(PodPtr pod, json::object volume);

 private:
  struct Token {
    std::string text;
    WallTime issued_at;  // by the clock that its verifiers use
    WallTime renew_at;
  };

  // `source` is of the kind `name`, as in a volume or in a projection.
  Async<VolumeFiles> read_source(PodPtr pod, std::string name, json::object source);
  Async<VolumeFiles> read_object(PodPtr pod, bool secret, json::object source);
  Async<VolumeFiles> read_token(PodPtr pod, json::object source);
  [[nodiscard]] Result<VolumeFiles> read_fields(const PodObject& pod,
                                                const json::object& source) const;

  client::KubeClient& client_;
  Clock& clock_;
  PodPlace place_;
  std::map<TokenRequestKey, Token> tokens_;
};

// The data of a ConfigMap or Secret, decoded.
[[nodiscard]] Variables object_data(const json::value& object);

inline constexpr kube::ResourceType kConfigMaps{"", "v1", "configmaps", "ConfigMap"};
inline constexpr kube::ResourceType kSecrets{"", "v1", "secrets", "Secret"};
inline constexpr kube::ResourceType kServiceAccounts{"", "v1", "serviceaccounts", "ServiceAccount"};

}  // namespace dynamod::node
