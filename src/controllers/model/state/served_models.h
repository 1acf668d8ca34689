// What the workers of a namespace serve, for the status of a model that has no endpoints. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace dynamod::controllers::model {

struct ServedModels {
  std::set<std::string, std::less<>> base_models = {};  // Components or labelled pods serve these.
  std::set<std::string, std::less<>> without_ref = {};  // worker components that have no modelRef
};

// Says why `base_model` has no endpoint and what to change. Lists at most 5 base models, the most
// similar first, and at most 5 components.
[[nodiscard]] std::string explain_no_endpoints(std::string_view base_model,
                                               const ServedModels& served);

}  // namespace dynamod::controllers::model
