// Calls to an engine's own HTTP API, and its errors in its own words.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/engine/engine.h"
#include "base/document/json.h"
#include "base/text/url.h"
#include "http/transport.h"

namespace dynamod::engine {

struct EngineLimits {
  Duration load = std::chrono::minutes(10);    // 10 GB from a slow disk
  Duration unload = std::chrono::minutes(10);  // some wait for the last stream with the adapter
  Duration look = std::chrono::seconds(5);
  Duration answer = std::chrono::minutes(1);  // one token, behind those of others
};

struct EngineAnswer {
  int status = 200;
  std::string body;
};

class EngineHttp {
 public:
  // `transport` outlives it. `engine` is the origin: "http://127.0.0.1:8000".
  EngineHttp(http::Transport& transport, Url engine)
      : transport_(transport), url_(std::move(engine)) {}

  [[nodiscard]] Async<EngineAnswer> call(http::Request request, Duration limit);
  [[nodiscard]] Async<EngineAnswer> get(std::string path, Duration limit);
  [[nodiscard]] Async<EngineAnswer> post(std::string path, json::object body, Duration limit);

  // Error kNotFound when it does not know the model that is asked for.
  [[nodiscard]] Async<NextToken> next_token(json::object request, Duration limit);

  [[nodiscard]] const Url& url() const { return url_; }

 private:
  http::Transport& transport_;
  Url url_;
};

// What an error's body says: {"error":{"message"}}, {"message"}, {"error_message"}, {"detail"} or
// text.
[[nodiscard]] std::string error_text(const EngineAnswer& answer);

// Whether `answer` is 200, and has a true member named after the route, as /is_paused does.
[[nodiscard]] bool says_yes(std::string_view path, const EngineAnswer& answer);

// The health of an engine that gave this error instead of an answer.
[[nodiscard]] EngineHealth health_after(Error error);

inline constexpr const char* kModelsPath = "/v1/models";

struct ServedModels {
  std::string base;                   // the first that is no adapter
  std::vector<HeldAdapter> adapters;  // those with a parent
  std::vector<std::string> base_names = {};  // all others
  std::uint32_t max_model_len = 0;           // of `base`; 0 if it is not listed
};

// Error kInvalid when `body` is no OpenAI list of models.
[[nodiscard]] Result<ServedModels> read_models(std::string_view body);

}  // namespace dynamod::engine
