// The CRDs and references of the graph kinds. The status of v1alpha1 is that of v1beta1 with a few
// other names, so it is made of that.
#include <fmt/format.h>

#include "kinds/crd.h"
#include "kinds/crd_frame.h"
#include "kinds/graph/graph_component_deployment.h"
#include "kinds/graph/graph_deployment.h"
#include "kinds/graph/graph_scaling_adapter.h"
#include "kinds/graph/graph_v1alpha1.h"
#include "kinds/graph/graph_worker_metadata.h"
#include "kinds/schema.h"
#include "kube/patch/merge_patch.h"

namespace dynamod::kinds {

namespace {

constexpr std::string_view kAlpha = "v1alpha1";

constexpr Column kAge = {"Age", "date", ".metadata.creationTimestamp"};
constexpr Column kBackend = {"Backend", "string", ".spec.backendFramework"};

constexpr Column kGraphColumns[] = {
    {"Ready", "string", R"(.status.conditions[?(@.type=="Ready")].status)"},
    kBackend,
    kAge,
    {"Update", "string", ".status.rollingUpdate.progress"}};
constexpr Column kComponentColumns[] = {
    {"Available", "string", R"(.status.conditions[?(@.type=="Available")].status)"},
    kBackend,
    kAge};
constexpr Column kAdapterColumns[] = {{"DGD", "string", ".spec.dgdRef.name"},
                                      {"COMPONENT", "string", ".spec.dgdRef.componentName"},
                                      {"REPLICAS", "integer", ".status.replicas"},
                                      {"AGE", "date", ".metadata.creationTimestamp"}};
constexpr Column kAlphaAdapterColumns[] = {kAdapterColumns[0],
                                           {"SERVICE", "string", ".spec.dgdRef.serviceName"},
                                           kAdapterColumns[2],
                                           kAdapterColumns[3]};
constexpr Column kWorkerColumns[] = {kAge};

// What only components in a graph can have.
constexpr std::string_view kNotInComponentDeployments = R"({"properties":{
  "providerOverride":null,"multinode":{"properties":{"leader":null,"worker":null}}}})";

json::object& properties(json::object& schema) {
  return schema.at("properties").as_object();
}

json::object& property(json::object& schema, std::string_view name) {
  return properties(schema).at(name).as_object();
}

void rename(json::object& schema, std::string_view from, std::string_view to) {
  json::object& fields = properties(schema);
  json::value field = std::move(fields.at(from));
  fields.erase(from);
  fields.emplace(to, std::move(field));
  if (json::value* required = schema.if_contains("required"))
    for (json::value& name : required->as_array())
      if (name == json::value(from)) name = to;
}

json::object patched(json::object schema, std::string_view patch) {
  const auto parsed = decode_json(patch);
  DYN_ASSERT(parsed.has_value());
  return std::move(kube::merge_patch(std::move(schema), *parsed).as_object());
}

json::object alpha_replica_status() {
  json::object schema = schema_of<ReplicaStatus>();
  properties(schema).emplace("componentName", json::object{{"type", "string"}});
  return schema;
}

json::object alpha_graph_spec() {
  json::object schema = schema_of<v1alpha1::GraphSpec>();
  rename(property(schema, "topologyConstraint"), "clusterTopologyName", "topologyProfile");
  return schema;
}

json::object alpha_graph_status() {
  json::object schema = schema_of<GraphDeploymentStatus>();
  rename(schema, "components", "services");
  property(schema, "services")["additionalProperties"] = alpha_replica_status();
  rename(property(schema, "rollingUpdate"), "updatedComponents", "updatedServices");
  return schema;
}

json::object alpha_component_status() {
  json::object schema = schema_of<ComponentDeploymentStatus>();
  rename(schema, "component", "service");
  property(schema, "service") = alpha_replica_status();
  properties(schema).emplace(
      "podSelector",
      json::object{{"type", "object"}, {"additionalProperties", json::object{{"type", "string"}}}});
  return schema;
}

json::object component_spec(json::object schema) {
  return patched(std::move(schema), kNotInComponentDeployments);
}

// A kind of v1alpha1: as that of v1beta1 (`schema`), with its own spec and status.
json::object alpha_kind(json::object schema, json::object spec, json::object status) {
  property(schema, "spec") = std::move(spec);
  property(schema, "status") = std::move(status);
  return schema;
}

json::object finished(json::object schema) {
  json::object whole = kind_schema(std::move(schema), "");
  without_notes(whole);
  return whole;
}

json::object conversion_json(const ConversionService& service) {
  return {{"strategy", "Webhook"},
          {"webhook", json::object{{"conversionReviewVersions", json::array{"v1"}},
                                   {"clientConfig",
                                    json::object{{"service", json::object{{"name", service.name},
                                                                          {"namespace", service.ns},
                                                                          {"path", "/convert"},
                                                                          {"port", 443}}}}}}}};
}

struct Versions {
  GraphConversion conversion;
  const ConversionService& service;

  // The CRD of a kind with both versions.
  [[nodiscard]] json::value crd(const CrdNames& names, CrdVersion beta, CrdVersion alpha) const {
    std::vector<CrdVersion> versions;
    if (conversion != GraphConversion::kNone) versions.push_back(std::move(alpha));
    versions.push_back(std::move(beta));
    json::object crd = make_crd(names, std::move(versions));
    // With one version it is never called. But an operator of the whole cluster may have left its
    // certificate in the definition, and that is only valid beside a webhook.
    if (conversion != GraphConversion::kInProcess)
      crd.at("spec").as_object()["conversion"] = conversion_json(service);
    return crd;
  }
};

