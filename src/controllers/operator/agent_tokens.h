// The operator's tokens for agents: one for each namespace, from a TokenRequest for its own
// ServiceAccount. A token is requested only when a call needs it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/async_mutex.h"
#include "base/system/clock_jumps.h"
#include "kube/client/kube_client.h"

namespace dynamod::cli {

inline constexpr Duration kAgentTokenLifetime = std::chrono::minutes(10);  // Kubernetes' minimum
// Between two TokenRequests for one namespace, after a failure or an agent's refusal.
inline constexpr Duration kTokenRequestPause = std::chrono::seconds(10);
inline constexpr Duration kTokenRequestLimit = std::chrono::seconds(10);

class AgentTokens {
 public:
  // `clock` and `client` outlive the object. Without a name in `account` there are no tokens.
  AgentTokens(Clock& clock, client::KubeClient& client, kube::ObjectKey account);

  // From half of a token's life on, one call renews it while the others keep using it. Calls wait
  // for each other only if their namespace has no valid token. The error names the next step.
  [[nodiscard]] Async<std::string> get(std::string name_space);

  // Renews the namespace's token early: the cluster may have withdrawn its key.
  void note_refusal(const std::string& name_space);
  // Drops the tokens that have expired.
  void forget_expired();

 private:
  struct Entry {
    std::string token;
    Error failure;  // The last failed request returned this.
    SteadyTime requested_at = {};
    SteadyTime renew_at = {};
    SteadyTime usable_until = {};
    AsyncMutex requesting;
  };

  Task<> renew(std::string name_space, std::shared_ptr<Entry> entry);
  Async<std::string> request(std::string name_space);

  Clock& clock_;
  base::ClockJumps jumps_{clock_};
  client::KubeClient& client_;
  kube::ObjectKey account_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;  // The key is the namespace.
};

}  // namespace dynamod::cli
