// What `dynamod list` prints.
#pragma once

#include <string>
#include <vector>

#include "ui/overview/status_text.h"
#include "ui/view/view.h"

namespace dynamod::overview {

// Lists every name that clients can call. `urls` has one entry for each base model, which is "" if
// no address is known.
[[nodiscard]] std::string list_text(const view::View& view, const std::vector<std::string>& urls,
                                    const TextOptions& options);

}  // namespace dynamod::overview
