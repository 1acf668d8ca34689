// Reads the annotation of worker pods, and of their templates.
#include "ui/plugin/base_models.h"

#include <set>

#include "base/document/json_fields.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/worker/idle_state.h"
#include "kube/pod.h"
#include "ui/workload_types.h"

namespace dynamod::ui {

namespace {

struct DeclaredBases final : client::ListSink {
  Result<> take(std::string_view item) override {
    TRY(const json::value workload, decode_json(item));
    if (!workload.is_object()) return {};
    const json::object& spec = object_in(workload.get_object(), "spec");
    names.emplace(text_at(spec, "modelRef.name"));
    names.emplace(
        text_in(object_at(spec, "template.metadata.annotations"), kinds::kBaseModelAnnotation));
    return {};
  }

  void start_over() override {}  // a name may be taken twice

  std::set<std::string> names;
};

}  // namespace

Task<std::set<std::string>> declared_base_models(client::KubeClient& client, std::string ns) {
  const auto sink = std::make_shared<DeclaredBases>();
  const client::ListQuery all{.ns = std::move(ns)};
  for (const kube::ResourceType& type : kWorkloadTypes) (void)co_await client.list(type, all, sink);
  sink->names.erase("");
  co_return sink->names;
}

Task<std::set<std::string>> idle_base_models(client::KubeClient& client, std::string ns) {
  std::set<std::string> names;
  const client::ListQuery all{.ns = std::move(ns)};
  const auto components = co_await client.list<kinds::DynamoComponentDeployment>(all);
  if (!components) co_return names;
  for (const kinds::DynamoComponentDeployment& component : *components) {
    const kinds::IdleState state = kinds::idle_state_of(component.metadata);
    if (component.spec.model_ref && state != kinds::IdleState::kAwake &&
        state != kinds::IdleState::kWakeFailed)
      names.insert(component.spec.model_ref->name);
  }
  co_return names;
}

Async<std::vector<std::string>> find_base_models(client::KubeClient& client, std::string ns) {
  const client::ListQuery workers{.ns = ns,
                                  .label_selector = std::string(kinds::kBaseModelHashLabel)};
  auto pods = co_await client.list<kube::Pod>(workers);
  if (!pods && pods.error().kind == Error::Kind::kForbidden) pods.emplace();
  if (!pods) co_return std::unexpected(pods.error());
  std::set<std::string> names = co_await idle_base_models(client, ns);
  for (const kube::Pod& pod : *pods)
    names.emplace(pod.metadata.annotation(kinds::kBaseModelAnnotation));
  names.erase("");
  if (names.empty()) {
    const client::ListQuery all{.ns = ns};
    CO_TRY(const auto models, co_await client.list<kinds::DynamoModel>(all));
    for (const kinds::DynamoModel& model : models) names.insert(model.spec.base_model_name);
  }
  if (names.empty()) names = co_await declared_base_models(client, ns);
  co_return std::vector<std::string>(names.begin(), names.end());
}

}  // namespace dynamod::ui
