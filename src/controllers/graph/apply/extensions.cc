// The table of extensions, and the request that tests one.
#include "controllers/graph/apply/extensions.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "controllers/graph/render/disruption_budget.h"
#include "controllers/graph/render/render_graph.h"
#include "kinds/graph/graph_validation.h"

namespace dynamod::controllers::graph {

namespace {

struct Extension {
  kube::ResourceType type;
  bool (*is_needed_by)(const kinds::DynamoGraphDeployment&);
  std::string_view field;
  std::string_view remedy;
};

bool has_groups(const kinds::DynamoGraphDeployment& graph) {
  return std::ranges::any_of(graph.spec.components,
                             [](const kinds::Component& one) { return one.multinode.has_value(); });
}

constexpr Extension kExtensions[] = {
    {kDisruptionBudgets, wants_budgets, kinds::kDisruptionBudgetAnnotation,
     "remove the annotation"},
    // The graph's controller asks for it, because the need depends on what already runs.
    {kNetworkPolicies, [](const kinds::DynamoGraphDeployment& /*graph*/) { return false; },
     "a frontend behind API keys", "enable that API"},
    {kLeaderWorkerSets, has_groups, "multinode",
     "install the LeaderWorkerSet controller (https://lws.sigs.k8s.io)"},
    {kInferencePools,
     [](const kinds::DynamoGraphDeployment& graph) { return has_component_of(graph, kinds::kEpp); },
     "the type epp",
     "install the Gateway API Inference Extension "
     "(https://gateway-api-inference-extension.sigs.k8s.io)"}};

const Extension& extension_of(const kube::ResourceType& type) {
  DYN_ASSERT(is_extension(type));
  return *std::ranges::find(kExtensions, type, &Extension::type);
}

}  // namespace

bool is_extension(const kube::ResourceType& type) {
  return std::ranges::find(kExtensions, type, &Extension::type) != std::end(kExtensions);
}

std::vector<kube::ResourceType> extensions_needed(const kinds::DynamoGraphDeployment& graph) {
  std::vector<kube::ResourceType> types;
  for (const Extension& extension : kExtensions)
    if (extension.is_needed_by(graph)) types.push_back(extension.type);
  return types;
}

std::string missing_extension_text(const kube::ResourceType& type) {
  const Extension& extension = extension_of(type);
  return fmt::format("{} needs the CRD {}, which this cluster does not have: {}", extension.field,
                     type.resource_name(), extension.remedy);
}

Async<> probe_extension(client::KubeClient* client, kube::ResourceType type, std::string ns) {
  client::RawCall call{.method = "GET", .target = type.collection_path(ns) + "?limit=1"};
  const auto answer = co_await client->call(std::move(call));
  if (answer) co_return Result<>{};
  Error error = answer.error();
  if (error.kind == Error::Kind::kNotFound) error.message = missing_extension_text(type);
  if (error.kind == Error::Kind::kForbidden)
    error.message = fmt::format(
        "{} needs permissions on {}, which the operator does not have: apply the current "
        "`dynamod manifests` or chart",
        extension_of(type).field, type.resource_name());
  co_return std::unexpected(std::move(error));
}

bool needs_installation(const Error& error) {
  return error.kind == Error::Kind::kNotFound || error.kind == Error::Kind::kForbidden;
}

}  // namespace dynamod::controllers::graph
