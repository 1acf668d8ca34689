// Recognises a promotion. It leaves no mark but the new spec.source, so any tool can make one, and
// a restarted operator continues it. Pure.
#pragma once

#include <string_view>

#include "controllers/model/state/world.h"

namespace dynamod::controllers::model {

// Whether status.canary.accepted is of this URI, and was read and checked under these terms. The
// allow-list is not compared, because it does not decide on the content.
[[nodiscard]] bool has_accepted_canary_of(const kinds::DynamoModel& model, std::string_view uri,
                                          const lora::SourceTerms& terms);

// status.canary.accepted if it is of spec.source and the policy allows that; otherwise null. The
// rollout then loads its revision, which is the content that was tested.
[[nodiscard]] const kinds::AcceptedVersion* promoted_version(const ModelWorld& world);

}  // namespace dynamod::controllers::model
