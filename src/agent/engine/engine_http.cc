// JSON in, text out.
#include "agent/engine/engine_http.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "agent/engine/keyed_transport.h"
#include "base/document/json_fields.h"

namespace dynamod::engine {

namespace {

constexpr std::size_t kAnswerMax = std::size_t{16} << 20;  // a list of 50,000 adapters
constexpr std::size_t kTextMax = 2000;

}  // namespace

Async<EngineAnswer> EngineHttp::call(http::Request request, Duration limit) {
  const http::SendOptions options{.deadline = limit, .response_bytes_max = kAnswerMax};
  CO_TRY(http::Response response, co_await transport_.send(url_, std::move(request), options));
  const int status = response.status;
  CO_TRY(std::string body, co_await http::read_all(std::move(response.body), kAnswerMax));
  co_return EngineAnswer{status, std::move(body)};
}

Async<EngineAnswer> EngineHttp::get(std::string path, Duration limit) {
  http::Request request{.target = std::move(path)};
  co_return co_await call(std::move(request), limit);
}

Async<EngineAnswer> EngineHttp::post(std::string path, json::object body, Duration limit) {
  http::Request request{.method = "POST", .target = std::move(path)};
  request.headers.set("Content-Type", "application/json");
  request.body = http::text_body(encode_json(body));
  co_return co_await call(std::move(request), limit);
}

Async<NextToken> EngineHttp::next_token(json::object request, Duration limit) {
  CO_TRY(const EngineAnswer answer, co_await post(kCompletionsPath, std::move(request), limit));
  if (answer.status == 200) co_return read_next_token(answer.body);
  Error::Kind kind = answer.status == 404 ? Error::Kind::kNotFound : Error::Kind::kInvalid;
  if (answer.status >= 500 && answer.status != 501 && answer.status != 503) {
    kind = Error::Kind::kInternal;
  }
  co_return fail(kind, std::string(kCompletionsPath) + ": " + error_text(answer));
}

std::string error_text(const EngineAnswer& answer) {
  const auto value = decode_json(answer.body);
  if (value && value->is_object()) {
    const json::object& object = value->get_object();
    for (const char* path : {"error.message", "message", "error_message", "detail", "error"}) {
      const std::string_view text = text_at(object, path);
      if (!text.empty()) return std::string(text.substr(0, kTextMax));
    }
  }
  if (answer.body.empty()) return fmt::format("HTTP {} without a word", answer.status);
  return answer.body.substr(0, kTextMax);
}

bool says_yes(std::string_view path, const EngineAnswer& answer) {
  const json::value body = decode_json(answer.body).value_or(json::value());
  return answer.status == 200 && body.is_object() && true_in(body.get_object(), path.substr(1));
}

EngineHealth health_after(Error error) {
  HealthCause cause = is_denied(error) ? HealthCause::kDenied : HealthCause::kOther;
  if (error.kind == Error::Kind::kUnavailable) cause = HealthCause::kNotListening;
  if (error.is_timeout()) cause = HealthCause::kBusy;
  return {EngineState::kStarting, std::move(error.message), cause};
}

Result<ServedModels> read_models(std::string_view body) {
  TRY(const json::value value, decode_json(body, {.size_bytes_max = kAnswerMax}));
  const bool is_list = value.is_object() && value.get_object().contains("data");
  if (!is_list) return fail(Error::Kind::kInvalid, "the engine answers with no list of models");
  ServedModels models;
  for (const json::value& entry : array_in(value.get_object(), "data")) {
    if (!entry.is_object()) continue;
    std::string name(text_in(entry.get_object(), "id"));
    if (!text_in(entry.get_object(), "parent").empty()) {
      models.adapters.push_back(
          {std::move(name), std::string(text_in(entry.get_object(), "root"))});
    } else {
      if (models.base.empty()) {
        models.base = name;
        models.max_model_len = static_cast<std::uint32_t>(std::clamp<std::int64_t>(
            integer_in(entry.get_object(), "max_model_len"), 0, UINT32_MAX));
      }
      models.base_names.push_back(std::move(name));
    }
  }
  return models;
}

}  // namespace dynamod::engine
