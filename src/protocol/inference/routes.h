// The inference paths that are forwarded to an engine. An engine's port also has routes that load
// adapters or replace weights, so anything that is not listed here is refused.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "base/result.h"
#include "protocol/engines/route_rules.h"

namespace dynamod::inference {

// The API that a route belongs to, which determines the format of its errors.
enum class Api : std::uint8_t { kOpenAi, kAnthropic };

enum class BodyFormat : std::uint8_t { kJson, kMultipart, kNone };

enum class Operation : std::uint8_t {
  kChat,
  kCompletions,
  kEmbeddings,
  kResponses,
  kMessages,
  kCountTokens,
  kRerank,
  kScore,
  kPooling,
  kClassify,
  kTokenize,
  kDetokenize,
  kTranscriptions,
  kTranslations,
  kRetrieveResponse,
  kCancelResponse,
  kInvocations,  // SageMaker's one route for chat, completions and embeddings
  kChatBatch,
  kCohereChat,
  kCohereEmbed,
  kDecisions,
  kGenerateTokens,
  kRender,  // It converts between tokens and an API's request or answer.
  kNative,  // SGLang's own API, in which `lora_path` names the adapter
  kOllama,
  kVertex,
  kDescribe,  // facts about the model or its tokenizer
};

// Returns false if the engine's HTTP server answers by itself, even while its model is frozen.
[[nodiscard]] bool runs_model(Operation operation);

struct Route {
  std::string_view path;  // "{id}" stands for the ID of a stored response
  Operation operation = Operation::kChat;
  Api api = Api::kOpenAi;
  BodyFormat format = BodyFormat::kJson;
  std::string_view method = "POST";
  std::size_t index = 0;  // The route's position in routes().
  engines::PathRules rules = {};
};

inline constexpr std::size_t kRoutesMax = 64;

// The longest time limit that a gateway can set for an answer.
inline constexpr Duration kAnswerLimitMax = std::chrono::hours(24);

// The gateway answers this path from its catalogue, and never forwards it.
inline constexpr std::string_view kModelsPath = "/v1/models";

[[nodiscard]] std::span<const Route> routes();

// `path` is as on the wire, without the query; only the exact spelling matches. Returns null for
// any other path. If the path has no route for `method`, returns one with another method. The
// result is valid for the life of the program.
[[nodiscard]] const Route* find_route(std::string_view path, std::string_view method = "POST");

}  // namespace dynamod::inference
