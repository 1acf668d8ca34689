// Serves placement::kEngineSettingsPath, which has the engine's version and a few of its settings.
// Gateways use it to answer a trainer's /server_info and /version.
#pragma once

#include <cstdint>
#include <utility>

#include "agent/engine/engine_http.h"
#include "base/document/json.h"
#include "http/handler.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::engine {

// Holds the settings that the agent knows from the engine's command line. 0 means unknown.
struct StatedSettings {
  std::uint32_t rank_max = 0;
  std::uint32_t batch_slots = 0;
  std::uint32_t data_ranks = 0;
};

// Returns the few members of vLLM's `vllm_config` that trainers read. They come from `reported`,
// the engine's own config, or else from `stated`. The rest is left out, because it names paths and
// tokens.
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
  // Returns the engine's JSON answer, or an empty object if the engine lacks the route.
  Async<json::object> read(std::string target);

  EngineHttp engine_;
  engines::EngineKind kind_;
  StatedSettings stated_;
  http::Handler& next_;
};

}  // namespace dynamod::engine
