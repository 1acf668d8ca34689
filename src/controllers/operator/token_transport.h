// Adds the operator's token to the calls of a WorkerClient. Only a worker that has asked for a
// token gets one, and always that of its pod's namespace, whatever it asks for.
#pragma once

#include <map>
#include <string>

#include "controllers/operator/agent_tokens.h"
#include "http/transport.h"

namespace dynamod::cli {

class TokenTransport final : public http::Transport {
 public:
  // `clock`, `next` and `client` outlive it. `account` is the operator's own.
  TokenTransport(Clock& clock, http::Transport& next, client::KubeClient& client,
                 kube::ObjectKey account);

  // A request that is refused for having no token has had no effect, and is sent again with one.
  // If the operator cannot get a token, the answer is a refusal with the reason AgentDenied.
  [[nodiscard]] Async<http::Response> send(Url peer, http::Request request,
                                           http::SendOptions options) override;

 private:
  struct Call {
    Url peer;
    http::Request request;
    http::SendOptions options;
    std::string name_space;
    std::string worker;  // the key of `challengers_`
  };

  Async<http::Response> send_without_token(Call call);
  Async<http::Response> send_with_token(Call call);
  void forget_unused();

  Clock& clock_;
  http::Transport& next_;
  AgentTokens tokens_;
  std::map<std::string, SteadyTime> challengers_;  // Maps each worker to the time of its last call.
  SteadyTime swept_at_;
};

}  // namespace dynamod::cli
