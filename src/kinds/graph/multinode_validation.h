// The rules for components whose replicas span nodes.
#pragma once

#include <string>
#include <string_view>

#include "kinds/graph/graph_component.h"
#include "kube/validation.h"

namespace dynamod::kinds {

// Checks `multinode` and `roles`. The parameters are those of check_component().
void check_multinode(const Component& component, const std::string& path,
                     std::string_view framework, kube::Verdict& verdict);

}  // namespace dynamod::kinds
