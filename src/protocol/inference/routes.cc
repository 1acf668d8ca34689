// The table of routes. tests/engine_rules/routes compares it with those of the engines.
#include "protocol/inference/routes.h"

#include <array>

#include "protocol/inference/response_id.h"

namespace dynamod::inference {

namespace {

constexpr std::string_view kStoredResponsePath = "/v1/responses/{id}";

constexpr Route bodiless_route(std::string_view method, std::string_view path,
                               Operation operation) {
  return {path, operation, Api::kOpenAi, BodyFormat::kNone, method};
}

constexpr Route put_route(std::string_view path, Operation operation) {
  return {.path = path, .operation = operation, .method = "PUT"};
}

// It is searched in order, so the busiest routes come first.
constexpr std::array kRoutes = {
    Route{"/v1/chat/completions", Operation::kChat},
    Route{"/v1/completions", Operation::kCompletions},
    Route{"/v1/embeddings", Operation::kEmbeddings},
    Route{"/v1/responses", Operation::kResponses},
    Route{"/v1/messages", Operation::kMessages, Api::kAnthropic},
    Route{"/v1/messages/count_tokens", Operation::kCountTokens, Api::kAnthropic},
    Route{"/v1/rerank", Operation::kRerank},
    Route{"/v1/score", Operation::kScore},
    Route{"/pooling", Operation::kPooling},
    Route{"/classify", Operation::kClassify},
    Route{"/tokenize", Operation::kTokenize},
    Route{"/detokenize", Operation::kDetokenize},
    Route{"/v1/audio/transcriptions", Operation::kTranscriptions, Api::kOpenAi,
          BodyFormat::kMultipart},
    Route{"/v1/audio/translations", Operation::kTranslations, Api::kOpenAi, BodyFormat::kMultipart},
    Route{"/v1/chat/completions/batch", Operation::kChatBatch},
    Route{"/invocations", Operation::kInvocations},
    Route{"/rerank", Operation::kRerank},
    Route{"/v2/rerank", Operation::kRerank},
    Route{"/score", Operation::kScore},
    Route{"/generative_scoring", Operation::kScore},
    Route{"/v1/classify", Operation::kClassify},
    Route{"/v1/tokenize", Operation::kTokenize},
    Route{"/v1/detokenize", Operation::kDetokenize},
    Route{"/v2/embed", Operation::kCohereEmbed},
    Route{"/cohere/v2/chat", Operation::kCohereChat},
    Route{"/v1/decisions", Operation::kDecisions},
    Route{"/v1/systemone", Operation::kDecisions},
    Route{"/inference/v1/generate", Operation::kGenerateTokens},
    Route{"/v1/chat/completions/render", Operation::kRender},
    Route{"/v1/chat/completions/derender", Operation::kRender},
    Route{"/v1/completions/render", Operation::kRender},
    Route{"/v1/completions/derender", Operation::kRender},
    Route{"/v1/responses/render", Operation::kRender},
    Route{"/cohere/v2/chat/render", Operation::kRender},
    Route{"/parse_function_call", Operation::kRender},
    Route{"/separate_reasoning", Operation::kRender},
    Route{"/v1/messages/render", Operation::kRender, Api::kAnthropic},
    Route{"/generate", Operation::kNative},
    Route{"/encode", Operation::kNative},
    Route{"/vertex_generate", Operation::kVertex},
    Route{"/api/chat", Operation::kOllama},
    Route{"/api/generate", Operation::kOllama},
    Route{"/api/show", Operation::kDescribe},
    put_route("/generate", Operation::kNative),
    put_route("/encode", Operation::kNative),
    put_route("/classify", Operation::kClassify),
    put_route("/v1/rerank", Operation::kRerank),
    bodiless_route("GET", "/api/tags", Operation::kDescribe),
    bodiless_route("GET", "/tokenizer_info", Operation::kDescribe),
    bodiless_route("GET", kStoredResponsePath, Operation::kRetrieveResponse),
    bodiless_route("POST", "/v1/responses/{id}/cancel", Operation::kCancelResponse),
};

static_assert(kRoutes.size() <= kRoutesMax);

// `id` is the response's ID in `path`, or "".
bool has_path(const Route& route, std::string_view path, std::string_view id) {
  if (!route.path.starts_with(kStoredResponsePath)) return route.path == path;
  return !id.empty() && route.path.substr(kStoredResponsePath.size()) ==
                            path.substr(kStoredResponsePrefix.size() + id.size());
}

}  // namespace

bool runs_model(Operation operation) {
  switch (operation) {
    case Operation::kCountTokens:
    case Operation::kTokenize:
    case Operation::kDetokenize:
    case Operation::kRetrieveResponse:
    case Operation::kCancelResponse:
    case Operation::kRender:
    case Operation::kDescribe:
      return false;
    default:
      return true;
  }
}

std::span<const Route> routes() {
  static const auto kWithRules = [] {
    auto all = kRoutes;
    for (std::size_t index = 0; index < all.size(); ++index) {
      all[index].index = index;
      all[index].rules = engines::rules_of_path(all[index].path);
    }
    return all;
  }();
  return kWithRules;
}

const Route* find_route(std::string_view path, std::string_view method) {
  const std::string_view id = response_id_in(path);
  const Route* with_other_method = nullptr;
  for (const Route& route : routes()) {
    if (!has_path(route, path, id)) continue;
    if (route.method == method) return &route;
    if (with_other_method == nullptr) with_other_method = &route;
  }
  return with_other_method;
}

}  // namespace dynamod::inference
