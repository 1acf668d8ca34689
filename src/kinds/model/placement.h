// A DynamoModel's spec.placement and status.accepted.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/text/text.h"
#include "kube/fields.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::kinds {

enum class PlacementPolicy : std::uint8_t { kAll, kReplicas, kOnDemand };

inline constexpr kube::EnumName<PlacementPolicy> kPlacementPolicyNames[] = {
    {PlacementPolicy::kAll, "All"},
    {PlacementPolicy::kReplicas, "Replicas"},
    {PlacementPolicy::kOnDemand, "OnDemand"}};

constexpr std::span<const kube::EnumName<PlacementPolicy>> enum_names(PlacementPolicy /*policy*/) {
  return kPlacementPolicyNames;
}

struct Placement {
  PlacementPolicy policy = PlacementPolicy::kAll;
  std::optional<std::int32_t> replicas = {};
  std::optional<std::int32_t> max_replicas = {};

  // The scale subresource bypasses the webhook and the defaults, so `policy` may be absent.
  static constexpr kube::SchemaRule kRules[] = {
      {"!has(self.replicas) || (has(self.policy) && self.policy != 'All')",
       "replicas needs policy Replicas or OnDemand"},
      {"!has(self.maxReplicas) || (has(self.policy) && self.policy == 'OnDemand')",
       "maxReplicas needs policy OnDemand"},
      {"!has(self.maxReplicas) || !has(self.replicas) || self.replicas <= self.maxReplicas",
       "replicas must not exceed maxReplicas"}};

  // The number of copies that are always loaded. Not meaningful for kAll.
  [[nodiscard]] std::int32_t kept_copies() const {
    return replicas.value_or(policy == PlacementPolicy::kReplicas ? 1 : 0);
  }

  static constexpr void fields(auto&& field) {
    field("maxReplicas", &Placement::max_replicas, kube::kOptional,
          "For OnDemand: the most copies that requests may cause. Default: no limit.",
          {.minimum = 1});
    field("policy", &Placement::policy, kube::kOptional,
          "All: on every worker. Replicas: on a number of workers. OnDemand: also wherever "
          "requests need it.",
          {.default_json = "\"All\""});
    field("replicas", &Placement::replicas, kube::kOptional,
          "How many copies are always loaded. Default: 1 for Replicas, 0 for OnDemand.",
          {.minimum = 0});
  }

  friend bool operator==(const Placement&, const Placement&) = default;
};

// The version of an adapter that the operator has validated. Gateways never serve a bare spec.
struct AcceptedVersion {
  std::string model_name = {};
  std::string source_hash = {};
  std::string revision = {};
  std::string digest = {};
  std::string secret_name = {};
  std::vector<std::string> allowed_prefixes = {};
  Text integrity = {};
  Text signers_hash = {};
  bool loads_denied = false;
  std::optional<PlacementPolicy> policy = {};
  std::optional<std::int32_t> max_replicas = {};
  std::vector<std::string> within = {};

  // Those of a load on demand: the verified digest stands in for the keys.
  [[nodiscard]] lora::SourceTerms terms() const {
    return {.secret = secret_name, .digest = digest, .allowed = allowed_prefixes, .within = within};
  }

  static constexpr void fields(auto&& field) {
    field("allowedPrefixes", &AcceptedVersion::allowed_prefixes, kube::kOptional,
          "The part of the allow-list that binds the source's redirects, symbolic links and "
          "addresses.");
    field("digest", &AcceptedVersion::digest, kube::kOptional,
          "The content that every agent loads. It is absent until an agent has read the files.");
    field("integrity", &AcceptedVersion::integrity, kube::kOptional,
          "A hash of the pinned digest and the keys that the content was checked against.");
    field("loadsDenied", &AcceptedVersion::loads_denied, kube::kOptional,
          "True if the source policy no longer allows this version. Gateways then use the loaded "
          "copies, and load no others.");
    field("maxReplicas", &AcceptedVersion::max_replicas, kube::kOptional,
          "With policy OnDemand: the most copies that requests may cause.");
    field("modelName", &AcceptedVersion::model_name, kube::kRequired,
          "The name under which it is served.");
    field("policy", &AcceptedVersion::policy, kube::kOptional,
          "The placement policy in force. Where it is absent, as for a canary, that of the spec "
          "applies.");
    field("revision", &AcceptedVersion::revision, kube::kOptional,
          "What the source had when this version was read: the hub's commit, or a hash of the "
          "source's file list.");
    field("secretName", &AcceptedVersion::secret_name, kube::kOptional,
          "The Secret with which agents read the source.");
    field("signersHash", &AcceptedVersion::signers_hash, kube::kOptional,
          "SHA-256 of the source policy's signers, if the content was checked against them.");
    field("sourceHash", &AcceptedVersion::source_hash, kube::kRequired,
          "SHA-256 of the source's URI.");
    field("within", &AcceptedVersion::within, kube::kOptional,
          "The prefixes of spec.source.within that apply to this version.");
  }

  friend bool operator==(const AcceptedVersion&, const AcceptedVersion&) = default;
};

}  // namespace dynamod::kinds
