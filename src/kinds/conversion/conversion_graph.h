// The spec of a graph between the versions: its frame, and each component by its name. A stash is
// what conversion_stash.h makes of it, in the shape of a spec of the version that it came from.
#pragma once

#include "base/document/json.h"

namespace dynamod::kinds {

// `stash` is of v1beta1.
[[nodiscard]] json::object graph_spec_to_beta(const json::object& alpha, const json::object& stash);
// What `alpha` says and `beta`, made of it, cannot.
[[nodiscard]] json::object alpha_graph_stash(const json::object& alpha, const json::object& beta);

// `stash` is of v1alpha1. kInvalid when a component has no name, or two have the same.
[[nodiscard]] Result<json::object> graph_spec_to_alpha(const json::object& beta,
                                                       const json::object& stash);
[[nodiscard]] json::object beta_graph_stash(const json::object& beta, const json::object& alpha);

}  // namespace dynamod::kinds
