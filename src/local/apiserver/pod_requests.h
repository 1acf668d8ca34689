// The sub-resources of pods that reach into containers: log, exec, attach and portforward. Which
// pod and container is meant is decided here; `PodStreams` has the bytes.
#pragma once

#include <string_view>

#include "local/apiserver/api_request.h"

namespace dynamod::apiserver {

[[nodiscard]] bool reaches_into_pod(const Route& route);
// Whether it takes over the connection. Like Kubernetes since 1.35, these want the right to
// `create` whatever the method is: a WebSocket begins with GET.
[[nodiscard]] bool upgrades_connection(const Route& route);

class PodRequests {
 public:
  // `core` outlives the object and every stream it gives out.
  explicit PodRequests(const Core& core) : core_(core) {}

  // A request for which reaches_into_pod().
  [[nodiscard]] HandlerTask handle(RequestPtr request) const;

 private:
  struct Target;

  [[nodiscard]] Outcome<Target> find(const ApiRequest& request) const;
  [[nodiscard]] HandlerTask log(RequestPtr request) const;
  [[nodiscard]] HandlerTask exec(RequestPtr request) const;
  [[nodiscard]] HandlerTask port_forward(RequestPtr request) const;

  const Core& core_;
};

}  // namespace dynamod::apiserver
