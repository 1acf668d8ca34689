// Token keys from the cluster's own OIDC issuer, for clusters whose API server does not publish the
// key that signs projected tokens. A caller's token never decides which issuer is asked.
#pragma once

#include <functional>
#include <string>

#include "base/document/json.h"
#include "http/transport.h"

namespace dynamod::agent {

inline constexpr std::string_view kDiscoveryPath = "/.well-known/openid-configuration";

class IssuerKeys {
 public:
  struct Services {
    std::function<Async<json::value>()> discovery;  // GET kDiscoveryPath of the API server
    std::function<Async<std::string>()> own_token;  // "" if the agent has none
    http::Transport& web;                           // outlives the object
  };

  explicit IssuerKeys(Services services) : services_(std::move(services)) {}

  // The issuer's key set. Returns null without a request if `published`, the API server's key set,
  // has the key of the agent's own token: the issuer is then neither needed nor trusted.
  [[nodiscard]] Async<json::value> fetch(json::value published);

 private:
  Async<json::value> fetch_from(std::string issuer);
  Async<json::value> get(std::string address);

  Services services_;
};

}  // namespace dynamod::agent
