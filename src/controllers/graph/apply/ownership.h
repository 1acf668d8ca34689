// References to graphs and components, as what is made for them carries them.
#pragma once

#include <string>

#include "kube/metadata.h"

namespace dynamod::controllers::graph {

enum class OwnerRole : std::uint8_t { kController, kSharer };

template <class T>
[[nodiscard]] kube::OwnerReference owner_of(const T& object,
                                            OwnerRole role = OwnerRole::kController) {
  kube::OwnerReference reference{.api_version = T::kType.api_version(),
                                 .kind = std::string(T::kType.kind),
                                 .name = object.metadata.name,
                                 .uid = object.metadata.uid};
  if (role == OwnerRole::kController) {
    reference.controller = true;
    reference.block_owner_deletion = true;
  }
  return reference;
}

}  // namespace dynamod::controllers::graph
