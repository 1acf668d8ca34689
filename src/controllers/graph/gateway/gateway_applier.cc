// The Deployment comes first, because the account's owner reference needs its UID.
#include "controllers/graph/gateway/gateway_applier.h"

#include <vector>

#include "controllers/graph/apply/ownership.h"
#include "controllers/graph/apply/pod_upkeep.h"
#include "controllers/graph/gateway/render_gateway.h"
#include "controllers/graph/render/accounts.h"
#include "controllers/graph/render/pod_parts.h"
#include "controllers/graph/status/pod_trouble.h"
#include "controllers/graph/status/report_component.h"

namespace dynamod::controllers::graph {

namespace {

// Without blockOwnerDeletion, which would need a permission on deployments/finalizers.
kube::OwnerReference reference_to_deployment(const Child& deployment) {
  return {.api_version = kDeployments.api_version(),
          .kind = std::string(kDeployments.kind),
          .name = deployment.metadata.name,
          .uid = deployment.metadata.uid,
          .controller = true};
}

// A pod whose Secret is missing looks like one that is starting, and the operator cannot read
// Secrets.
std::string starting_text(const GatewayPlan& plan) {
  std::string text = "Deployment is not ready";
  if (!plan.tls_secret.empty())
    text += "; it needs tls.crt and tls.key in the Secret " + plan.tls_secret;
  if (!plan.api_keys_secret.empty())
    text += "; it needs keys in the Secret " + plan.api_keys_secret;
  for (const std::string& name : plan.secrets) text += "; it needs the Secret " + name;
  return text;
}

}  // namespace

std::optional<kube::ObjectKey> graph_of_gateway(const kube::ObjectKey& gateway) {
  const std::string suffix = gateway_key({}).name;
  if (!gateway.name.ends_with(suffix)) return std::nullopt;
  return kube::ObjectKey{gateway.ns, gateway.name.substr(0, gateway.name.size() - suffix.size())};
}

Async<GatewayState> GatewayApplier::ensure(GraphPtr graph, GatewayPlan plan, Tally* tally) {
  const PodSource source = gateway_source(plan);
  const ChildPtr before = caches_.children.find(kDeployments, plan.key);
  if (before && publishes_to_any_cache(*before)) plan.requires_lasting_cache = false;
  RenderOptions options = options_;
  if (!before || before->metadata.annotation(kSource) != source.source ||
      before->metadata.controller_owner() == nullptr)
    options.pull_secrets = co_await pull_secrets_.of(plan.key.ns);
  std::vector<Wanted> workload = render_gateway(plan, options);
  (void)keep_pods(workload.front(), before.get(), source);
  CO_TRY(std::vector<AppliedObject> objects,
         co_await applier_.apply(std::move(workload), owner_of(*graph)));

  const ChildPtr deployment = caches_.children.find_owned(kDeployments, plan.key, graph->metadata);
  if (deployment && !deployment->metadata.deleting()) {
    std::vector<Wanted> access =
        gateway_account(plan.key, {plan.args.creates_models(), plan.watches_idling});
    for (Wanted& object : access) object.add_labels(plan.labels);
    CO_TRY(const auto account,
           co_await applier_.apply(std::move(access), reference_to_deployment(*deployment)));
    objects.insert(objects.end(), account.begin(), account.end());
  }

  GatewayState state{.object = plan.key.name};
  for (const AppliedObject& object : objects) {
    tally->count(object);
    if (!object.is_current() && !state.unready)
      state.unready = "its " + std::string(object.type.kind) + " is not up to date";
  }
  if (state.unready) co_return state;
  state.unready = deployment ? unready_deployment(*deployment) : "not created yet";
  if (!state.unready) co_return state;
  std::string trouble = pod_trouble(caches_.children.pods.by_index(kByComponent, plan.key.text()));
  if (!trouble.empty()) state.unready = std::move(trouble);
  if (state.unready->empty()) state.unready = starting_text(plan);
  co_return state;
}

Async<> GatewayApplier::remove(GraphPtr graph) {
  const kube::ObjectKey key = gateway_key(graph->metadata.key());
  if (const ChildPtr service =
          caches_.children.find_owned(kServices, {key.ns, service_name(key.name)}, graph->metadata))
    CO_CHECK(co_await applier_.remove(kServices, service->metadata));
  if (const ChildPtr deployment = caches_.children.find_owned(kDeployments, key, graph->metadata))
    CO_CHECK(co_await applier_.remove(kDeployments, deployment->metadata));
  co_return Result<>();
}

}  // namespace dynamod::controllers::graph
