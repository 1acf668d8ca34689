// Names, and the text of the manifests.
#include "local/demo/on_demand.h"

#include <fmt/format.h>

namespace dynamod::local {

std::string on_demand_name(int number) {
  return fmt::format("customer-{:04}", number);
}

std::string on_demand_prefix(int number) {
  return "customers/" + on_demand_name(number);
}

std::string on_demand_models(std::string_view base_model) {
  std::string yaml;
  for (int number = 1; number <= kOnDemandAdapters; ++number) {
    yaml += fmt::format(R"(---
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata:
  name: {0}
spec:
  modelName: {0}
  baseModelName: {1}
  modelType: lora
  source:
    uri: s3://my-bucket/{2}
  placement:
    policy: OnDemand
)",
                        on_demand_name(number), base_model, on_demand_prefix(number));
  }
  return yaml;
}

}  // namespace dynamod::local
