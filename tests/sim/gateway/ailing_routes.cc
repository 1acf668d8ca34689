// The agent's own minimal requests have no ID, and suffer like any other.
#include "sim/gateway/ailing_routes.h"

#include <fmt/format.h>

#include "agent/mock_completions.h"
#include "sim/gateway/source.h"

namespace dynamod::sim {

// A request's place in the engine. It becomes the body of the answer.
class AilingRoutes::Sequence final : public http::Body {
 public:
  explicit Sequence(AilingRoutes& routes)
      : routes_(routes), place_(routes.sequences_.insert(routes.sequences_.end(), this)) {}

  Sequence(const Sequence&) = delete;
  Sequence& operator=(const Sequence&) = delete;

  ~Sequence() override {
    routes_.sequences_.erase(place_);
    routes_.changed_.notify_all();
  }

  [[nodiscard]] bool is_running() const {
    return std::cmp_less(std::distance(routes_.sequences_.begin(), place_), routes_.sequences_max_);
  }

  Async<std::optional<std::string>> next() override { return answer->next(); }

  std::string id;
  std::unique_ptr<http::Body> answer;

 private:
  AilingRoutes& routes_;
  std::list<const Sequence*>::iterator place_;
};

std::size_t AilingRoutes::sequences_with(std::string_view text) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      sequences_, [text](const Sequence* sequence) { return sequence->id.contains(text); }));
}

Async<http::Response> AilingRoutes::run_in_turn(http::Request request) {
  auto sequence = std::make_unique<Sequence>(*this);
  sequence->id = request.headers.get("x-request-id");
  while (!sequence->is_running()) co_await changed_.wait();
  CO_TRY(http::Response response, co_await healthy_.handle(std::move(request)));
  sequence->answer = std::move(response.body);
  response.body = std::move(sequence);
  co_return response;
}

Async<http::Response> AilingRoutes::handle(http::Request request) {
  using namespace std::chrono_literals;
  if (request.path() == "/metrics") {
    std::string page = fmt::format("vllm:prompt_tokens_total {}\n", prompts_);
    const std::size_t running = std::min(sequences_.size(), sequences_max_);
    if (sequences_max_ > 0) {
      page += fmt::format("vllm:num_requests_running {}\nvllm:num_requests_waiting {}\n", running,
                          sequences_.size() - running);
    }
    co_return http::text_response(200, std::move(page));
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
  if (sequences_max_ > 0) co_return co_await run_in_turn(std::move(request));
  co_return co_await healthy_.handle(std::move(request));
}

}  // namespace dynamod::sim
