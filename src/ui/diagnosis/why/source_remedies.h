// Remedies for a source that cannot be read, or whose content is refused. Pure.
#pragma once

#include "ui/diagnosis/why/remedies.h"

namespace dynamod::diagnosis {

// `advice`, with commands that set another URI and check the present one. After a failed update,
// the fix is the rollback.
[[nodiscard]] Remedy change_source(const Scene& scene, const Problem& problem, std::string advice);

[[nodiscard]] Remedy source_not_found(const Scene& scene, const Problem& problem);
[[nodiscard]] Remedy source_denied(const Scene& scene, const Problem& problem);
[[nodiscard]] Remedy source_unavailable(const Scene& scene, const Problem& problem);
[[nodiscard]] Remedy source_changed(const Scene& scene, const Problem& problem);
[[nodiscard]] Remedy source_gone(const Scene& scene, const Problem& problem);
[[nodiscard]] Remedy digest_mismatch(const Scene& scene, const Problem& problem);

// Ends the pause after a failure. It never releases other files.
[[nodiscard]] std::string retry_command(const Scene& scene);

// Whether the pod has dynamod's agent. False for null.
[[nodiscard]] bool has_agent(const kube::Pod* pod);

}  // namespace dynamod::diagnosis
