// What Dynamo's API has for Grove, several nodes, gateways and previews. dynamod keeps these fields
// as they are and refuses graphs that use them (graph_validation.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "kube/fields.h"

namespace dynamod::kinds {

inline constexpr std::string_view kTopologyDomainPattern = "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$";
// Any JSON object.
inline constexpr std::string_view kFreeObject = R"({"type":"object"})";
inline constexpr std::string_view kStringSet = R"({"x-kubernetes-list-type":"set"})";

struct ProviderOverride {
  std::string api_version = {};
  std::string target = {};
  json::value value = {};

  static constexpr void fields(auto&& field) {
    field("apiVersion", &ProviderOverride::api_version, kube::kRequired,
          "The version of the provider's API.", {.length_min = 1});
    field("target", &ProviderOverride::target, kube::kOptional, "The object that is changed.");
    field("value", &ProviderOverride::value, kube::kRequired,
          "The fields that are merged into the target.", {.more_json = kFreeObject});
  }

  friend bool operator==(const ProviderOverride&, const ProviderOverride&) = default;
};

inline constexpr std::string_view kMergeStrategies = R"({"enum":["override","strategic"]})";

struct ComponentRole {
  std::string name = {};
  std::optional<std::int32_t> replicas = {};
  json::value pod_template = {};
  std::optional<ProviderOverride> provider_override = {};

  static constexpr void fields(auto&& field) {
    field("name", &ComponentRole::name, kube::kRequired,
          "The name of the role, such as `leader` or `worker`.");
    field("replicas", &ComponentRole::replicas, kube::kOptional,
          "The number of pods with this role in each replica.");
    field("podTemplate", &ComponentRole::pod_template, kube::kOptional,
          "The template of the pods with this role.", {.more_json = kFreeObject});
    field("providerOverride", &ComponentRole::provider_override, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
  }

  friend bool operator==(const ComponentRole&, const ComponentRole&) = default;
};

struct MultinodeRole {
  std::optional<ProviderOverride> provider_override = {};

  static constexpr void fields(auto&& field) {
    field("providerOverride", &MultinodeRole::provider_override, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
  }

  friend bool operator==(const MultinodeRole&, const MultinodeRole&) = default;
};

struct Multinode {
  std::int32_t node_count = 2;
  std::optional<MultinodeRole> leader = {};
  std::optional<MultinodeRole> worker = {};

  static constexpr void fields(auto&& field) {
    field("nodeCount", &Multinode::node_count, kube::kOptional, "How many nodes one replica spans.",
          {.default_json = "2", .minimum = 2});
    field("leader", &Multinode::leader, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
    field("worker", &Multinode::worker, kube::kOptional,
          "The minimum number of available replicas. Only Grove uses it.");
  }

  friend bool operator==(const Multinode&, const Multinode&) = default;
};

// Of one component.
struct PackConstraint {
  std::string pack_domain = {};

  static constexpr void fields(auto&& field) {
    field("packDomain", &PackConstraint::pack_domain, kube::kRequired,
          "The level of the topology that all pods share.", {.pattern = kTopologyDomainPattern});
  }

  friend bool operator==(const PackConstraint&, const PackConstraint&) = default;
};

// Of a graph.
struct TopologyConstraint {
  std::string cluster_topology_name = {};
  std::string pack_domain = {};

  static constexpr void fields(auto&& field) {
    field("clusterTopologyName", &TopologyConstraint::cluster_topology_name, kube::kRequired,
          "The ClusterTopology that defines the levels.", {.length_min = 1});
    field("packDomain", &TopologyConstraint::pack_domain, kube::kOptional,
          "The level of the topology that all pods share.", {.pattern = kTopologyDomainPattern});
  }

  friend bool operator==(const TopologyConstraint&, const TopologyConstraint&) = default;
};

inline constexpr kube::SchemaRule kLabelKeyRules[] = {
    {"!self.contains('/') || self.split('/')[0].size() <= 253",
     "labelKey prefix must be 253 characters or less"},
};

struct KvTransferPolicy {
  std::string cluster_topology_name = {};
  std::string label_key = {};
  std::string domain = {};
  std::string enforcement = {};
  json::value preferred_weight = {};  // a number

  static constexpr kube::SchemaRule kRules[] = {
      {"(has(self.labelKey) && !has(self.clusterTopologyName)) || (!has(self.labelKey) && "
       "has(self.clusterTopologyName))",
       "exactly one of labelKey or clusterTopologyName is required"},
      {"!has(self.enforcement) || self.enforcement != 'preferred' || has(self.preferredWeight)",
       "preferredWeight is required when enforcement is preferred"},
      {"!has(self.preferredWeight) || (has(self.enforcement) && self.enforcement == 'preferred')",
       "preferredWeight may only be set when enforcement is preferred"},
  };

  static constexpr void fields(auto&& field) {
    field("clusterTopologyName", &KvTransferPolicy::cluster_topology_name, kube::kOptional,
          "The ClusterTopology that defines the domain.", {.length_min = 1});
    field("labelKey", &KvTransferPolicy::label_key, kube::kOptional,
          "The label of nodes that holds the domain.",
          {.pattern = "^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?"
                      "[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$",
           .length_min = 1,
           .length_max = 317,
           .rules = kLabelKeyRules});
    field("domain", &KvTransferPolicy::domain, kube::kRequired,
          "The topology domain within which KV blocks are transferred.",
          {.pattern = kTopologyDomainPattern});
    field("enforcement", &KvTransferPolicy::enforcement, kube::kOptional,
          "Whether other domains are excluded or only avoided.",
          {.default_json = R"("required")", .more_json = R"({"enum":["required","preferred"]})"});
    field("preferredWeight", &KvTransferPolicy::preferred_weight, kube::kOptional,
          "How strongly other domains are avoided.",
          {.more_json = R"({"type":"number","minimum":0,"maximum":1,
                            "x-kubernetes-preserve-unknown-fields":null})"});
  }

  friend bool operator==(const KvTransferPolicy&, const KvTransferPolicy&) = default;
};

struct GraphExperimental {
  std::optional<KvTransferPolicy> kv_transfer_policy = {};

  static constexpr void fields(auto&& field) {
    field("kvTransferPolicy", &GraphExperimental::kv_transfer_policy, kube::kOptional,
          "Limits the transfer of KV blocks to a topology domain.");
  }

  friend bool operator==(const GraphExperimental&, const GraphExperimental&) = default;
};

}  // namespace dynamod::kinds
