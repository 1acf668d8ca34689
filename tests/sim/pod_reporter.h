// What the API server gets from the kubelets and the EndpointSlice controller, in every simulation
// of a cluster. The callers run the pods' processes.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/system/clock.h"
#include "testing/scripted_api.h"
#include "testing/sim_loop.h"

namespace dynamod::sim {

inline constexpr const char* kNamespace = "prod";

struct PodState {
  std::string ip;
  std::map<std::string, std::size_t> restarts;  // of each container
  bool are_containers_ready = true;
  bool is_ready = true;
};

class PodReporter {
 public:
  // Both outlive it. The slices follow a change within `slice_lag_max`.
  PodReporter(testing::SimLoop& loop, testing::ScriptedApi& api, Duration slice_lag_max)
      : loop_(loop), api_(api), slice_lag_max_(slice_lag_max) {}

  // Creates a worker pod of the base model, without a status. Returns its UID.
  std::string create(const std::string& name, const std::string& base, json::object labels,
                     json::object spec);
  // Keeps the conditions of other writers. Does nothing if the pod is gone.
  void report(const std::string& name, const PodState& state);
  // The pod is terminating until remove().
  void terminate(const std::string& name);
  void remove(const std::string& name);

  // The slices give the pod this address from now on, whatever its own is.
  void misplace(const std::string& name, const std::string& address);
  // Call after a write of a Service.
  void update_slices_soon();

 private:
  void update_slices();
  // Returns the slices' names.
  std::vector<std::string> write_slices(const json::value& service);
  [[nodiscard]] json::object slice_endpoint(const json::value& pod) const;

  testing::SimLoop& loop_;
  testing::ScriptedApi& api_;
  Duration slice_lag_max_;
  std::map<std::string, std::string> misplaced_;  // addresses by pod name
};

// Whether the pod has this condition with the status True.
[[nodiscard]] bool has_true_condition(const json::value& pod, std::string_view type);

}  // namespace dynamod::sim
