// The rules for spec.canary. They are separate from validate_spec(), because an invalid canary must
// not stop the stable version.
#pragma once

#include <string>

#include "kinds/model/dynamo_model.h"
#include "kube/validation.h"

namespace dynamod::kinds {

// Adds the problems and warnings of spec.canary, if there is one. Its source follows the rules of
// spec.source.
void check_canary(const DynamoModelSpec& spec, kube::Verdict& verdict);

// Whether the spec alone does not distinguish the canary: it has the stable version's URI, and no
// digest of its own.
[[nodiscard]] bool is_same_source(const ModelSource& stable, const ModelSource& canary);

// Rewrites a message about spec.source so that it names the fields of spec.canary.source.
[[nodiscard]] std::string with_canary_paths(std::string text);

}  // namespace dynamod::kinds
