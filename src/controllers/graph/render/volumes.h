// Volumes and mounts that a component's pod gets beside those its user wrote.
#pragma once

#include "base/document/json.h"
#include "kinds/graph/graph_component.h"

namespace dynamod::controllers::graph {

// `engine` names the cache's usual place when the user gave none. Error kInvalid when there is
// none.
[[nodiscard]] Result<> mount_compilation_cache(json::object& main,
                                               const kinds::Component& component,
                                               std::string_view engine);

// /dev/shm in memory: 8Gi, the size the component says, or none at 0. It replaces what the user put
// there.
void mount_shared_memory(json::object& pod_spec, json::object& main,
                         const json::value& shared_memory_size);

// A warning if that replaces a mount of the user's; else "".
[[nodiscard]] std::string shared_memory_warning(const kinds::Component& component);

// v1alpha1 has two lists of mounts for `main`, and manifests often write a mount in both. The first
// one stays.
void drop_repeated_mounts(json::value& pod_template);

// A mount without a volume is of the PersistentVolumeClaim of that name. If a volume cannot have
// that name, the volume and its mounts get a similar one.
void add_claimed_volumes(json::object& pod_spec);

}  // namespace dynamod::controllers::graph
