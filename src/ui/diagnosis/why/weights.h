// The links and remedies of a base model that workloads start from. Pure.
#pragma once

#include <optional>

#include "ui/diagnosis/why/remedies.h"

namespace dynamod::diagnosis {

// Nothing unless the model is being deleted and its weights' finalizer keeps it.
[[nodiscard]] std::optional<Finding> check_weights_in_use(const Scene& scene);
// Nothing until the model is pinned.
[[nodiscard]] std::optional<Finding> check_pin(const Scene& scene);
// Whether the workers that name the model have its files. It finds nothing broken while a download
// makes progress, however long that takes.
[[nodiscard]] std::optional<Finding> check_weights(const Scene& scene);
// Reports a base model with a source that no pod names. Returns nothing for other models.
[[nodiscard]] std::optional<Finding> check_unnamed_weights(const Scene& scene);

// Nothing unless the pod waits for its weights. The finding's `check` is empty.
[[nodiscard]] std::optional<Finding> examine_weights_wait(const Scene& scene, const kube::Pod& pod);
// Adds to the remedy for a crashed engine that it may lack the model's Python files.
void advise_on_code(const Scene& scene, const kube::Pod& pod, Remedy& remedy);

// Reports a model that does not exist although a pod names it. Returns nothing if no pod does.
[[nodiscard]] std::optional<Finding> missing_weights(const ModelFacts& facts,
                                                     const ui::ShellCommands& commands);

// Nothing for a reason that base weights do not have.
[[nodiscard]] std::optional<Remedy> weights_remedy(const Scene& scene, const Problem& problem);

// Names the files of the source that workers do not get.
[[nodiscard]] std::optional<Finding> check_chosen_files(const Scene& scene);
[[nodiscard]] std::optional<Finding> check_weights_disk(const Scene& scene);

}  // namespace dynamod::diagnosis
