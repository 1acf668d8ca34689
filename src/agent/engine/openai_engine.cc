// The calls, and the list of models.
#include "agent/engine/openai_engine.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"

namespace dynamod::engine {

Error OpenAiEngine::refusal(const EngineAnswer& answer) const {
  return {Error::Kind::kInvalid, error_text(answer)};
}

Async<> OpenAiEngine::load(std::string name, std::string folder) {
  const Result<> added = co_await add(name, folder);
  if (added || added.error().kind != Error::Kind::kInvalid) co_return added;
  // Its list tells whether that was because of the name: the words differ between versions.
  const auto held = co_await resident();
  if (!held) co_return added;
  const auto there = std::ranges::find(*held, name, &HeldAdapter::name);
  if (there == held->end()) co_return added;
  if (there->folder == folder) co_return Result<>();
  CO_CHECK(co_await unload(name));
  co_return co_await add(std::move(name), std::move(folder));
}

Async<> OpenAiEngine::request_load(std::string name, std::string folder, json::object fields) {
  json::object body{{"lora_name", name}, {"lora_path", folder}};
  body.insert(fields.begin(), fields.end());
  CO_TRY(const EngineAnswer answer,
         co_await http_.post(traits_.routes.load, std::move(body), limits_.load));
  if (answer.status == 200) co_return Result<>();
  co_return std::unexpected(refusal(answer));
}

Async<> OpenAiEngine::unload(std::string name) {
  json::object body{{"lora_name", name}};
  CO_TRY(const EngineAnswer answer,
         co_await http_.post(traits_.routes.unload, std::move(body), limits_.unload));
  if (answer.status == 200 || error_text(answer).contains(traits_.routes.absent_text))
    co_return Result<>();
  co_return std::unexpected(refusal(answer));
}

Async<std::vector<HeldAdapter>> OpenAiEngine::resident() {
  CO_TRY(const EngineAnswer answer, co_await http_.get(kModelsPath, limits_.look));
  if (answer.status != 200) {
    co_return fail(Error::Kind::kUnavailable, "/v1/models: " + error_text(answer));
  }
  CO_TRY(ServedModels models, read_models(answer.body));
  base_names_ = std::move(models.base_names);
  max_model_len_ = models.max_model_len;
  co_return std::move(models.adapters);
}

Async<NextToken> OpenAiEngine::next_token(std::string adapter) {
  CO_TRY(const EngineAnswer listed, co_await http_.get(kModelsPath, limits_.look));
  CO_TRY(const ServedModels models, read_models(listed.body));
  json::object request = next_token_request(models.base);
  if (!adapter.empty()) request[traits_.adapter_field] = adapter;
  CO_TRY(NextToken next, co_await http_.next_token(std::move(request), limits_.answer));
  co_return next;
}

Task<EngineHealth> OpenAiEngine::health() {
  const auto answer = co_await http_.get("/health", limits_.look);
  const std::string origin = http_.url().origin();
  if (!answer) co_return health_after(Error(answer.error()).within(origin));
  if (answer->status == 200) co_return EngineHealth{EngineState::kReady, ""};
  // SGLang's check waits for the model's next output. vLLM's fails only when the engine is dead.
  const bool is_busy = traits_.health_fails_when_busy && answer->status == 503;
  co_return EngineHealth{EngineState::kStarting,
                         fmt::format("{}: /health answers {}", origin, answer->status),
                         is_busy ? HealthCause::kBusy : HealthCause::kOther};
}

}  // namespace dynamod::engine
