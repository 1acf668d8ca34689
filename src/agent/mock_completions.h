// The inference routes of the mock engine. No model runs: each answer says so, and names the
// adapter and its digest, so that a client can see which files would have answered.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/engine/mock_engine.h"
#include "base/document/json.h"
#include "base/system/clock.h"
#include "http/handler.h"
#include "protocol/inference/routes.h"

namespace dynamod::agent {

inline constexpr std::string_view kChatPath = "/v1/chat/completions";
inline constexpr std::string_view kCompletionsPath = "/v1/completions";
inline constexpr std::string_view kModelsPath = "/v1/models";
inline constexpr std::size_t kCompletionRequestMax = std::size_t{2} << 20;

// Null unless the mock engine serves `path`.
[[nodiscard]] const inference::Route* find_mock_route(std::string_view path);
// An error in the shape of OpenAI's API.
[[nodiscard]] http::Response openai_error(int status, std::string_view message);
// The answer of GET /v1/models.
[[nodiscard]] http::Response model_list(json::array models);

class MockCompletions final : public http::Handler {
 public:
  // All references outlive the handler. `others` gets every request for another route.
  MockCompletions(const Clock& clock, engine::MockEngine& engine, std::string base_model,
                  http::Handler& others);

  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  [[nodiscard]] http::Response list() const;
  Task<http::Response> answer(inference::Route route, json::object request);

  const Clock& clock_;
  engine::MockEngine& engine_;
  std::string base_model_;
  http::Handler& others_;
  std::uint64_t answers_ = 0;
};

}  // namespace dynamod::agent
