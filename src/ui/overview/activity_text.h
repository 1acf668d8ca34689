// The parts of `status` and `top` that show the gateways' reports. Each is "" if there is nothing
// to show, and otherwise begins with an empty line.
#pragma once

#include <optional>
#include <string>

#include "ui/overview/status_text.h"
#include "ui/overview/styled_text.h"

namespace dynamod::overview {

// "95ms" or "1.2s".
[[nodiscard]] std::string seconds_text(double seconds);
// "-" for nothing.
[[nodiscard]] std::string percent_text(std::optional<double> share);
// A long name would push the numbers off a screen. Its two ends identify it best.
[[nodiscard]] std::string fitted_name(std::string_view name, const TextOptions& options);

// "3m ago"; "unused" if it has had no request while it was watched; "-" if that is not known.
[[nodiscard]] std::string last_use_cell(const view::Model& model, WallTime now);
// How many adapters are unused, and since when the gateways have watched.
[[nodiscard]] std::string unused_text(const view::View& view);
// The totals of both versions, for the first `shown_max` models with a canary, or for all if the
// text is wide.
[[nodiscard]] std::string comparison_text(const view::View& view, const TextOptions& options,
                                          std::size_t shown_max);
// The load of each base model, and what it is short of.
[[nodiscard]] StyledText load_text(const view::View& view, const TextOptions& options);
// What clients suffer, and the errors that no model's row has.
[[nodiscard]] std::string symptoms_text(const view::View& view, const TextOptions& options);

}  // namespace dynamod::overview
