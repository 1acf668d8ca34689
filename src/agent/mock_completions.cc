// Checks a request, finds its weights, and answers at the engine's pace. A word counts as a token.
#include "agent/mock_completions.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "agent/mock_answers.h"
#include "base/document/json_fields.h"
#include "protocol/inference/api_error.h"

namespace dynamod::agent {

namespace {

using Generation = engine::MockEngine::Generation;
using inference::Operation;

constexpr std::int64_t kTokensMax = 32'768;        // Limits an answer with ignore_eos.
constexpr std::size_t kEmbeddingInputsMax = 2048;  // OpenAI has the same limit.
constexpr std::array kLimitNames = {"max_completion_tokens", "max_output_tokens", "max_tokens"};

std::vector<std::string> split_words(std::string_view text) {
  std::vector<std::string> words;
  while (!text.empty()) {
    words.emplace_back(text.substr(0, text.find(' ', 1)));
    text.remove_prefix(words.back().size());
  }
  return words;
}

// With ignore_eos the text repeats up to the limit, as load generators expect.
void apply_limit(const json::object& request, MockAnswer& answer) {
  std::int64_t limit = 0;
  for (const char* name : kLimitNames) {
    if (limit == 0) limit = std::min(integer_in(request, name), kTokensMax);
  }
  const std::size_t natural = answer.words.size();
  if (limit == 0) return;
  answer.is_cut = std::cmp_less(limit, natural) || true_in(request, "ignore_eos");
  if (!answer.is_cut) return;
  answer.words.resize(static_cast<std::size_t>(limit));
  for (std::size_t i = natural; i < answer.words.size(); ++i) {
    answer.words[i] = (i == natural ? " " : "") + answer.words[i - natural];
  }
}

// Sends each word when the engine has produced it.
class MockStream final : public http::Body {
 public:
  MockStream(std::unique_ptr<Generation> generation, MockAnswer answer)
      : generation_(std::move(generation)), answer_(std::move(answer)) {}

  Async<std::optional<std::string>> next() override {
    if (sent_ == answer_.words.size()) co_return std::nullopt;
    if (sent_ == 0) co_await generation_->join_batch();
    co_await generation_->generate(sent_ + 1);
    std::string events = events_of_word(answer_, sent_++);
    if (sent_ == answer_.words.size()) generation_.reset();
    co_return events;
  }

