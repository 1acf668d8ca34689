// Reads a base model's config.json and chat template from the hub's cache or from the hub.
#pragma once

#include <optional>
#include <string>

#include "adapter/sources/hub_access.h"
#include "adapter/sources/hub_layout.h"
#include "adapter/verify/chat_template.h"
#include "http/transport.h"

namespace dynamod::adapter {

// This call blocks.
[[nodiscard]] Result<std::string> read_cached_config(const Files& files, const HubAccess& access,
                                                     const HubRevision& model);

// Sends one request, and waits for at most 30 s. An error says what to check, but does not name the
// model. `transport` and `clock` outlive the call.
[[nodiscard]] Async<std::string> download_config(http::Transport* transport, Clock* clock,
                                                 HubAccess access, HubRevision model);

// These two return a model's chat template in the same ways, or nothing after any error.
[[nodiscard]] std::optional<ChatTemplate> read_cached_template(const Files& files,
                                                               const HubAccess& access,
                                                               const HubRevision& model);
[[nodiscard]] Task<std::optional<ChatTemplate>> download_template(http::Transport* transport,
                                                                  Clock* clock, HubAccess access,
                                                                  HubRevision model);

// Returns whether the hub has answered that it lacks a model, or keeps it from this caller.
[[nodiscard]] bool is_hub_refusal(const Error& error);

}  // namespace dynamod::adapter
