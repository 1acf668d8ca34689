// Finds where a pod's containers store their files, and whether those outlive the pod. Pure. The
// JSON may have any shape.
#pragma once

#include <string>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::kinds {

// Returns whether `path` is `directory` or lies below it.
[[nodiscard]] bool is_within_directory(std::string_view path, std::string_view directory);

// Returns the innermost volume mount that holds `path`, or null.
[[nodiscard]] const json::object* mount_holding(const json::object& container,
                                                std::string_view path);

// Returns false for a volume that Kubernetes deletes with its pod.
[[nodiscard]] bool is_lasting_volume(const json::object& volume);

// Returns "" if the container is no agent, or names no cache directory.
[[nodiscard]] std::string cache_directory_of(const json::object& container);

// Returns whether the pod has an agent whose adapter cache is deleted with the pod. `pod_spec` is
// that of a pod and not of a graph's template, which may lack the volumes that rendering adds.
[[nodiscard]] bool loses_cache_with_pod(const json::object& pod_spec);

}  // namespace dynamod::kinds
