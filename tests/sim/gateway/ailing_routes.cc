// The agent's own minimal requests have no ID, and suffer like any other.
#include "sim/gateway/ailing_routes.h"

#include <fmt/format.h>

#include "agent/mock_completions.h"
#include "sim/gateway/source.h"

namespace dynamod::sim {

Async<http::Response> AilingRoutes::handle(http::Request request) {
  using namespace std::chrono_literals;
  if (request.path() == "/metrics") {
    co_return http::text_response(200, fmt::format("vllm:prompt_tokens_total {}\n", prompts_));
  }
  if (request.path() == "/health") co_return http::text_response(200, "");
  if (request.method == "GET") co_return co_await healthy_.handle(std::move(request));

  const std::string id = request.headers.get("x-request-id");
  if (!id.empty()) ++arrivals_;
  if (ailment_ == Ailment::kQueueFull) co_return agent::openai_error(503, "the queue is full");
  if (ailment_ == Ailment::kErrors || id.starts_with(kBadRequestMark)) {
    if (!id.empty() && ++environment_.harm[id].errors > 3)
      environment_.violate(id + " fails in a fourth engine");
    co_return agent::openai_error(500, "device-side assert");
  }
  if (!environment_.failing_weights.empty()) {
    CO_TRY(std::string body,
           co_await http::read_all(std::move(request.body), agent::kCompletionRequestMax));
    const auto held = engine_.held().find(string_at(decode_json(body).value_or(nullptr), "model"));
    if (held != engine_.held().end() &&
        environment_.failing_weights.contains(digest_in(held->second)))
      co_return agent::openai_error(500, "the adapter's output is not finite");
    request.body = http::text_body(std::move(body));
  }
  if (id.starts_with(kPoisonMark)) {
    if (++environment_.harm[id].deaths > 2) environment_.violate(id + " ends a third engine");
    crash_();
    co_await environment_.loop.sleep_for(1h);
  }
  if (ailment_ == Ailment::kSlow)
    co_await environment_.loop.sleep_for(environment_.between(2s, 12s));
  while (ailment_ == Ailment::kHung) co_await changed_.wait();
  ++prompts_;
  co_return co_await healthy_.handle(std::move(request));
}

}  // namespace dynamod::sim
