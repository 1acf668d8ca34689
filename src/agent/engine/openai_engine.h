// What vLLM and SGLang have in common: OpenAI's API, with routes of their own beside it that take
// an adapter by name and folder. What differs is in the classes below this one.
#pragma once

#include "agent/engine/engine_http.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::engine {

class OpenAiEngine : public Engine {
 public:
  [[nodiscard]] std::string_view kind() const override { return traits_.name; }

  [[nodiscard]] const std::vector<std::string>& base_names() const override { return base_names_; }

  [[nodiscard]] std::uint32_t max_model_len() const override { return max_model_len_; }

  [[nodiscard]] Duration lingers() const override { return traits_.reads_after_unload; }

  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<> unload(std::string name) override;

  [[nodiscard]] Async<std::vector<HeldAdapter>> list() override { return resident(); }

  [[nodiscard]] Async<NextToken> next_token(std::string adapter) override;
  // Ready when /health is.
  [[nodiscard]] Task<EngineHealth> health() override;

 protected:
  OpenAiEngine(http::Transport& transport, Url engine, engines::EngineKind kind,
               EngineLimits limits)
      : http_(transport, std::move(engine)), traits_(engines::traits_of(kind)), limits_(limits) {}

  // Refused when it has an adapter of this name.
  [[nodiscard]] virtual Async<> add(std::string name, std::string folder) = 0;
  // Sends one load request, with `fields` beside the name and the path.
  [[nodiscard]] Async<> request_load(std::string name, std::string folder, json::object fields);
  // The adapters in /v1/models.
  [[nodiscard]] virtual Async<std::vector<HeldAdapter>> resident();
  [[nodiscard]] virtual Error refusal(const EngineAnswer& answer) const;

  EngineHttp http_;
  const engines::EngineTraits& traits_;
  EngineLimits limits_;

 private:
  std::vector<std::string> base_names_;
  std::uint32_t max_model_len_ = 0;
};

}  // namespace dynamod::engine
