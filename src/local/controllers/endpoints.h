// core/v1 Endpoints: what EndpointSlices were before, still read by older clients.
#pragma once

#include <string>
#include <vector>

#include "local/controllers/pod.h"
#include "local/controllers/services.h"

namespace dynamod::controllers::builtin {

struct EndpointAddress {
  std::string ip = {};
  std::string hostname = {};
  std::string node_name = {};
  kube::EndpointTarget target_ref = {};

  static constexpr void fields(auto&& field) {
    field("ip", &EndpointAddress::ip);
    field("hostname", &EndpointAddress::hostname);
    field("nodeName", &EndpointAddress::node_name);
    field("targetRef", &EndpointAddress::target_ref);
  }

  friend bool operator==(const EndpointAddress&, const EndpointAddress&) = default;
};

struct EndpointSubset {
  std::vector<EndpointAddress> addresses = {};
  std::vector<EndpointAddress> not_ready_addresses = {};
  std::vector<EndpointPort> ports = {};

  static constexpr void fields(auto&& field) {
    field("addresses", &EndpointSubset::addresses);
    field("notReadyAddresses", &EndpointSubset::not_ready_addresses);
    field("ports", &EndpointSubset::ports);
  }

  friend bool operator==(const EndpointSubset&, const EndpointSubset&) = default;
};

struct Endpoints {
  static constexpr kube::ResourceType kType{"", "v1", "endpoints", "Endpoints"};

  kube::ObjectMeta metadata = {};
  std::vector<EndpointSubset> subsets = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &Endpoints::metadata);
    field("subsets", &Endpoints::subsets);
  }
};

// Ours, by this label.
inline constexpr std::string_view kEndpointsManagedBy = "endpoints.kubernetes.io/managed-by";
inline constexpr std::string_view kEndpointsController = "endpoint-controller";

// `pods` are those of the Service's selector.
[[nodiscard]] Endpoints plan_endpoints(const Service& service, const Pods& pods);

}  // namespace dynamod::controllers::builtin
