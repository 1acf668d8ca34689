// Asking a container something, once: a probe, or a lifecycle hook. When to ask and what follows
// from the answers is in pod_probes.h.
#pragma once

#include <memory>
#include <string>

#include "http/client/dialer.h"
#include "http/transport.h"
#include "local/node/pod_runtime.h"
#include "local/node/pod_spec.h"

namespace dynamod::node {

inline constexpr std::size_t kProbeOutputMax = std::size_t{10} << 10;  // as kubelet keeps

struct ProbeAnswer {
  bool success = false;
  std::string output = {};  // kubelet's words: "HTTP probe failed with statuscode: 503"
};

// The container that is asked.
struct ProbeTarget {
  std::string pod_ip = {};
  std::string run_id = {};
  std::shared_ptr<PodSupervisor> supervisor = {};
};

class Prober {
 public:
  // All outlive it. `transport` checks no certificates.
  Prober(Clock& clock, http::Transport& transport, http::Dialer& dialer)
      : clock_(clock), transport_(transport), dialer_(dialer) {}

  [[nodiscard]] Task<ProbeAnswer> ask(Handler handler, ProbeTarget target, Duration limit);

 private:
  Async<ProbeAnswer> ask_now(Handler handler, ProbeTarget target, Duration limit);
  Async<ProbeAnswer> ask_http(Handler handler, ProbeTarget target, Duration limit);
  static Async<ProbeAnswer> ask_exec(Handler handler, ProbeTarget target);

  Clock& clock_;
  http::Transport& transport_;
  http::Dialer& dialer_;
};

}  // namespace dynamod::node
