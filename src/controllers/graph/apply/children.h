// Live copies of the objects that are made for graphs, of any kind, and of their pods.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "controllers/graph/render/wanted.h"
#include "kube/pod.h"
#include "kube/runtime/informer.h"

namespace dynamod::controllers::graph {

// What any of them holds; the parts that its kind does not have are null.
struct Child {
  kube::ObjectMeta metadata = {};
  json::value spec = {};
  json::value rules = {};
  json::value role_ref = {};
  json::value subjects = {};
  json::value status = {};

  static constexpr void fields(auto&& field) {
    field("metadata", &Child::metadata);
    field("spec", &Child::spec);
    field("rules", &Child::rules);
    field("roleRef", &Child::role_ref);
    field("subjects", &Child::subjects);
    field("status", &Child::status);
  }
};

using ChildPtr = std::shared_ptr<const Child>;

template <const kube::ResourceType& kResource>
struct ChildOf : Child {
  static constexpr kube::ResourceType kType = kResource;
};

class Children {
 public:
  // `name_space` "" is all of them. Objects are found by the labels that rendering gives them.
  Children(const runtime::InformerServices& services, const std::string& name_space);

  // Null `before`: new; null `now`: gone.
  using OnChange = std::function<void(const kube::ResourceType& type, const ChildPtr& before,
                                      const ChildPtr& now)>;
  void on_change(const OnChange& handler);

  void start();
  Task<> stop();
  Task<> wait_synced();

  // An extension (extensions.h) is watched only after this has succeeded, so a cluster without it
  // gets no repeated requests. The errors are those of probe_extension(), and kUnavailable.
  [[nodiscard]] Async<> watch_extension(kube::ResourceType type);

  // Null when there is none, and for kinds that are not watched (claims).
  [[nodiscard]] ChildPtr find(const kube::ResourceType& type, const kube::ObjectKey& key) const;
  // What a write of ours returned: the copy holds it at once.
  void note_write(const kube::ResourceType& type, const json::value& written);

  // As find(), and null if the object's controller is not `owner`.
  [[nodiscard]] ChildPtr find_owned(const kube::ResourceType& type, const kube::ObjectKey& key,
                                    const kube::ObjectMeta& owner) const;
  [[nodiscard]] std::vector<ChildPtr> sets_of(const kube::ObjectMeta& owner) const;

  runtime::Informer<kube::Pod> pods;        // of Deployments; index kByComponent
  runtime::Informer<kube::Pod> group_pods;  // of LeaderWorkerSets; the same index

 private:
  void for_each(const auto& visit);
  template <class T>
  Async<> watch_on_demand(runtime::Informer<T>* informer);

  client::KubeClient& client_;
  std::string name_space_;
  std::set<std::string_view> started_on_demand_;  // plurals
  runtime::Informer<ChildOf<kDeployments>> deployments_;
  runtime::Informer<ChildOf<kServices>> services_;
  runtime::Informer<ChildOf<kIngresses>> ingresses_;
  runtime::Informer<ChildOf<kServiceAccounts>> accounts_;
  runtime::Informer<ChildOf<kRoles>> roles_;
  runtime::Informer<ChildOf<kRoleBindings>> bindings_;
  runtime::Informer<ChildOf<kLeaderWorkerSets>> sets_;
  runtime::Informer<ChildOf<kInferencePools>> pools_;
  runtime::Informer<ChildOf<kDisruptionBudgets>> budgets_;
  runtime::Informer<ChildOf<kNetworkPolicies>> policies_;
};

// Index of pods. Values: "<namespace>/<workload>".
inline constexpr const char* kByComponent = "component";
// Index of component deployments, adapters and LeaderWorkerSets. Values: their controller's uid.
inline constexpr const char* kByOwner = "owner";

template <class T>
std::vector<std::string> owner_uid(const T& object) {
  const kube::OwnerReference* owner = object.metadata.controller_owner();
  return owner == nullptr ? std::vector<std::string>{} : std::vector{owner->uid};
}

// The LeaderWorkerSet of one of `group_pods`.
[[nodiscard]] kube::ObjectKey set_of_pod(const kube::ObjectMeta& pod);

}  // namespace dynamod::controllers::graph
