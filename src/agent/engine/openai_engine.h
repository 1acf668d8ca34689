// What vLLM and SGLang have in common: OpenAI's API, with routes of their own beside it that take
// an adapter by name and folder. What differs is in the classes below this one.
#pragma once

#include "agent/engine/engine_http.h"

namespace dynamod::engine {

// The engine's own words.
struct AdapterRoutes {
  const char* load;
  const char* unload;
  const char* absent;  // in its refusal to unload what it does not have
};

class OpenAiEngine : public Engine {
 public:
  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<> unload(std::string name) override;
  [[nodiscard]] Async<std::vector<HeldAdapter>> list() override;
  [[nodiscard]] Async<NextToken> next_token(std::string adapter) override;
  // Ready when /health is.
  [[nodiscard]] Task<EngineHealth> health() override;

 protected:
  OpenAiEngine(http::Transport& transport, Url engine, const AdapterRoutes& routes,
               EngineLimits limits)
      : http_(transport, std::move(engine)), routes_(routes), limits_(limits) {}

  // Refused when it has an adapter of this name.
  [[nodiscard]] virtual Async<> add(std::string name, std::string folder);
  [[nodiscard]] virtual Error refusal(const EngineAnswer& answer) const;
  // Asks for `adapter` in a request for completions of the base model.
  virtual void choose_adapter(json::object& request, const std::string& adapter) const = 0;

  EngineHttp http_;
  AdapterRoutes routes_;
  EngineLimits limits_;
};

}  // namespace dynamod::engine
