// Each request has a deadline, and each answer that is decoded a size limit.
#include "agent/carrier/engine_pages.h"

#include "agent/carrier/rules.h"
#include "agent/copies/engine_names.h"
#include "base/document/json_fields.h"
#include "protocol/inference/response_id.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::agent {

namespace {

// SGLang's /health generates a token, and waits 20 s for it.
constexpr Duration kEngineGetLimit = std::chrono::seconds(30);
constexpr Duration kDeathCheckLimit = std::chrono::milliseconds(250);

Async<json::object> read_object(http::Response response) {
  CO_TRY(const std::string text,
         co_await http::read_all(std::move(response.body), kEnginePageBytesMax));
  CO_TRY(json::value value, decode_json(text, {.size_bytes_max = kEnginePageBytesMax}));
  if (!value.is_object()) co_return fail(Error::Kind::kInternal, "the answer is not a JSON object");
  co_return std::move(value.get_object());
}

}  // namespace

http::Response engine_unreachable(const Error& error) {
  return inference::error_response(inference::Api::kOpenAi,
                                   {.status = 503,
                                    .code = "worker_unavailable",
                                    .message = "The engine does not answer: " + error.message});
}

Async<http::Response> EnginePages::pass_on(std::string path, http::Headers headers) {
  auto answer = co_await get(std::move(path), headers_from_client(headers), kEngineGetLimit);
  if (!answer) co_return engine_unreachable(answer.error());
  answer->headers = headers_for_caller(answer->headers);
  co_return answer;
}

Async<http::Response> EnginePages::metrics(engine::MetricsReader* reader, std::size_t queued) {
  const engine::MetricsReader::Reading reading = co_await reader->scrape();
  if (!reading->status) co_return engine_unreachable(reading->status.error());
  if (!reading->page) co_return engine_unreachable(reading->page.error());
  co_return http::Response{
      .status = *reading->status,
      .headers = {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}},
      .body = http::text_body(worker::add_to_waiting_gauges(*reading->page, queued))};
}

Async<http::Response> EnginePages::list_models(http::Headers headers) {
  CO_TRY(http::Response listed,
         co_await pass_on(std::string(inference::kModelsPath), std::move(headers)));
  if (listed.status != 200) co_return listed;
  http::Headers engine_headers = listed.headers;
  const auto served = co_await read_object(std::move(listed));
  if (!served) co_return engine_unreachable(served.error());
  http::Request loras{.target = std::string(worker::kLorasPath)};
  CO_TRY(http::Response answer, co_await agent_.handle(std::move(loras)));
  CO_TRY(const json::object kept, co_await read_object(std::move(answer)));

  json::array models;
  for (const json::value& model : array_in(*served, "data")) {
    if (!model.is_object()) continue;
    const std::string id = string_at(model, "id");
    const bool is_managed = client_name_in(id) || object_in(kept, "loras").contains(id);
    if (!is_managed || !value_in(model.get_object(), "parent")) models.push_back(model);
  }
  const std::string base = models.empty() ? "" : string_at(models.front(), "id");
  for (const auto& adapter : object_in(kept, "loras")) {
    models.push_back(json::object{{"id", adapter.key()},
                                  {"object", "model"},
                                  {"created", 0},
                                  {"owned_by", "dynamod"},
                                  {"parent", base}});
  }
  http::Response response = http::json_response(
      200, encode_json(json::object{{"object", "list"}, {"data", std::move(models)}}));
  engine_headers.set("Content-Type", "application/json");
  response.headers = std::move(engine_headers);
  co_return response;
}

Task<bool> EnginePages::is_dead() {
  const http::Headers none;
  const auto answer = co_await get("/health", none, kDeathCheckLimit);
  co_return answer ? answer->status >= 500 : !answer.error().is_timeout();
}

Task<bool> EnginePages::is_generating(std::string response_id, http::Headers headers) {
  std::string path = std::string(inference::kStoredResponsePrefix) + response_id;
  if (inference::response_id_in(path) != response_id) co_return false;
  auto answer = co_await get(std::move(path), headers, kEngineGetLimit);
  if (!answer) co_return answer.error().is_timeout();
  const auto response = co_await read_object(*std::move(answer));
  const std::string_view status = response ? text_in(*response, "status") : "";
  co_return status == "queued" || status == "in_progress";
}

Async<http::Response> EnginePages::get(std::string path, http::Headers headers, Duration limit) {
  return engine_.send(url_, {.target = std::move(path), .headers = std::move(headers)},
                      {.deadline = limit});
}

}  // namespace dynamod::agent
