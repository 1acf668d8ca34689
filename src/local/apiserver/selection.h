// Which objects a list or a watch is of: by their labels, and by fields as a version shows them.
#pragma once

#include "local/apiserver/options.h"
#include "local/apiserver/registry/resource.h"
#include "local/apiserver/store/store.h"

namespace dynamod::apiserver {

// True also for an object that cannot be read: whoever shows it says why.
[[nodiscard]] bool selects(const ListOptions& options, const Resource& resource,
                           const StoredObject& object);

}  // namespace dynamod::apiserver
