// Managed base weights as text, for `top` and the progress of `add`. No I/O.
#pragma once

#include <cstddef>
#include <string>

#include "ui/view/view.h"

namespace dynamod::overview {

// "Downloading", or "Failed: NoSpace".
[[nodiscard]] std::string weights_step(const view::StartingWorker& worker);

// The first twelve digits of a commit or a hash, after any prefix such as "sha256:".
[[nodiscard]] std::string short_revision(const std::string& revision);

// A headline and a bar for each starting worker, in at most `rows` lines, but at least one. A
// failed worker has its cause in place of a bar. `model` has weights.
[[nodiscard]] std::string weights_bars(const view::Model& model, std::size_t rows);

// weights_bars() for the models that have starting workers, in at most `rows` lines. It begins with
// an empty line, and is "" if there is no such model. `ns` is "" for all namespaces.
[[nodiscard]] std::string downloads_text(const view::View& view, const std::string& ns,
                                         std::size_t rows);

}  // namespace dynamod::overview
