// core/v1 Service and discovery.k8s.io/v1 EndpointSlice, with all that our slices say;
// kube/service.h holds what clients of them need.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "kube/metadata.h"
#include "kube/service.h"

namespace dynamod::controllers::builtin {

struct ServicePort {
  std::string name = {};
  std::string protocol = {};
  std::optional<std::string> app_protocol = {};
  std::int32_t port = 0;
  json::value target_port = {};  // a number or a port's name

  static constexpr void fields(auto&& field) {
    field("name", &ServicePort::name);
    field("protocol", &ServicePort::protocol);
    field("appProtocol", &ServicePort::app_protocol);
    field("port", &ServicePort::port);
    field("targetPort", &ServicePort::target_port);
  }
};

struct ServiceSpec {
  std::string type = {};
  std::string cluster_ip = {};  // "None" for a headless Service
  bool publish_not_ready_addresses = false;
  kube::Labels selector = {};
  std::vector<std::string> ip_families = {};
  std::vector<ServicePort> ports = {};

  static constexpr void fields(auto&& field) {
    field("type", &ServiceSpec::type);
    field("clusterIP", &ServiceSpec::cluster_ip);
    field("publishNotReadyAddresses", &ServiceSpec::publish_not_ready_addresses);
    field("selector", &ServiceSpec::selector);
    field("ipFamilies", &ServiceSpec::ip_families);
    field("ports", &ServiceSpec::ports);
  }
};

struct Service {
  static constexpr kube::ResourceType kType{"", "v1", "services", "Service"};

  kube::ObjectMeta metadata = {};
  ServiceSpec spec = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &Service::metadata);
    field("spec", &Service::spec);
  }
};

struct EndpointPort {
  std::optional<std::string> name = {};  // "" is written, as Kubernetes does
  std::optional<std::string> protocol = {};
  std::optional<std::int32_t> port = {};
  std::optional<std::string> app_protocol = {};

  static constexpr void fields(auto&& field) {
    field("name", &EndpointPort::name);
    field("protocol", &EndpointPort::protocol);
    field("port", &EndpointPort::port);
    field("appProtocol", &EndpointPort::app_protocol);
  }

  friend auto operator<=>(const EndpointPort&, const EndpointPort&) = default;
};

struct EndpointConditions {
  std::optional<bool> ready = {};
  std::optional<bool> serving = {};
  std::optional<bool> terminating = {};

  static constexpr void fields(auto&& field) {
    field("ready", &EndpointConditions::ready);
    field("serving", &EndpointConditions::serving);
    field("terminating", &EndpointConditions::terminating);
  }

  friend bool operator==(const EndpointConditions&, const EndpointConditions&) = default;
};

struct Endpoint {
  std::vector<std::string> addresses = {};
  EndpointConditions conditions = {};
  std::string hostname = {};
  kube::EndpointTarget target_ref = {};
  std::string node_name = {};

  static constexpr void fields(auto&& field) {
    field("addresses", &Endpoint::addresses);
    field("conditions", &Endpoint::conditions);
    field("hostname", &Endpoint::hostname);
    field("targetRef", &Endpoint::target_ref);
    field("nodeName", &Endpoint::node_name);
  }

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

struct EndpointSlice {
  static constexpr kube::ResourceType kType{"discovery.k8s.io", "v1", "endpointslices",
                                            "EndpointSlice"};

  kube::ObjectMeta metadata = {};
  std::string address_type = {};  // "IPv4" or "IPv6"
  std::vector<Endpoint> endpoints = {};
  std::vector<EndpointPort> ports = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &EndpointSlice::metadata);
    field("addressType", &EndpointSlice::address_type);
    field("endpoints", &EndpointSlice::endpoints);
    field("ports", &EndpointSlice::ports);
  }
};

}  // namespace dynamod::controllers::builtin
