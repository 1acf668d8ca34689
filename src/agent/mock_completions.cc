// Builds chat and text completions, whole or as server-sent events. A word counts as a token.
#include "agent/mock_completions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"

namespace dynamod::agent {

namespace {

struct Completion {
  bool is_chat = false;
  json::object envelope;           // id, created and model
  std::vector<std::string> words;  // each but the first starts with its space
  std::string_view finish_reason;
};

std::vector<std::string> split_words(std::string_view text) {
  std::vector<std::string> words;
  while (!text.empty()) {
    words.emplace_back(text.substr(0, text.find(' ', 1)));
    text.remove_prefix(words.back().size());
  }
  return words;
}

json::object with_choice(const Completion& completion, std::string_view message_field,
                         std::string_view text, const json::value& finish_reason) {
  json::object choice{{"index", 0}, {"finish_reason", finish_reason}};
  json::object answer = completion.envelope;
  if (completion.is_chat) {
    choice[message_field] = json::object{{"role", "assistant"}, {"content", text}};
    answer["object"] = message_field == "delta" ? "chat.completion.chunk" : "chat.completion";
  } else {
    choice["text"] = text;
    answer["object"] = "text_completion";
  }
  answer["choices"] = json::array{std::move(choice)};
  return answer;
}

json::object usage_of(const Completion& completion) {
  const std::size_t count = completion.words.size();
  return {{"prompt_tokens", 0}, {"completion_tokens", count}, {"total_tokens", count}};
}

http::Response whole_response(const Completion& completion) {
  json::object answer =
      with_choice(completion, "message", fmt::to_string(fmt::join(completion.words, "")),
                  json::string(completion.finish_reason));
  answer["usage"] = usage_of(completion);
  return http::json_response(200, encode_json(answer));
}

http::Response streamed_response(const Completion& completion) {
  std::string events;
  for (const std::string& word : completion.words)
    events += "data: " + encode_json(with_choice(completion, "delta", word, nullptr)) + "\n\n";
  json::object last = with_choice(completion, "delta", "", json::string(completion.finish_reason));
  last["usage"] = usage_of(completion);
  events += "data: " + encode_json(last) + "\n\ndata: [DONE]\n\n";
  return http::text_response(200, std::move(events), "text/event-stream");
}

// "" if the request is well-formed.
std::string problem_of(const json::object& request, bool is_chat) {
  if (text_in(request, "model").empty()) return "`model` is required and must be a string";
  if (is_chat && array_in(request, "messages").empty())
    return "`messages` must be a non-empty list";
  if (!is_chat && value_in(request, "prompt") == nullptr) return "`prompt` is required";
  for (const char* limit : {"max_tokens", "max_completion_tokens"}) {
    if (value_in(request, limit) != nullptr && integer_in(request, limit) < 1)
      return fmt::format("`{}` must be at least 1", limit);
  }
  return "";
}

}  // namespace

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

MockCompletions::MockCompletions(const Clock& clock, const engine::MockEngine& engine,
                                 std::string base_model, http::Handler& others)
    : clock_(clock), engine_(engine), base_model_(std::move(base_model)), others_(others) {}

Async<http::Response> MockCompletions::handle(http::Request request) {
  const std::string path(request.path());
  if (path != kChatPath && path != kCompletionsPath && path != kModelsPath)
    co_return co_await others_.handle(std::move(request));
  const std::string_view method = path == kModelsPath ? "GET" : "POST";
  if (request.method != method) co_return openai_error(405, fmt::format("use {}", method));
  if (path == kModelsPath) co_return list();
  const auto body = co_await http::read_all(std::move(request.body), kCompletionRequestMax);
  if (body) co_return complete(path, *body);
  const bool too_large = body.error().kind == Error::Kind::kTooLarge;
  co_return openai_error(too_large ? 413 : 400, body.error().message);
}

http::Response MockCompletions::list() const {
  json::array models;
  const auto add = [&models](std::string_view name) {
    models.push_back(json::object{
        {"id", name}, {"object", "model"}, {"created", 0}, {"owned_by", "dynamod-mock"}});
  };
  if (!base_model_.empty()) add(base_model_);
  for (const auto& [name, folder] : engine_.held()) add(name);
  return model_list(std::move(models));
}

http::Response MockCompletions::complete(std::string_view path, std::string_view body) {
  const auto decoded = decode_json(body);
  if (!decoded) return openai_error(400, "the body is not JSON: " + decoded.error().message);
  if (!decoded->is_object()) return openai_error(400, "the body must be a JSON object");
  const json::object& request = decoded->get_object();
  const bool is_chat = path == kChatPath;
  if (const std::string problem = problem_of(request, is_chat); !problem.empty())
    return openai_error(400, problem);

  const std::string model(text_in(request, "model"));
  std::string text = "This is a mock answer from ";
  if (const auto held = engine_.held().find(model); held != engine_.held().end()) {
    // The cache names an adapter's directory after its digest.
    const std::string digest = held->second.substr(held->second.rfind('/') + 1);
    text += fmt::format("adapter {} with digest sha256:{}; no model runs.", model, digest);
  } else if (model == base_model_) {
    text += fmt::format("base model {}; no model runs.", model);
  } else {
    return openai_error(404, fmt::format("The model `{}` does not exist.", model));
  }

  const auto now =
      std::chrono::duration_cast<std::chrono::seconds>(clock_.wall().time_since_epoch());
  Completion completion{.is_chat = is_chat,
                        .envelope = {{"id", fmt::format("mock-{}", ++answers_)},
                                     {"created", now.count()},
                                     {"model", model}},
                        .words = split_words(text),
                        .finish_reason = "stop"};
  const std::int64_t limit =
      integer_in(request, "max_completion_tokens", integer_in(request, "max_tokens"));
  if (limit > 0 && std::cmp_less(limit, completion.words.size())) {
    completion.words.resize(static_cast<std::size_t>(limit));
    completion.finish_reason = "length";
  }
  return true_in(request, "stream") ? streamed_response(completion) : whole_response(completion);
}

}  // namespace dynamod::agent
