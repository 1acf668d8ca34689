// Which caller may use which route of an agent. Pure.
//
// Probes and metrics are open to everyone, and so is the drain route, which then only waits: the
// kubelet has no token. The list of adapters is open on loopback, which includes a port-forward and
// a service mesh's proxy. The holdings stream has hashes of prompts and session IDs, from which its
// readers can confirm a guessed prompt.
#pragma once

#include <cstdint>
#include <string_view>

#include "http/message.h"

namespace dynamod::agent {

enum class Caller : std::uint8_t {
  kAnonymous,
  kLoopback,  // anonymous, from the pod itself or through a port-forward
  kOperator,
  kGateway,
  kPeer,  // another worker's agent
};

enum class Route : std::uint8_t {
  kProbe,            // health and metrics, of the agent and of its engine
  kDrain,            // the guard reduces it to a wait
  kList,             // GET /v1/loras
  kControl,          // load, unload, resolve, revoke, and orders for base weights
  kEnsure,           // a load on demand; the operator loads canaries with it
  kPlacement,        // holdings, shares, and inference with a gateway's headers
  kDirectInference,  // This is inference without a gateway's headers.
  kFiles,            // cached files, for peers
  kOther,
};

// Who may send Route::kDirectInference.
enum class DirectInference : std::uint8_t {
  kGatewayOnly,
  kOpen,  // the mock engine, which has no port of its own for them
};

[[nodiscard]] Route route_of(const http::Request& request);
// kLoopback or kAnonymous. `peer` is that of http::Request.
[[nodiscard]] Caller caller_without_token(std::string_view peer);
[[nodiscard]] bool is_permitted(Route route, Caller caller, DirectInference direct);
// An agent without --agent-auth knows a caller only by its address. Others than loopback may use
// no route that loads or unloads.
[[nodiscard]] bool is_permitted_without_auth(Route route, Caller caller);

}  // namespace dynamod::agent
