// The CRD and the reference of DynamoModel; those of graphs are in crd_graphs.cc.
#include "kinds/crd.h"

#include "kinds/crd_frame.h"
#include "kinds/model/dynamo_model.h"
#include "kinds/schema.h"

namespace dynamod::kinds {

namespace {

constexpr Column kModelColumns[] = {
    {"Total", "integer", ".status.totalEndpoints"},
    {"Ready", "integer", ".status.readyEndpoints"},
    {"Age", "date", ".metadata.creationTimestamp"},
    {"Model", "string", ".spec.modelName", true},
    {"BaseModel", "string", ".spec.baseModelName", true},
    {"Type", "string", ".spec.modelType", true},
    {"Placement", "string", ".spec.placement.policy", true},
    {"Reason", "string", R"(.status.conditions[?(@.type=="Ready")].reason)", true},
    // A table shows one value: that of the first endpoint, or of the first that is not ready.
    {"Revision", "string", ".status.endpoints[*].revision", true},
    {"Digest", "string", ".status.endpoints[*].digest", true},
    {"Message", "string", ".status.endpoints[?(@.ready==false)].message", true},
};

}  // namespace

json::value dynamo_model_crd() {
  json::object schema =
      kind_schema(schema_of<DynamoModel>(), "A model, or an adapter on a base model.");
  std::vector<CrdVersion> versions;
  versions.push_back(
      {.name = DynamoModel::kType.version, .schema = std::move(schema), .columns = kModelColumns});
  return make_crd({.type = DynamoModel::kType,
                   .singular = "dynamomodel",
                   .short_name = "dm",
                   .subresources = Subresources::kStatusAndScale,
                   .replicas_path = ".spec.placement.replicas"},
                  std::move(versions));
}

std::string dynamo_model_reference() {
  return field_table(schema_of<DynamoModelSpec>(), "spec") + "\n" +
         field_table(schema_of<DynamoModelStatus>(), "status");
}

}  // namespace dynamod::kinds
