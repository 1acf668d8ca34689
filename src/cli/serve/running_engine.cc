// Asks the engine's own routes; no question changes what it holds.
#include "cli/serve/running_engine.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "agent/engine/vllm_engine.h"
#include "base/document/json_fields.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/agent_keys.h"

namespace dynamod::cli {

namespace {

using engines::EngineKind;

constexpr Duration kEngineAnswerLimit = std::chrono::seconds(30);

// Which engine it is shows only in an answer, which may need its key.
engine::EngineKeys keys_of_either_engine(const Env& env) {
  const bool is_sglang = env.get("VLLM_API_KEY").empty();
  AgentFlags flags;
  flags.engine = is_sglang ? "sglang" : "vllm";
  return engine_keys(flags, env).value();
}

}  // namespace

Result<Url> parse_engine_url(const std::string& text) {
  auto url = parse_url(text.contains("://") ? text : "http://" + text);
  if (!url) return std::unexpected(std::move(url).error().within("--engine-url"));
  if (url->target != "/" && url->target != "/v1" && url->target != "/v1/")
    return fail(Error::Kind::kInvalid,
                "--engine-url: write it as http://HOST:PORT, without a path");
  url->target = "/";
  return url;
}

RunningEngine::RunningEngine(ProcessDoors& doors, const Env& env, Url url)
    : direct_(http::make_curl_transport(doors.executor, *doors.clock, direct_options())),
      keyed_(*direct_, *doors.files, keys_of_either_engine(env)),
      http_(keyed_, std::move(url)),
      cpu_check_(*doors.files, http_.url()) {}

Async<EngineFacts> RunningEngine::describe() {
  const std::string where = "the engine at " + http_.url().origin();
  const auto answer = co_await http_.get(engine::kModelsPath, kEngineAnswerLimit);
  if (!answer && engine::is_denied(answer.error())) {
    co_return fail(answer.error().kind,
                   where + " wants its API key: set VLLM_API_KEY or SGLANG_API_KEY");
  }
  if (!answer) {
    co_return fail(answer.error().kind,
                   fmt::format("{} does not answer: {}. Start it, or wait until it is ready", where,
                               answer.error().message));
  }
  const auto models = engine::read_models(answer->body);
  const json::value listed = decode_json(answer->body).value_or(json::value());
  std::string owner;
  if (models && !models->base_names.empty())
    owner = string_at(array_in(listed.get_object(), "data").front(), "owned_by");
  if (owner != "vllm" && owner != "sglang")
    co_return fail(Error::Kind::kInvalid, where + " is neither vLLM nor SGLang, by its /v1/models");
  EngineFacts facts{.kind = engines::find_engine(owner)->kind, .base_names = models->base_names};
  auto asking =
      facts.kind == EngineKind::kVllm ? missing_in_vllm(&facts) : missing_in_sglang(&facts);
  CO_TRY(const std::vector<std::string> missing, co_await std::move(asking));
  if (missing.empty()) co_return facts;
  co_return fail(Error::Kind::kInvalid, fmt::format("{} cannot load adapters. Restart it with {}",
                                                    where, fmt::join(missing, ", and ")));
}

Async<std::vector<std::string>> RunningEngine::missing_in_vllm(EngineFacts* facts) {
  const json::object version = co_await get_object("/version");
  facts->version = text_in(version, "version");
  std::vector<std::string> missing;
  // With --disable-log-stats it has neither metric, and the first load tells.
  const auto metrics = co_await http_.get("/metrics", kEngineAnswerLimit);
  if (metrics && metrics->body.contains("vllm:num_requests_running") &&
      !metrics->body.contains("vllm:lora_requests_info"))
    missing.emplace_back("--enable-lora");
  const std::string_view page = metrics ? metrics->body : std::string_view();
  facts->warning = cpu_check_.warning(facts->version, worker::read_engine_signals(page));
  engine::VllmEngine vllm(keyed_, http_.url());
  const engine::EngineHealth health = co_await vllm.health();
  if (health.state == engine::EngineState::kStarting)
    co_return fail(Error::Kind::kUnavailable, health.message);
  if (health.state == engine::EngineState::kNoLora)
    missing.push_back(
        fmt::format("the variable {}=True", engines::traits_of(EngineKind::kVllm).lora_variable));
  co_return missing;
}

Async<std::vector<std::string>> RunningEngine::missing_in_sglang(EngineFacts* facts) {
  json::object server = co_await get_object("/server_info");
  if (server.empty()) server = co_await get_object("/get_server_info");
  facts->version = text_in(server, "version");
  facts->rank_limit = static_cast<unsigned>(integer_in(server, "max_lora_rank"));
  const engines::EngineTraits& sglang = engines::traits_of(EngineKind::kSglang);
  std::vector<std::string> missing;
  if (server.contains("enable_lora") && !true_in(server, "enable_lora")) {
    std::vector<std::string_view> words;
    for (const engines::Flag& flag : sglang.lora_flags)
      words.insert(words.end(), {flag.name, flag.value});
    std::erase(words, "");
    missing.push_back(fmt::format("{}", fmt::join(words, " ")));
  }
  json::object nothing{{"lora_name", ""}};
  const auto probe =
      co_await http_.post(sglang.routes.unload, std::move(nothing), kEngineAnswerLimit);
  if (!probe && engine::is_denied(probe.error()))
    missing.emplace_back("--admin-api-key KEY; set SGLANG_ADMIN_API_KEY=KEY for dynamod");
  co_return missing;
}

Async<> RunningEngine::unload_from(EngineKind kind, std::string directory) {
  CO_TRY(const engine::EngineAnswer answer,
         co_await http_.get(engine::kModelsPath, kEngineAnswerLimit));
  CO_TRY(const engine::ServedModels models, engine::read_models(answer.body));
  for (const engine::HeldAdapter& adapter : models.adapters) {
    if (!adapter.folder.starts_with(directory + "/")) continue;
    json::object request{{"lora_name", adapter.name}};
    CO_TRY(const engine::EngineAnswer unloaded,
           co_await http_.post(engines::traits_of(kind).routes.unload, std::move(request),
                               kEngineAnswerLimit));
    if (unloaded.status != 200)
      co_return fail(Error::Kind::kUnavailable, engine::error_text(unloaded));
  }
  co_return Result<>();
}

Task<json::object> RunningEngine::get_object(std::string path) {
  const auto answer = co_await http_.get(std::move(path), kEngineAnswerLimit);
  if (!answer || answer->status != 200) co_return json::object();
  const auto value = decode_json(answer->body);
  co_return value && value->is_object() ? value->get_object() : json::object();
}

}  // namespace dynamod::cli
