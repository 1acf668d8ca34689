// Tables by the name of the resource.
#include "local/up/served_kinds.h"

#include <algorithm>
#include <functional>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "install/manifests_rbac.h"
#include "kinds/conversion/conversion.h"
#include "kinds/crd.h"
#include "kinds/graph/graph_admission.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_defaults.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/model/dynamo_model_admission.h"
#include "local/apiserver/identity/user.h"

namespace dynamod::cli {

namespace {

// On one machine the operator acts as its administrator, and what it writes for a scaling adapter
// must pass. Where a person writes the same, the adapter sets it right.
kube::AdmissionResponse admit_graph(const ServesKind& serves,
                                    const kube::AdmissionRequest& request) {
  const auto& groups = request.user_info.groups;
  const bool masters = std::ranges::find(groups, apiserver::kMastersGroup) != groups.end();
  return admit_rendered(
      request,
      masters ? kinds::admit_graph_deployment_of(kinds::GraphWriter::kScaler, request)
              : kinds::admit_graph_deployment(request),
      serves);
}

kube::AdmissionResponse admit_component(const ServesKind& serves,
                                        const kube::AdmissionRequest& request) {
  return admit_rendered(request, kinds::admit_component_deployment(request), serves);
}

// A kind that is kept, and that nothing here acts on: whoever makes one is told.
struct IdleKind {
  const char* resource;
  const char* hint;
};

// What an API server acts on by itself, elsewhere.
constexpr IdleKind kIdleInServer[] = {
    {"limitranges", "pods keep the resources that they ask for"},
    {"mutatingwebhookconfigurations.admissionregistration.k8s.io", "its webhooks are not called"},
    {"resourcequotas", "nothing is counted against it"},
    {"validatingwebhookconfigurations.admissionregistration.k8s.io",
     "its webhooks are not called"}};

// What is for controllers that one machine does not have.
constexpr IdleKind kIdleOnMachine[] = {
    {"certificatesigningrequests.certificates.k8s.io", "nobody signs it"},
    {"horizontalpodautoscalers.autoscaling", "there are no metrics; use `kubectl scale`"},
    {"ingresses.networking.k8s.io", "use `kubectl port-forward` or the addresses of its pods"},
    {"networkpolicies.networking.k8s.io", "its pods share the network of this machine"},
    {"replicationcontrollers", "use a Deployment"}};

kube::AdmissionResponse admit_idle(const char* hint, const kube::AdmissionRequest& request) {
  kube::AdmissionResponse response;
  if (request.operation == kube::Operation::kCreate)
    response.warnings.push_back(request.kind.kind + " has no effect here: " + hint);
  return response;
}

void add_idle(apiserver::Admissions& admissions, std::span<const IdleKind> kinds) {
  for (const auto& [resource, hint] : kinds)
    admissions.emplace(resource, std::bind_front(admit_idle, hint));
}

// One without a service is of a group that the server has itself.
kube::AdmissionResponse admit_api_service(const kube::AdmissionRequest& request) {
  const json::value* service = find_json(request.object, "spec.service");
  if (!service || !service->is_object()) return {};
  return admit_idle("its requests are not passed on", request);
}

// The name of a Service stands for its pods' own addresses, so they are reached at their own ports.
kube::AdmissionResponse admit_service(const kube::AdmissionRequest& request) {
  kube::AdmissionResponse response;
  if (request.operation != kube::Operation::kCreate || !request.object.is_object()) return response;
  for (const json::value& each : array_at(request.object.get_object(), "spec.ports")) {
    const json::object* const port = each.if_object();
    if (!port) continue;
    const std::int64_t own = integer_in(*port, "port");
    const std::int64_t target = integer_in(*port, "targetPort", own);
    if (target != own)
      response.warnings.push_back(
          fmt::format("on one machine pods reach {0} at port {1}: {0}:{1}, not {0}:{2}",
                      request.name, target, own));
  }
  return response;
}

}  // namespace

apiserver::Admissions served_admissions(const ServesKind& serves) {
  return {
      {kinds::DynamoModel::kType.resource_name(), kinds::admit_dynamo_model},
      {kinds::DynamoGraphDeployment::kType.resource_name(), std::bind_front(admit_graph, serves)},
      {kinds::DynamoComponentDeployment::kType.resource_name(),
       std::bind_front(admit_component, serves)}};
}

apiserver::Admissions server_warnings() {
  apiserver::Admissions admissions{{"apiservices.apiregistration.k8s.io", admit_api_service}};
  add_idle(admissions, kIdleInServer);
  return admissions;
}

apiserver::Admissions server_admissions(const ServesKind& serves) {
  apiserver::Admissions admissions = served_admissions(serves);
  admissions.merge(server_warnings());
  return admissions;
}

apiserver::Admissions machine_admissions(const kinds::CurrentSourcePolicy& policy,
                                         const ServesKind& serves) {
  apiserver::Admissions admissions = server_admissions(serves);
  admissions[kinds::DynamoModel::kType.resource_name()] =
      [&policy](const kube::AdmissionRequest& request) {
        return kinds::admit_dynamo_model_under(policy.get(), request);
      };
  admissions.emplace("services", admit_service);
  add_idle(admissions, kIdleOnMachine);
  return admissions;
}

apiserver::Completions served_completions() {
  return {{kinds::DynamoGraphDeployment::kType.resource_name(), kinds::set_graph_defaults},
          {kinds::DynamoComponentDeployment::kType.resource_name(), kinds::set_component_defaults}};
}

apiserver::Conversions served_conversions() {
  apiserver::Conversions conversions;
  for (const auto& name : converted_definitions())
    conversions.emplace(name, kinds::convert_graph_object);
  return conversions;
}

std::vector<json::value> served_definitions() {
  std::vector<json::value> definitions = kinds::graph_crds(kinds::GraphConversion::kInProcess);
  definitions.push_back(kinds::dynamo_model_crd());
  return definitions;
}

}  // namespace dynamod::cli
