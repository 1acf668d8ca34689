// Lists the objects of one kind.
#include "cli/plugin/cluster_names.h"

#include <utility>

#include "kube/client/kube_contexts.h"
#include "ui/plugin/base_models.h"

namespace dynamod::plugin {

namespace {

constexpr kube::ResourceType kNamespaceType{"", "v1", "namespaces", "Namespace", false};
constexpr kube::ResourceType kSecretType{"", "v1", "secrets", "Secret"};

struct NamedObject {
  kube::ObjectMeta metadata = {};

  static constexpr void fields(auto&& field) { field("metadata", &NamedObject::metadata); }
};

Async<std::vector<std::string>> object_names(client::KubeClient& client, kube::ResourceType type,
                                             std::string ns) {
  const auto sink = std::make_shared<client::detail::Collected<NamedObject>>(client.texts());
  const client::ListQuery query{.ns = std::move(ns)};
  CO_CHECK(co_await client.list(type, query, sink));
  std::vector<std::string> names;
  for (const NamedObject& object : sink->items) names.emplace_back(object.metadata.name);
  co_return names;
}

}  // namespace

Async<std::vector<std::string>> names_to_complete(Session& session, Completes source) {
  if (source == Completes::kNothing || source == Completes::kFiles)
    co_return std::vector<std::string>();
  if (source == Completes::kContexts)
    co_return client::context_names(session.files(), session.env(), session.commands().kubeconfig);
  CO_CHECK(co_await session.connect());
  if (source == Completes::kBaseModels)
    co_return co_await ui::find_base_models(session.client(), session.ns());
  if (source == Completes::kNamespaces)
    co_return co_await object_names(session.client(), kNamespaceType, "");
  const kube::ResourceType type =
      source == Completes::kSecrets ? kSecretType : kinds::DynamoModel::kType;
  co_return co_await object_names(session.client(), type, session.ns());
}

}  // namespace dynamod::plugin
