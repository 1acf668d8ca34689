// apps/v1 ControllerRevision: the templates that a StatefulSet or a DaemonSet had, for
// `kubectl rollout history` and `undo`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "kube/client/kube_client.h"
#include "kube/metadata.h"
#include "kube/runtime/informer.h"
#include "local/controllers/pod.h"

namespace dynamod::controllers::builtin {

// On pods: the revision they were made from.
inline constexpr const char* kRevisionLabel = "controller-revision-hash";

struct ControllerRevision {
  static constexpr kube::ResourceType kType{"apps", "v1", "controllerrevisions",
                                            "ControllerRevision"};

  kube::ObjectMeta metadata = {};
  json::value data = {};  // a patch of the owner: {"spec": {"template": ...}}
  std::int64_t revision = 0;

  static constexpr void fields(auto&& field) {
    field("metadata", &ControllerRevision::metadata);
    field("data", &ControllerRevision::data);
    field("revision", &ControllerRevision::revision, kube::kRequired);
  }
};

using RevisionPtr = std::shared_ptr<const ControllerRevision>;

struct RevisionPlan {
  std::string name = {};                 // of the newest
  bool create = false;                   // it is not there yet
  RevisionPtr renew = {};                // it serves again: it gets the next number
  std::int64_t revision = 0;             // that of the newest
  std::vector<RevisionPtr> remove = {};  // beyond the limit, and without pods
};

// What the owner's history looks like when `pod_template` is its newest.
struct RevisionWorld {
  const kube::ObjectMeta& owner;
  const json::value& pod_template;
  std::vector<RevisionPtr> known = {};
  std::vector<std::string> live = {};  // names that pods have
  std::int32_t limit = 10;
};

// The revisions that pods were made from.
[[nodiscard]] std::vector<std::string> live_revisions(const Pods& pods);

[[nodiscard]] RevisionPlan plan_revisions(const RevisionWorld& world);

// Carries a plan out. Both outlive the call.
struct RevisionWriter {
  client::KubeClient& client;
  runtime::Informer<ControllerRevision>& revisions;
};

// `owner` and `pod_template` are the world's.
[[nodiscard]] Async<> write_revisions(RevisionWriter writer, RevisionPlan plan,
                                      ControllerRevision newest);

// The newest revision as it is written for an owner of this type.
[[nodiscard]] ControllerRevision revision_of(const kube::ResourceType& type,
                                             const RevisionWorld& world, const RevisionPlan& plan);

}  // namespace dynamod::controllers::builtin
