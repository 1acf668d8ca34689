// vLLM reports its settings only with VLLM_SERVER_DEV_MODE=1. Its flags stand in for some of them.
#include "agent/engine/engine_settings.h"

#include <array>
#include <chrono>
#include <string>
#include <string_view>

#include "base/document/json_fields.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::engine {

namespace {

// The limit is long because vLLM lists the installed packages for its first answer.
constexpr Duration kSettingsLimit = std::chrono::minutes(1);

}  // namespace

json::object trainer_settings(const json::object& reported, StatedSettings stated) {
  struct Setting {
    std::string_view section;
    std::string_view name;
    std::uint32_t stated = 0;
  };

  const std::array settings{Setting{"lora_config", "max_lora_rank", stated.rank_max},
                            Setting{"lora_config", "max_loras", stated.batch_slots},
                            Setting{"parallel_config", "data_parallel_size", stated.data_ranks},
                            Setting{"model_config", "dtype"},
                            Setting{"model_config", "logprobs_mode"},
                            Setting{"model_config", "max_model_len"},
                            Setting{"model_config", "return_sampling_mask"}};
  json::object config;
  for (const Setting& setting : settings) {
    json::object& section = make_object(config, setting.section);
    const json::value* value = value_in(object_in(reported, setting.section), setting.name);
    if (value != nullptr && value->is_primitive()) {
      section[setting.name] = *value;
    } else if (setting.stated > 0) {
      section[setting.name] = std::int64_t{setting.stated};
    }
  }
  return config;
}

Async<http::Response> EngineSettings::handle(http::Request request) {
  if (request.method == "GET" && request.path() == placement::kEngineSettingsPath)
    return describe();
  return next_.handle(std::move(request));
}

Async<http::Response> EngineSettings::describe() {
  Result<json::object> info = json::object();
  if (kind_ == engines::EngineKind::kVllm) info = co_await read("/server_info?config_format=json");
  Result<json::object> version = json::object();
  if (const engines::EngineTraits& traits = engines::traits_of(kind_); traits.is_standalone)
    version = co_await read(std::string(traits.versions.route));
  if (!info || !version) co_return http::text_response(503, "the engine does not answer\n");
  const json::object answer{
      {"version", text_in(*version, "version")},
      {"vllm_config", trainer_settings(object_in(*info, "vllm_config"), stated_)}};
  co_return http::json_response(200, encode_json(answer));
}

Async<json::object> EngineSettings::read(std::string target) {
  CO_TRY(const EngineAnswer answer, co_await engine_.get(std::move(target), kSettingsLimit));
  Result<json::value> body = decode_json(answer.body);
  if (answer.status != 200 || !body || !body->is_object()) co_return json::object();
  co_return std::move(body->get_object());
}

}  // namespace dynamod::engine
