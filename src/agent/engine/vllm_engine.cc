// vLLM has its routes for adapters only when it is told so twice.
#include "agent/engine/vllm_engine.h"

#include <utility>

namespace dynamod::engine {

namespace {

constexpr const char* kAllow =
    "vLLM has no LoRA routes: start it with --enable-lora and "
    "VLLM_ALLOW_RUNTIME_LORA_UPDATING=True";

}  // namespace

Error VllmEngine::refusal(const EngineAnswer& answer) const {
  // A route that is missing answers 404 too, in the words of the web framework.
  if (answer.status == 404 && error_text(answer) == "Not Found") {
    return {Error::Kind::kNotFound, kAllow};
  }
  return OpenAiEngine::refusal(answer);
}

Task<EngineHealth> VllmEngine::health() {
  EngineHealth health = co_await OpenAiEngine::health();
  if (health.state != EngineState::kReady) lora_ = EngineState::kStarting;
  if (health.state != EngineState::kReady || lora_ == EngineState::kReady) co_return health;
  json::object nothing{{"lora_name", ""}, {"lora_path", ""}};  // refused wherever the route exists
  const auto probe = co_await http_.post(traits_.routes.load, std::move(nothing), limits_.look);
  if (!probe) co_return EngineHealth{EngineState::kStarting, probe.error().message};
  const bool missing = probe->status == 404 || probe->status == 405;
  lora_ = missing ? EngineState::kNoLora : EngineState::kReady;
  co_return EngineHealth{lora_, missing ? kAllow : ""};
}

}  // namespace dynamod::engine
