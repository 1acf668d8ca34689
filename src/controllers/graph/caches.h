// The live copies that graphs are handled from.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "controllers/graph/apply/children.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/graph/graph_scaling_adapter.h"
#include "kinds/graph/scaled_replicas.h"
#include "kube/runtime/informer.h"

namespace dynamod::controllers::graph {

using GraphPtr = std::shared_ptr<const kinds::DynamoGraphDeployment>;
using ComponentPtr = std::shared_ptr<const kinds::DynamoComponentDeployment>;
using AdapterPtr = std::shared_ptr<const kinds::DynamoGraphDeploymentScalingAdapter>;

// Index of graphs. Values: "<namespace>/<type>", for the component types with a shared account.
inline constexpr const char* kBySharedAccount = "account";
// Index of the component deployments that a graph made, and that a backup has restored without
// their owner. Values: "<namespace>/<graph>".
inline constexpr const char* kByFormerGraph = "former graph";

// Index of the graphs that choose Dynamo namespaces by hand, under the value "". A graph whose own
// namespace looks like a generation of another one is also listed under that other namespace.
inline constexpr const char* kByOtherNamespace = "other namespace";

class Caches {
 public:
  // `name_space` "" is all of them.
  Caches(const runtime::InformerServices& services, const std::string& name_space);

  // Any kind that rendering makes; null when there is none, or it is not watched.
  [[nodiscard]] ChildPtr find(const kube::ResourceType& type, const kube::ObjectKey& key) const;

  [[nodiscard]] static bool watches(const kube::ResourceType& type) { return type != kClaims; }

  // What a write of ours returned: the copy holds it at once.
  void note_write(const kube::ResourceType& type, const json::value& written);

  // Of the components whose scaling adapters exist.
  [[nodiscard]] kinds::ReplicaCounts scaled_replicas(
      const kinds::DynamoGraphDeployment& graph) const;

  runtime::Informer<kinds::DynamoGraphDeployment> graphs;
  runtime::Informer<kinds::DynamoComponentDeployment> components;
  runtime::Informer<kinds::DynamoGraphDeploymentScalingAdapter> adapters;
  Children children;
};

}  // namespace dynamod::controllers::graph
