// What `why` says about the version of an adapter that is served. Pure.
#pragma once

#include <optional>

#include "ui/diagnosis/report.h"
#include "ui/diagnosis/why/scene.h"

namespace dynamod::diagnosis {

// Names the content by its digest, or says that no agent has read it yet.
[[nodiscard]] std::optional<Finding> check_content(const Scene& scene);

// Returns a warning with all of kinds::warnings_of(), if there are any.
[[nodiscard]] std::optional<Finding> check_answers(const Scene& scene);

}  // namespace dynamod::diagnosis
