// Custom resources: a Resource for each served version of a CRD, with a strategy that validates by
// its schema and rules.
#pragma once

#include <memory>

#include "local/apiserver/core.h"
#include "local/apiserver/registry/resource.h"
#include "local/apiserver/validation/custom_resource.h"

namespace dynamod::apiserver {

enum class CustomState : std::uint8_t {
  kServed,
  kTerminating,  // nothing new is made
};

struct CustomVersions {
  std::vector<Resource> served = {};  // by version, the preferred one first
  Resource stored = {};               // the version that is stored, served or not
};

// `conversion` may be empty: then versions differ by their apiVersion alone.
[[nodiscard]] CustomVersions custom_versions(const std::shared_ptr<const CustomResource>& crd,
                                             const Conversion& conversion, CustomState state);

}  // namespace dynamod::apiserver
