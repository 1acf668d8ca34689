// What has to be done for a wanted object, seen what stands there. Pure.
#pragma once

#include <string>

#include "controllers/graph/apply/children.h"
#include "controllers/graph/render/wanted.h"

namespace dynamod::controllers::graph {

enum class Step : std::uint8_t {
  kNone,
  kWrite,
  kWait,     // what stands there is about to go: it belongs to an owner that is gone
  kForeign,  // somebody else's: it is left alone
};

// The owner's reference and the fingerprint of what we write are part of what we write.
void stamp(Wanted& wanted, const kube::OwnerReference& owner);

// `live` is null when there is nothing under the name. `wanted` is stamped. An object without a
// controller is ours if it carries the labels by which ours are known (its owner was deleted
// without it).
[[nodiscard]] Step plan_step(const Wanted& wanted, const Child* live,
                             const kube::OwnerReference& owner);

// Labels, annotations and owners: of them the API server keeps what we write.
[[nodiscard]] bool is_marked_as_wanted(const Wanted& wanted, const Child& live);

// What we write, as far as Kubernetes or others may have changed it: for telling whether an object
// is still as it was after our last write.
[[nodiscard]] std::string content_fingerprint(const Child& live);

// managedFields in which all that was created or updated by us, or by Dynamo's operator, counts as
// applied by us: else what is no longer wanted of it would stay for ever. Null when there is
// nothing to take over.
[[nodiscard]] json::value take_over_fields(const json::value& managed_fields,
                                           std::string_view field_manager);

}  // namespace dynamod::controllers::graph
