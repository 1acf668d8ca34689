// Gives a simulated agent the real store, cache and file server, on a directory of this machine.
#pragma once

#include <memory>

#include "adapter/cache/cache.h"
#include "http/transport.h"
#include "sim/gateway/agent_disk.h"
#include "sim/gateway/environment.h"

namespace dynamod::sim {

// `bucket` answers the requests for s3://. It and `environment` outlive the result.
[[nodiscard]] std::unique_ptr<AgentDisk> open_real_disk(Environment& environment,
                                                        http::Transport& bucket,
                                                        adapter::CacheOptions cache);

}  // namespace dynamod::sim
