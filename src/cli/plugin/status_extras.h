// Reads what `status` and `list` show beside the view.
#pragma once

#include <vector>

#include "cli/plugin/session.h"
#include "ui/model_routes.h"
#include "ui/overview/status_text.h"

namespace dynamod::plugin {

// Returns an entry for each of the view's base models, whose URL is "" if none is known. `view`
// outlives the call.
[[nodiscard]] Task<std::vector<ui::ClientAddress>> read_client_addresses(Session& session,
                                                                         const view::View* view);

// Returns the clients' URLs. If the session reaches an instance on this machine and the text is not
// wide, it adds the heading and the instance's other unready pods. What cannot be read is left out.
// `view` outlives the call.
[[nodiscard]] Task<overview::StatusExtras> read_status_extras(Session& session,
                                                              const view::View* view,
                                                              overview::TextOptions options);

}  // namespace dynamod::plugin
