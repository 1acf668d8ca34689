// The carrier's GET requests to its engine: health, metrics, models and stored responses.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "agent/engine/metrics/metrics_reader.h"
#include "http/handler.h"
#include "http/transport.h"

namespace dynamod::agent {

// `headers` are a caller's; the engine checks the key in them.
class EnginePages {
 public:
  // `engine` and `agent` outlive the object. `agent` must serve GET /v1/loras.
  EnginePages(http::Transport& engine, Url url, http::Handler& agent)
      : engine_(engine), url_(std::move(url)), agent_(agent) {}

  // These three answer 503 if the engine does not answer.
  [[nodiscard]] Async<http::Response> pass_on(std::string path, http::Headers headers);
  // With `queued` added to the engine's waiting gauge, on which autoscalers rely. Engines ask for
  // no key there. `reader` outlives the call.
  [[nodiscard]] static Async<http::Response> metrics(engine::MetricsReader* reader,
                                                     std::size_t queued);
  // The engine's base models, and the kept adapters under their clients' names.
  [[nodiscard]] Async<http::Response> list_models(http::Headers headers);

  // True if /health fails within a quarter of a second. An engine that is slower may be busy.
  [[nodiscard]] Task<bool> is_dead();

  // Whether the stored response is queued or in progress, or the engine is too busy to say.
  [[nodiscard]] Task<bool> is_generating(std::string response_id, http::Headers headers);

 private:
  Async<http::Response> get(std::string path, const http::Headers& headers, Duration limit);

  http::Transport& engine_;
  Url url_;
  http::Handler& agent_;
};

}  // namespace dynamod::agent
