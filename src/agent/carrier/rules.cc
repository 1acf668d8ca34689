// What is said here about the engines was read in vLLM 0.31 and SGLang 0.5.23 and 1.0.1.
#include "agent/carrier/rules.h"

#include <algorithm>
#include <array>
#include <span>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::agent {

namespace {

using inference::Operation;

// SGLang's other routes accept "base:adapter" and drop the adapter. Counting and tokenizing use no
// weights.
constexpr std::array kSglangOperations = {
    Operation::kChat,        Operation::kCompletions, Operation::kEmbeddings, Operation::kMessages,
    Operation::kCountTokens, Operation::kTokenize,    Operation::kDetokenize};

// A name that ends with '-' is a prefix.
constexpr auto kRequestHeaders = std::to_array<std::string_view>(
    {"content-type", "accept", "authorization", "x-api-key", "user-agent", "x-request-id",
     "x-session-id", "traceparent", "tracestate", "anthropic-", "openai-"});
constexpr auto kDroppedResponseHeaders = std::to_array<std::string_view>(
    {"content-length", "transfer-encoding", "connection", "keep-alive", "x-dynamod-"});

constexpr Duration kRefusalRetryAfter = std::chrono::seconds(1);

bool is_listed(std::span<const std::string_view> list, std::string_view header) {
  const std::string name = lower(header);
  return std::ranges::any_of(list, [&name](std::string_view entry) {
    return entry.ends_with('-') ? name.starts_with(entry) : name == entry;
  });
}

std::string refusal_code(const CarryRefusal& refusal) {
  switch (refusal.kind) {
    case CarryRefusal::Kind::kLoading:
      return "model_loading";
    case CarryRefusal::Kind::kBusy:
      return "queue_full";
    case CarryRefusal::Kind::kElsewhere:
      return "worker_unavailable";
    case CarryRefusal::Kind::kFailed:
      return std::string(lora::to_string(refusal.reason));
    case CarryRefusal::Kind::kRevoked:
    case CarryRefusal::Kind::kUnknown:
      break;
  }
  return "model_not_found";
}

}  // namespace

bool applies_adapters(engines::EngineKind kind, Operation operation) {
  return kind != engines::EngineKind::kSglang ||
         std::ranges::count(kSglangOperations, operation) > 0;
}

// SGLang takes what follows the first colon, and does not check what precedes it.
std::string model_for_engine(engines::EngineKind kind, std::string_view engine_name) {
  std::string model = kind == engines::EngineKind::kSglang ? "base:" : "";
  return model.append(engine_name);
}

bool reports_unknown_adapter(std::string_view engine_name, int status, std::string_view body) {
  if (status == 404) return body.contains(fmt::format("`{}` does not exist", engine_name));
  return body.contains(fmt::format("has never been loaded: {}", engine_name)) ||
         body.contains(fmt::format("adapters are not loaded: {}", engine_name));
}

http::Headers headers_for_engine(const http::Headers& headers) {
  http::Headers passed;
  for (const auto& [name, value] : headers.fields()) {
    if (is_listed(kRequestHeaders, name)) passed.add(name, value);
  }
  return passed;
}

http::Headers headers_for_caller(const http::Headers& headers) {
  http::Headers passed;
  for (const auto& [name, value] : headers.fields()) {
    if (!is_listed(kDroppedResponseHeaders, name)) passed.add(name, value);
  }
  return passed;
}

http::Response refusal_response(inference::Api api, const CarryRefusal& refusal) {
  inference::ApiError error{
      .status = refusal.status(), .code = refusal_code(refusal), .message = refusal.message};
  if (refusal.kind == CarryRefusal::Kind::kFailed) {
    error.retry = inference::Retry::kNever;
  } else if (error.status != 404) {
    error.retry_after = kRefusalRetryAfter;
  }
  http::Response response = inference::error_response(api, error);
  response.headers.add(std::string(placement::kRefusalHeader), std::string(refusal.word()));
  return response;
}

}  // namespace dynamod::agent
