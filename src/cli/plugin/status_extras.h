// Reads what `status` shows beside the view.
#pragma once

#include "cli/plugin/session.h"
#include "ui/overview/status_text.h"

namespace dynamod::plugin {

// Returns the clients' URLs. If the session reaches an instance on this machine and the text is not
// wide, it adds the heading and the instance's other unready pods. What cannot be read is left out.
// `view` outlives the call.
[[nodiscard]] Task<overview::StatusExtras> read_status_extras(Session& session,
                                                              const view::View* view,
                                                              overview::TextOptions options);

}  // namespace dynamod::plugin
