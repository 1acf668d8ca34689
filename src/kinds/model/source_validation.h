// The rules for the fields of spec.source beside the URI, and for spec.suspend.
#pragma once

#include <chrono>
#include <string_view>

#include "kinds/model/dynamo_model.h"
#include "kube/validation.h"

namespace dynamod::kinds {

// Each resolve lists the source, and may download from it.
inline constexpr std::chrono::seconds kIntervalMin{5};

// Adds the problems and warnings to `verdict`. They never quote PEM text.
void check_source_terms(const DynamoModelSpec& spec, kube::Verdict& verdict);

// Whether the URI starts with oci://, gs:// or az://, which only an agent that enforces terms
// reads.
[[nodiscard]] bool has_agent_only_scheme(std::string_view uri);

}  // namespace dynamod::kinds
