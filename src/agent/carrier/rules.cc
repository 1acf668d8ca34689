#include "agent/carrier/rules.h"

#include <algorithm>
#include <array>
#include <set>
#include <span>

#include <boost/beast/core/string.hpp>
#include <fmt/format.h>

#include "base/document/json.h"
#include "base/text/ascii.h"
#include "base/text/hash.h"
#include "protocol/engines/route_rules.h"
#include "protocol/inference/response_id.h"
#include "protocol/lora/load_failure.h"

namespace dynamod::agent {

namespace {

using inference::Operation;

// A name that ends with '-' is a prefix.
constexpr auto kRequestHeaders = std::to_array<std::string_view>(
    {"content-type", "accept", "authorization", "x-api-key", "user-agent", "x-request-id",
     "x-session-id", "traceparent", "tracestate", "anthropic-", "openai-", "x-data-parallel-rank",
     // vLLM
     "x-vllm-", "endpoint-load-metrics-format", "x-amzn-sagemaker-session-id",
     // SGLang
     "x-sgl-", "x-sglext-", "x-smg-", "x-override-", "x-custom-labels"});
// A compressed answer could not be rewritten, and a compressed request was not scanned.
constexpr auto kUnforwardableHeaders = std::to_array<std::string_view>(
    {"accept-encoding", "content-encoding", "x-body-compressed", "x-amzn-sagemaker-adapter-",
     "x-dynamod-", "host", "content-length", "transfer-encoding", "connection", "keep-alive",
     "expect", "te", "trailer", "upgrade"});
constexpr auto kDroppedResponseHeaders = std::to_array<std::string_view>(
    {"content-length", "transfer-encoding", "connection", "keep-alive", "x-dynamod-"});

constexpr Duration kRefusalRetryAfter = std::chrono::seconds(1);

bool is_listed(std::span<const std::string_view> list, std::string_view header) {
  return std::ranges::any_of(list, [header](std::string_view entry) {
    const std::string_view name = entry.ends_with('-') ? header.substr(0, entry.size()) : header;
    return name.size() == entry.size() && boost::beast::iequals(name, entry);
  });
}

http::Headers without_listed(std::span<const std::string_view> list, const http::Headers& headers) {
  http::Headers passed;
  for (const auto& [name, value] : headers.fields()) {
    if (!is_listed(list, name)) passed.add(name, value);
  }
  return passed;
}

std::set<std::string_view> names_to_forward(const http::Headers& headers) {
  std::set<std::string_view> names;
  for (std::string_view rest = headers.find(placement::kForwardHeader).value_or("");
       !rest.empty();) {
    const std::size_t end = std::min(rest.find(','), rest.size());
    const std::string_view name = trimmed(rest.substr(0, end));
    if (!is_listed(kUnforwardableHeaders, name)) names.insert(name);
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return names;
}

}  // namespace

bool applies_adapters(engines::EngineKind kind, const inference::Route& route) {
  return !inference::runs_model(route.operation) || engines::applies_adapters(kind, route.path);
}

// Only digests are compared, so the timing reveals nothing about the key.
bool may_use_engine_key(const http::Headers& headers, std::string_view key) {
  const auto client_keys = headers.find(placement::kClientKeysHeader);
  return !client_keys || client_keys->contains(sha256_hex(key));
}

std::string model_for_engine(engines::EngineKind kind, std::string_view engine_name) {
  return std::string(engines::adapter_prefix(kind)).append(engine_name);
}

http::Splice select_weights(const inference::Route& route, const inference::RequestFacts& facts,
                            std::string_view engine_model, std::string_view adapter) {
  if (!facts.model) {
    DYN_ASSERT(adapter.empty());  // A request that names no model has leased the base model.
    return {};
  }
  const inference::BodyField& model = *facts.model;
  if (route.operation != Operation::kNative) {
    // There the name may be from a header, and missing in the body.
    if (engine_model == model.name && route.operation != Operation::kInvocations) return {};
    std::string name = inference::encode_model(route, engine_model);
    if (model.size == 0) name = fmt::format(R"("model":{},)", name);
    return {model.offset, model.size, std::move(name)};
  }
  // These routes ignore `model`.
  const std::string value = adapter.empty() ? "null" : inference::encode_model(route, adapter);
  if (facts.lora_path) return {facts.lora_path->offset, facts.lora_path->size, value};
  return {model.offset + model.size, 0, R"(,"lora_path":)" + value};
}

void untag_previous_response(inference::RequestFacts& facts, std::string& body) {
  facts.user = {};
  facts.prompt = {};
  facts.session = {};
  if (!facts.previous_response) return;
  inference::BodyField& previous = *facts.previous_response;
  previous.name.resize(inference::without_response_tag(previous.name).size());
  const std::string value = encode_json(json::string(previous.name));
  body.replace(previous.offset, previous.size, value);
  if (facts.model && facts.model->offset > previous.offset) {
    facts.model->offset = facts.model->offset - previous.size + value.size();
  }
  previous.size = value.size();
}

std::string target_for_engine(const inference::Route& route, const http::Request& request) {
  if (route.format != inference::BodyFormat::kNone) return std::string(route.path);
  std::string target = request.target;
  const std::string_view id = inference::response_id_in(request.path());
  if (!id.empty()) {
    target.replace(inference::kStoredResponsePrefix.size(), id.size(),
                   inference::without_response_tag(id));
  }
  return target;
}

bool reports_unknown_adapter(std::string_view engine_name, int status, std::string_view body) {
  if (status == 404) return body.contains(fmt::format("`{}` does not exist", engine_name));
  return body.contains(fmt::format("has never been loaded: {}", engine_name)) ||
         body.contains(fmt::format("adapters are not loaded: {}", engine_name));
}

http::Headers headers_for_engine(const http::Headers& headers) {
  const std::set<std::string_view> more = names_to_forward(headers);
  http::Headers passed;
  for (const auto& [name, value] : headers.fields()) {
    if (is_listed(kRequestHeaders, name) || (!more.empty() && more.contains(lower(name)))) {
      passed.add(name, value);
    }
  }
  return passed;
}

http::Headers headers_from_client(const http::Headers& headers) {
  return without_listed(kUnforwardableHeaders, headers);
}

http::Headers headers_for_caller(const http::Headers& headers) {
  return without_listed(kDroppedResponseHeaders, headers);
}

http::Headers without_gateway_headers(const http::Headers& headers) {
  return without_listed(std::to_array<std::string_view>({"x-dynamod-"}), headers);
}

http::Response refusal_response(inference::Api api, const placement::Refusal& refusal) {
  inference::ApiError error{
      .status = refusal.status(), .code = std::string(refusal.code()), .message = refusal.message};
  const bool has_failed = refusal.kind == placement::Refusal::Kind::kFailed;
  if (has_failed && !lora::may_pass(refusal.reason)) {
    error.retry = inference::Retry::kNever;
  } else if (error.status != 404) {
    error.retry_after = std::max(kRefusalRetryAfter, refusal.retry_after);
  }
  http::Response response = inference::error_response(api, error);
  placement::write_refusal(refusal, response.headers);
  return response;
}

}  // namespace dynamod::agent
