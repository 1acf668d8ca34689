// Reads the manifests of `dynamod up` with the real disk, network and standard input.
#pragma once

#include "local/manifests/manifest_objects.h"
#include "local/up/machine_settings.h"

namespace dynamod::cli {

// Returns the manifests in the order in which to apply them. It leaves no thread behind, so the
// caller may fork. Errors advise `command` for manifests that must be rendered first.
[[nodiscard]] Result<local::Manifests> load_manifests(const UpOptions& options,
                                                      std::string command = "dynamod up");

}  // namespace dynamod::cli