CrdVersion beta(json::object schema, std::span<const Column> columns) {
  return {.name = "v1beta1", .schema = finished(std::move(schema)), .columns = columns};
}

CrdVersion alpha(json::object schema, std::span<const Column> columns) {
  return {
      .name = kAlpha, .schema = finished(std::move(schema)), .columns = columns, .stored = false};
}

json::value graph_deployment_crd(const Versions& versions) {
  const auto kind = schema_of<DynamoGraphDeployment>();
  return versions.crd(
      {.type = DynamoGraphDeployment::kType,
       .singular = "dynamographdeployment",
       .short_name = "dgd"},
      beta(kind, kGraphColumns),
      alpha(alpha_kind(kind, alpha_graph_spec(), alpha_graph_status()), kGraphColumns));
}

json::value component_deployment_crd(const Versions& versions) {
  auto kind = schema_of<DynamoComponentDeployment>();
  property(kind, "spec") = component_spec(std::move(property(kind, "spec")));
  auto alpha_spec = component_spec(schema_of<v1alpha1::ComponentDeploymentSpec>());
  return versions.crd(
      {.type = DynamoComponentDeployment::kType,
       .singular = "dynamocomponentdeployment",
       .short_name = "dcd"},
      beta(kind, kComponentColumns),
      alpha(alpha_kind(kind, std::move(alpha_spec), alpha_component_status()), kComponentColumns));
}

json::value scaling_adapter_crd(const Versions& versions) {
  const auto kind = schema_of<DynamoGraphDeploymentScalingAdapter>();
  auto alpha_schema = kind;
  rename(property(property(alpha_schema, "spec"), "dgdRef"), "componentName", "serviceName");
  return versions.crd({.type = DynamoGraphDeploymentScalingAdapter::kType,
                       .singular = "dynamographdeploymentscalingadapter",
                       .short_name = "dgdsa",
                       .subresources = Subresources::kStatusAndScale},
                      beta(kind, kAdapterColumns), alpha(alpha_schema, kAlphaAdapterColumns));
}

json::value worker_metadata_crd() {
  std::vector<CrdVersion> versions;
  versions.push_back({.name = DynamoWorkerMetadata::kType.version,
                      .schema = finished(schema_of<DynamoWorkerMetadata>()),
                      .columns = kWorkerColumns});
  return make_crd({.type = DynamoWorkerMetadata::kType,
                   .singular = "dynamoworkermetadata",
                   .short_name = "dwm",
                   .subresources = Subresources::kNone},
                  std::move(versions));
}

// The paths are those of both versions, and of a component without a prefix.
FieldGroup refused_fields() {
  return {.label = "[Refused](#validation)",
          .paths = {"spec.priorityClassName", "spec.topologyConstraint", "spec.providerOverride",
                    "spec.experimental", "spec.scheduling", "minAvailable", "multinode.leader",
                    "multinode.worker", "topologyConstraint", "providerOverride", "experimental",
                    "roles[].podTemplate", "roles[].providerOverride", "lpx", "checkpoint",
                    "gpuMemoryService", "failover"}};
}

// The fields of `alpha` that have the same schema in `beta`, with `prefix` before their names.
FieldGroup fields_as_in_beta(json::object alpha, json::object beta, const std::string& prefix) {
  without_notes(alpha);
  without_notes(beta);
  FieldGroup group{.label = "As in `v1beta1`"};
  for (const auto& [name, field] : properties(alpha)) {
    const json::value* other = properties(beta).if_contains(name);
    if (other && *other == field) group.paths.push_back(prefix + std::string(name));
  }
  return group;
}

// Removes a component's fields from the spec of either version, and returns its schema.
json::object take_component_schema(json::object& spec) {
  json::value& element = properties(spec).contains("services")
                             ? property(spec, "services").at("additionalProperties")
                             : property(spec, "components").at("items");
  json::object component = element.as_object();
  element.as_object().erase("properties");
  return component;
}

}  // namespace

std::vector<json::value> graph_crds(GraphConversion conversion, const ConversionService& service) {
  const Versions versions{conversion, service};
  return {graph_deployment_crd(versions), component_deployment_crd(versions),
          scaling_adapter_crd(versions), worker_metadata_crd()};
}

std::string graph_deployment_reference() {
  json::object spec = schema_of<GraphDeploymentSpec>();
  const json::object component = take_component_schema(spec);
  const FieldGroup unwritten{
      .label = "Written only by Dynamo's operator",
      .paths = {"status.components.*.gpusPerEngine", "status.components.*.gpusPerReplica",
                "status.components.*.ready", "status.checkpoints", "status.placement",
                "status.lpx"}};
  return field_table(spec, "spec", {refused_fields()}) + "\n### A component\n\n" +
         field_table(component, "", {refused_fields()}) + "\n### Status\n\n" +
         field_table(schema_of<GraphDeploymentStatus>(), "status", {unwritten});
}

std::string graph_deployment_v1alpha1_reference() {
  json::object spec = alpha_graph_spec();
  json::object beta = schema_of<GraphDeploymentSpec>();
  const json::object service = take_component_schema(spec);
  const json::object component = take_component_schema(beta);
  const FieldGroup ignored{.label = "Ignored",
                           .paths = {"dynamoNamespace", "autoscaling", "ingress.useVirtualService",
                                     "ingress.virtualServiceGateway"}};
  return field_table(spec, "spec", {refused_fields(), fields_as_in_beta(spec, beta, "spec.")}) +
         "\n### A service\n\n" +
         field_table(service, "",
                     {refused_fields(), ignored, fields_as_in_beta(service, component, "")});
}

}  // namespace dynamod::kinds
