// Which EndpointSlices a Service has: its pods, what they say of themselves, at most a hundred in a
// slice, with as few changes of the slices that exist as possible. Pure.
#pragma once

#include <memory>
#include <vector>

#include "local/controllers/pod.h"
#include "local/controllers/services.h"

namespace dynamod::controllers::builtin {

inline constexpr std::size_t kSliceEndpointsMax = 100;  // as Kubernetes' default
inline constexpr std::string_view kManagedByLabel = "endpointslice.kubernetes.io/managed-by";
inline constexpr std::string_view kSliceController = "endpointslice-controller.k8s.io";

using SlicePtr = std::shared_ptr<const EndpointSlice>;

struct SlicePlan {
  struct Change {
    SlicePtr before;
    EndpointSlice now;
  };

  std::vector<EndpointSlice> create = {};
  std::vector<Change> change = {};
  std::vector<SlicePtr> remove = {};
};

// `pods` are those of the Service's selector, `slices` those that this controller manages.
[[nodiscard]] SlicePlan plan_slices(const Service& service, const Pods& pods,
                                    const std::vector<SlicePtr>& slices);

// The selector is there and matches. A Service without one has the endpoints its user gives it.
[[nodiscard]] bool selects(const Service& service, const Pod& pod);

// Has an address and has not ended.
[[nodiscard]] bool has_endpoint(const Pod& pod);

// Ports whose name a pod does not have are left out.
[[nodiscard]] std::vector<EndpointPort> ports_of(const Service& service, const Pod& pod);

}  // namespace dynamod::controllers::builtin
