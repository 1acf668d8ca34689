// The inference paths that are forwarded to an engine. An engine's port also has routes that load
// adapters or replace weights, so anything that is not listed here is refused.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace dynamod::inference {

// Whose shape errors have.
enum class Api : std::uint8_t { kOpenAi, kAnthropic };

enum class BodyFormat : std::uint8_t { kJson, kMultipart };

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
};

// Every route takes POST only.
struct Route {
  std::string_view path;
  Operation operation = Operation::kChat;
  Api api = Api::kOpenAi;
  BodyFormat format = BodyFormat::kJson;
};

// Is answered from the catalogue, never forwarded.
inline constexpr std::string_view kModelsPath = "/v1/models";

[[nodiscard]] std::span<const Route> routes();

// `path` is as on the wire, without the query; only the exact spelling matches. Returns null for
// any other path. The result is valid for the life of the program.
[[nodiscard]] const Route* find_route(std::string_view path);

}  // namespace dynamod::inference
