// As in vLLM, a stream's head comes at once, and an aborted answer ends with status 200.
#include "sim/gateway/batch_routes.h"

#include <fmt/format.h>

#include "agent/mock_completions.h"
#include "base/text/number.h"
#include "sim/gateway/source.h"

namespace dynamod::sim {

class BatchRoutes::Reply final : public http::Body {
 public:
  Reply(BatchRoutes& routes, const BatchScheduler::Request& request, std::string_view body,
        EngineRun& run)
      : model_(request.adapter.empty() ? kBaseModel : request.adapter),
        weights_(request.adapter.empty() ? "base" : digest_in(routes.engine_.held().at(model_))),
        prompt_tokens_(request.prompt_tokens),
        streams_usage_(body.contains(R"("include_usage":true)")),
        in_flight_(routes.engine_, request.adapter),
        sequence_(routes.scheduler_, request, run) {}

  Async<std::optional<std::string>> next() override {
    if (is_done_) co_return std::nullopt;
    const std::size_t tokens = co_await sequence_.next();
    std::string events = fmt::format("data: {{{}}}\n\n", members("delta", tokens));
    is_done_ = sequence_.has_ended();
    if (is_done_ && streams_usage_)
      events += fmt::format("data: {{\"model\":\"{}\",\"choices\":[],{}}}\n\n", model_, usage());
    if (is_done_) events += "data: [DONE]\n\n";
    co_return events;
  }

  Task<std::string> whole() {
    const std::size_t tokens = co_await sequence_.next();
    const std::string first = members("message", tokens);
    co_return fmt::format("{{{},{}}}", first, usage());
  }

 private:
  std::string members(std::string_view kind, std::size_t tokens) {
    sent_tokens_ += tokens;
    std::string_view reason = "null";
    if (sequence_.has_ended()) reason = sequence_.is_complete() ? R"("stop")" : R"("abort")";
    return fmt::format(
        R"("model":"{}","choices":[{{"index":0,"{}":{{"content":"[{} {}]"}},"finish_reason":{}}}])",
        model_, kind, weights_, tokens, reason);
  }

  [[nodiscard]] std::string usage() const {
    return fmt::format(R"("usage":{{"prompt_tokens":{},"completion_tokens":{}}})", prompt_tokens_,
                       sent_tokens_);
  }

  std::string model_;
  std::string weights_;
  std::size_t prompt_tokens_;
  bool streams_usage_;
  std::size_t sent_tokens_ = 0;
  bool is_done_ = false;
  engine::MockEngine::Generation in_flight_;
  BatchScheduler::Sequence sequence_;
};

Async<http::Response> BatchRoutes::handle(http::Request request) {
  if (request.path() == "/metrics") co_return http::text_response(200, scheduler_.metrics());
  if (request.path() == "/health") co_return http::text_response(200, "");
  if (!request.path().ends_with("/completions")) co_return http::text_response(404, "not found");

  CO_TRY(std::string body, co_await http::read_all(std::move(request.body), SIZE_MAX));
  const std::string model(text_between(body, R"("model":")", '"'));
  if (model != kBaseModel && !engine_.held().contains(model))
    co_return agent::openai_error(404, fmt::format("The model `{}` does not exist.", model));
  const BatchScheduler::Request wanted{
      .adapter = model == kBaseModel ? "" : model,
      .prompt_tokens = body.size() / kBytesPerToken,
      .tokens = parse_number<std::size_t>(text_between(body, kAnswerLengthMark, '.')).value_or(1),
      .is_streamed = body.contains(R"("stream":true)")};
  EngineRun& run = environment_.histories[request.headers.get("x-request-id")].runs.emplace_back(
      pod_, environment_.loop.now());
  auto reply = std::make_unique<Reply>(*this, wanted, std::exchange(body, {}), run);
  if (wanted.is_streamed) {
    co_return http::Response{.headers = {{"Content-Type", "text/event-stream; charset=utf-8"}},
                             .body = std::move(reply)};
  }
  std::string whole = co_await reply->whole();
  co_return http::json_response(200, std::move(whole));
}

std::string_view text_between(std::string_view text, std::string_view before, char after) {
  const std::size_t start = text.find(before);
  if (start == std::string_view::npos) return "";
  text.remove_prefix(start + before.size());
  return text.substr(0, text.find(after));
}

}  // namespace dynamod::sim
