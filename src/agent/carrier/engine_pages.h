// Makes the carrier's GET requests to its engine, for health, metrics, models and stored responses.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "agent/engine/metrics/metrics_reader.h"
#include "http/handler.h"
#include "http/transport.h"

namespace dynamod::agent {

inline constexpr std::size_t kEnginePageBytesMax = std::size_t{32} << 20;  // 10,000 adapters fit.

// Returns the 503 response for a request that the engine has not answered.
[[nodiscard]] http::Response engine_unreachable(const Error& error);

// It adds no API key. Each `headers` argument comes from a caller, and the engine checks its key.
class EnginePages {
 public:
  // `engine` and `agent` outlive the object. `agent` must serve GET /v1/loras.
  EnginePages(http::Transport& engine, Url url, http::Handler& agent)
      : engine_(engine), url_(std::move(url)), agent_(agent) {}

  // Returns the engine's answer to GET `path`. Like metrics() and list_models(), it returns a 503
  // response if the engine does not answer.
  [[nodiscard]] Async<http::Response> pass_on(std::string path, http::Headers headers);
  // Returns the engine's metrics with `queued` added to its gauge of waiting requests, so that
  // autoscalers also see the agent's queue. It needs no key. `reader` must outlive the call.
  [[nodiscard]] static Async<http::Response> metrics(engine::MetricsReader* reader,
                                                     std::size_t queued);
  // Lists the engine's own models, and the kept adapters under the names that clients use.
  [[nodiscard]] Async<http::Response> list_models(http::Headers headers);

  // True if /health fails within a quarter of a second. An engine that is slower may be busy.
  [[nodiscard]] Task<bool> is_dead();

  // Whether the stored response is queued or in progress, or the engine is too busy to say.
  [[nodiscard]] Task<bool> is_generating(std::string response_id, http::Headers headers);

 private:
  Async<http::Response> get(std::string path, http::Headers headers, Duration limit);

  http::Transport& engine_;
  Url url_;
  http::Handler& agent_;
};

}  // namespace dynamod::agent