 private:
  std::unique_ptr<Generation> generation_;
  MockAnswer answer_;
  std::size_t sent_ = 0;
};

// "" if the request is well-formed.
std::string problem_of(const json::object& request, Operation operation) {
  if (text_in(request, "model").empty()) return "`model` is required and must be a string";
  if (operation == Operation::kCompletions) {
    if (value_in(request, "prompt") == nullptr) return "`prompt` is required";
  } else if (operation == Operation::kEmbeddings || operation == Operation::kResponses) {
    if (value_in(request, "input") == nullptr) return "`input` is required";
    const json::array& inputs = array_in(request, "input");
    if (inputs.size() > kEmbeddingInputsMax && !inputs.front().is_number())
      return fmt::format("`input` has more than {} items", kEmbeddingInputsMax);
  } else if (array_in(request, "messages").empty()) {
    return "`messages` must be a non-empty list";
  }
  for (const char* limit : kLimitNames) {
    if (value_in(request, limit) != nullptr && integer_in(request, limit) < 1)
      return fmt::format("`{}` must be at least 1", limit);
  }
  return "";
}

http::Response route_error(const inference::Route& route, int status, std::string message) {
  if (route.api == inference::Api::kOpenAi) return openai_error(status, message);
  return inference::error_response(route.api, {.status = status, .message = std::move(message)});
}

}  // namespace

const inference::Route* find_mock_route(std::string_view path) {
  constexpr std::array kServed = {Operation::kChat,       Operation::kCompletions,
                                  Operation::kEmbeddings, Operation::kResponses,
                                  Operation::kMessages,   Operation::kCountTokens};
  const inference::Route* route = inference::find_route(path);
  if (route == nullptr || std::ranges::count(kServed, route->operation) == 0) return nullptr;
  return route;
}

http::Response openai_error(int status, std::string_view message) {
  const json::object error{{"message", message},
                           {"type", status < 500 ? "invalid_request_error" : "server_error"},
                           {"code", status}};
  return http::json_response(status, encode_json(json::object{{"error", error}}));
}

http::Response model_list(json::array models) {
  return http::json_response(
      200, encode_json(json::object{{"object", "list"}, {"data", std::move(models)}}));
}

MockCompletions::MockCompletions(const Clock& clock, engine::MockEngine& engine,
                                 std::string base_model, http::Handler& others)
    : clock_(clock), engine_(engine), base_model_(std::move(base_model)), others_(others) {}

Async<http::Response> MockCompletions::handle(http::Request request) {
  if (request.path() == kModelsPath)
    co_return request.method == "GET" ? list() : openai_error(405, "use GET");
  const inference::Route* route = find_mock_route(request.path());
  if (route == nullptr) co_return co_await others_.handle(std::move(request));
  if (request.method != "POST") co_return route_error(*route, 405, "use POST");
  const auto body = co_await http::read_all(std::move(request.body), kCompletionRequestMax);
  if (!body) {
    const bool too_large = body.error().kind == Error::Kind::kTooLarge;
    co_return route_error(*route, too_large ? 413 : 400, body.error().message);
  }
  auto decoded = decode_json(*body);
  if (!decoded)
    co_return route_error(*route, 400, "the body is not JSON: " + decoded.error().message);
  if (!decoded->is_object()) co_return route_error(*route, 400, "the body must be a JSON object");
  if (std::string problem = problem_of(decoded->get_object(), route->operation); !problem.empty())
    co_return route_error(*route, 400, std::move(problem));
  co_return co_await answer(*route, std::move(decoded->get_object()));
}

http::Response MockCompletions::list() const {
  json::array models;
  const auto add = [&models](std::string_view name) {
    models.push_back(json::object{
        {"id", name}, {"object", "model"}, {"created", 0}, {"owned_by", "dynamod-mock"}});
  };
  if (!base_model_.empty()) add(base_model_);
  for (const auto& [name, folder] : engine_.held()) {
    add(name);
    models.back().get_object()["parent"] = base_model_;
  }
  return model_list(std::move(models));
}

Task<http::Response> MockCompletions::answer(inference::Route route, json::object request) {
  const std::string model(text_in(request, "model"));
  const bool is_adapter = engine_.held().contains(model);
  std::string text = "This is a mock answer from ";
  if (is_adapter) {
    // The cache names an adapter's directory after its digest.
    const std::string folder = engine_.held().at(model);
    const std::string digest = folder.substr(folder.rfind('/') + 1);
    text += fmt::format("adapter {} with digest sha256:{}; no model runs.", model, digest);
  } else if (model == base_model_) {
    text += fmt::format("base model {}; no model runs.", model);
  } else {
    co_return route_error(route, 404, fmt::format("The model `{}` does not exist.", model));
  }
  const std::size_t input_tokens = count_input_tokens(request);
  if (route.operation == Operation::kCountTokens)
    co_return http::json_response(200, encode_json(json::object{{"input_tokens", input_tokens}}));

  auto generation = std::make_unique<Generation>(engine_, is_adapter ? model : "");
  if (route.operation == Operation::kEmbeddings) {
    co_await generation->join_batch();
    co_await generation->generate(1);
    co_return http::json_response(200, encode_json(embeddings_answer(request, text)));
  }
  const auto now =
      std::chrono::duration_cast<std::chrono::seconds>(clock_.wall().time_since_epoch());
  MockAnswer answer{.operation = route.operation,
                    .id = fmt::format("mock-{}", ++answers_),
                    .created = now.count(),
                    .model = model,
                    .input_tokens = input_tokens,
                    .words = split_words(text)};
  apply_limit(request, answer);
  if (true_in(request, "stream")) {
    co_return http::Response{
        .headers = {{"Content-Type", "text/event-stream"}},
        .body = std::make_unique<MockStream>(std::move(generation), std::move(answer))};
  }
  co_await generation->join_batch();
  co_await generation->generate(answer.words.size());
  co_return http::json_response(200, encode_json(whole_answer(answer)));
}

}  // namespace dynamod::agent
