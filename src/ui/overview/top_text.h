// What `kubectl dynamo top` prints.
#pragma once

#include <cstddef>
#include <string>

#include "base/result.h"
#include "ui/overview/status_text.h"
#include "ui/overview/styled_text.h"

namespace dynamod::overview {

// Fails if `view` is complete and has no gateway to read; the message says what to do.
[[nodiscard]] Result<> check_gateways(const view::View& view, const TextOptions& options);

// The totals, and a table by model and version, the busiest first, in at most `rows` lines. Says so
// if the view has no traffic yet, or is not current.
[[nodiscard]] std::string top_text(const view::View& view, const TextOptions& options,
                                   std::size_t rows);

// Returns the same text, in which headings, canaries, warnings and rows with errors have a style.
[[nodiscard]] StyledText top_screen(const view::View& view, const TextOptions& options,
                                    std::size_t rows);

}  // namespace dynamod::overview
