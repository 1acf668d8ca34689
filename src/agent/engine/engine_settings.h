// Tells gateways what trainers want to know of an engine: see placement::kEngineSettingsPath.
#pragma once

#include <cstdint>
#include <utility>

#include "agent/engine/engine_http.h"
#include "base/document/json.h"
#include "http/handler.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::engine {

// From the engine's command line, as far as the agent knows it. 0 is unknown.
struct StatedSettings {
  std::uint32_t rank_max = 0;
  std::uint32_t batch_slots = 0;
  std::uint32_t data_ranks = 0;
};

// The few members of vLLM's `vllm_config` that trainers read. `reported` is the engine's own, or
// empty. The rest of it is left out, because it names paths and tokens.
[[nodiscard]] json::object trainer_settings(const json::object& reported, StatedSettings stated);

class EngineSettings final : public http::Handler {
 public:
  // `transport` and `next`, which gets all other requests, outlive it.
  EngineSettings(http::Transport& transport, Url engine, engines::EngineKind kind,
                 StatedSettings stated, http::Handler& next)
      : engine_(transport, std::move(engine)), kind_(kind), stated_(stated), next_(next) {}

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Async<http::Response> describe();
  // Empty if the engine lacks the route.
  Async<json::object> read(std::string target);

  EngineHttp engine_;
  engines::EngineKind kind_;
  StatedSettings stated_;
  http::Handler& next_;
};

}  // namespace dynamod::engine
