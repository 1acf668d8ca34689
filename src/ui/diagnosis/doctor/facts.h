// What `doctor` knows about an installation, and how it is read from a cluster.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "kube/pod.h"
#include "ui/diagnosis/doctor/permissions.h"
#include "ui/diagnosis/doctor/platform.h"
#include "ui/diagnosis/doctor/slot_check.h"

namespace dynamod::diagnosis {

struct PodHealth {
  kube::ObjectKey pod = {};
  std::string unready = {};  // why it is not ready; it is not called then
  Result<> answer = {};      // The pod is called through a port-forward.
};

// With 16 calls at a time, 200 silent pods take about a minute.
inline constexpr std::size_t kCalledPodsMax = 200;

struct PodsHealth {
  std::vector<PodHealth> pods = {};
  std::optional<Error> unread = {};
  SlotCosts slot_costs = {};
};

struct InstallationFacts {
  std::string server = {};
  std::string ns = {};     // the user's
  std::string scope = {};  // Workers and gateways are listed in this namespace; "" means all.
  WallTime now = {};
  Result<json::value> version = {};  // the API server's; after an error, nothing else is read
  Installation installation = {};
  // The CRDs and webhook configurations of the manifests, by name.
  std::map<std::string, Result<json::value>> objects = {};
  bool serves_models = true;
  bool is_namespace_terminating = false;  // the user's
  Listing webhook_slices = {};
  Result<> invalid_model_dry_run = {};  // only admission refuses this model
  Result<> graph_dry_run = {};
  std::string user = {};
  std::vector<Review> operator_reviews = {};
  std::vector<Review> user_reviews = {};
  PodsHealth workers = {};
  PodsHealth gateways = {};
  PlatformFacts platform = {};
  std::set<kube::ObjectKey> unreachable = {};   // workers that the operator reports so
  std::vector<view::Attention> attention = {};  // The caller copies it from a view of `scope`.
  std::string unasked_frontend = {};            // It comes from the same view.
  std::vector<view::Base> bases = {};           // So do the base models and the waking workers.
  std::set<kube::ObjectKey> waking_workers = {};
};

// It changes nothing: its only writes are dry runs and access reviews.
[[nodiscard]] Task<InstallationFacts> gather_installation_facts(ClusterReader& reader,
                                                                std::string ns, std::string scope);

// Whether the API server calls the operator's webhooks.
[[nodiscard]] bool has_webhooks(const InstallationFacts& facts);

}  // namespace dynamod::diagnosis
