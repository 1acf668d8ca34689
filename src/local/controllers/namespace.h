// core/v1 Namespace, and the two objects that each namespace has from the start.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/metadata.h"
#include "local/controllers/workloads.h"

namespace dynamod::controllers::builtin {

struct NamespaceSpec {
  std::vector<std::string> finalizers = {};

  static constexpr void fields(auto&& field) { field("finalizers", &NamespaceSpec::finalizers); }
};

struct NamespaceStatus {
  std::string phase = {};
  WorkloadConditions conditions = {};

  static constexpr void fields(auto&& field) {
    field("phase", &NamespaceStatus::phase);
    field("conditions", &NamespaceStatus::conditions);
  }

  friend bool operator==(const NamespaceStatus&, const NamespaceStatus&) = default;
};

struct Namespace {
  static constexpr kube::ResourceType kType{"", "v1", "namespaces", "Namespace", false};

  kube::ObjectMeta metadata = {};
  NamespaceSpec spec = {};
  NamespaceStatus status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &Namespace::metadata);
    field("spec", &Namespace::spec);
    field("status", &Namespace::status);
  }
};

struct ServiceAccount {
  static constexpr kube::ResourceType kType{"", "v1", "serviceaccounts", "ServiceAccount"};

  kube::ObjectMeta metadata = {};

  static constexpr void fields(auto&& field) { field("metadata", &ServiceAccount::metadata); }
};

struct ConfigMap {
  static constexpr kube::ResourceType kType{"", "v1", "configmaps", "ConfigMap"};

  kube::ObjectMeta metadata = {};
  std::map<std::string, std::string> data = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &ConfigMap::metadata);
    field("data", &ConfigMap::data);
  }
};

}  // namespace dynamod::controllers::builtin
