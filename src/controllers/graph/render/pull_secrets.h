// Which Secrets of a namespace hold credentials for which registries. An optional right: without it
// users name their Secrets themselves.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/system/clock.h"
#include "controllers/graph/render/pod_template.h"
#include "kube/client/kube_client.h"

namespace dynamod::controllers::graph {

// The hosts in a `.dockerconfigjson`, as images name them: "nvcr.io" for "https://nvcr.io/v2/".
[[nodiscard]] std::vector<std::string> registry_hosts(std::string_view docker_config);

class PullSecrets {
 public:
  // All outlive it.
  PullSecrets(client::KubeClient& client, Clock& clock, Log& log)
      : client_(client), clock_(clock), log_(log) {}

  // Read again when the last answer is older than a few seconds. Never fails: what cannot be read
  // is not there.
  [[nodiscard]] Task<std::vector<PullSecret>> of(std::string ns);

 private:
  struct Answer {
    SteadyTime at{};
    std::vector<PullSecret> secrets = {};
  };

  client::KubeClient& client_;
  Clock& clock_;
  Log& log_;
  std::map<std::string, Answer> answers_;
  bool told_ = false;
};

}  // namespace dynamod::controllers::graph
