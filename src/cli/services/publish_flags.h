// The flags that let trainers publish, for `dynamod gateway` and `dynamod serve`.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "gateway/publishing/sources.h"

namespace dynamod::cli {

struct Command;

// `options` outlives the command.
void add_publish_flags(Command& command, gateway::PublishOptions& options);

// What the flags cannot check one by one. Error kInvalid.
[[nodiscard]] Result<> check_publish_flags(const gateway::PublishOptions& options, bool has_keys);

// The same options for another gateway.
[[nodiscard]] std::vector<std::string> publish_arguments(const gateway::PublishOptions& options);

// Returns where the trainer's port listens on one machine, whose clients call `host`. That port
// needs no key, so it is on loopback unless the user has named its address.
[[nodiscard]] std::string trainer_host_beside(const gateway::PublishOptions& options,
                                              const std::string& host);

}  // namespace dynamod::cli
