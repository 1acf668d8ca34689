// Live copies of the objects that are made for graphs, of any kind, and of their pods.
#pragma once

#include <functional>
#include <memory>
#include <string>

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

  // Null when there is none, and for kinds that are not watched (claims).
  [[nodiscard]] ChildPtr find(const kube::ResourceType& type, const kube::ObjectKey& key) const;
  // What a write of ours returned: the copy holds it at once.
  void note_write(const kube::ResourceType& type, const json::value& written);

  runtime::Informer<kube::Pod> pods;  // index kByComponent

 private:
  void for_each(const auto& visit);

  runtime::Informer<ChildOf<kDeployments>> deployments_;
  runtime::Informer<ChildOf<kServices>> services_;
  runtime::Informer<ChildOf<kIngresses>> ingresses_;
  runtime::Informer<ChildOf<kServiceAccounts>> accounts_;
  runtime::Informer<ChildOf<kRoles>> roles_;
  runtime::Informer<ChildOf<kRoleBindings>> bindings_;
};

// Index of pods. Values: "<namespace>/<component deployment>".
inline constexpr const char* kByComponent = "component";

}  // namespace dynamod::controllers::graph
