// What is generated from the declared fields of our kinds: CustomResourceDefinitions and the tables
// of the reference pages.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/document/json.h"

namespace dynamod::kinds {

// The CRD dynamomodels.nvidia.com, as applied to a cluster.
[[nodiscard]] json::value dynamo_model_crd();

// Who makes v1beta1 of v1alpha1 and back. Without one only v1beta1 of the graph kinds is served:
// the API server by itself would store a v1alpha1 object without its services.
enum class GraphConversion : std::uint8_t { kNone, kWebhook, kInProcess };

// Where kWebhook sends objects; kNone names it too. The operator adds the caBundle.
struct ConversionService {
  std::string name = {};
  std::string ns = {};
};

// DynamoGraphDeployment, DynamoComponentDeployment, DynamoGraphDeploymentScalingAdapter and
// DynamoWorkerMetadata.
[[nodiscard]] std::vector<json::value> graph_crds(GraphConversion conversion,
                                                  const ConversionService& service = {});

// Tables of fields in Markdown, for docs/reference.
[[nodiscard]] std::string dynamo_model_reference();
[[nodiscard]] std::string graph_deployment_reference();
[[nodiscard]] std::string graph_deployment_v1alpha1_reference();

}  // namespace dynamod::kinds
