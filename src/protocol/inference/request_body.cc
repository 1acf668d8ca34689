#include "protocol/inference/request_body.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/text/ascii.h"
#include "base/text/utf8.h"
#include "protocol/inference/body_formats.h"
#include "protocol/inference/byte_search.h"
#include "protocol/inference/header_parameters.h"

namespace dynamod::inference {

namespace {

// Engines read UTF-8 whatever the label says, and Java's libraries default to ISO-8859-1. A server
// that did honour one of these would still find the same members.
constexpr auto kAsciiCharsets = std::to_array<std::string_view>(
    {"utf-8", "utf8", "us-ascii", "ascii", "iso-8859-1", "latin1", "windows-1252"});

// Any media type is accepted, because `curl -d` calls everything a form; the engine has its own
// opinion of that.
bool has_other_charset(std::string_view content_type) {
  HeaderParameters parameters(content_type);
  while (const std::optional<HeaderParameter> parameter = parameters.next()) {
    if (equals_ignoring_case(parameter->name, "charset") &&
        std::ranges::count(kAsciiCharsets, lower(parameter->value)) == 0) {
      return true;
    }
  }
  return parameters.is_malformed() && lower(content_type).contains("charset");
}

// `body` is a valid JSON object.
std::expected<void, ApiError> take_name_from_header(const http::Headers& headers,
                                                    std::string_view body,
                                                    std::optional<BodyField>& model) {
  const std::string_view name = headers.find(kSageMakerAdapterHeader).value_or("");
  if (name.empty()) return {};
  CHECK_OK(check_model_name(name));
  if (!model) model = BodyField{.offset = body.find('{') + 1};
  if (!model->name.empty() && model->name != name) {
    return invalid_model(fmt::format("`model` and the header {} differ. Send one of them.",
                                     kSageMakerAdapterHeader));
  }
  model->name = name;
  return {};
}

// Engines take an empty name for none.
ScanResult settle_model(RequestFacts facts) {
  if (facts.model && facts.model->name.empty()) facts.model.reset();
  if (!facts.lora_path || facts.lora_path->name.empty()) return facts;
  if (facts.model && facts.model->name != facts.lora_path->name) {
    return invalid_model("`model` and `lora_path` differ. Send one of them.");
  }
  facts.model = facts.lora_path;
  return facts;
}

}  // namespace

ScanResult scan_request(const Route& route, const http::Headers& headers, std::string_view body) {
  if (route.format == BodyFormat::kNone) return RequestFacts{};
  std::optional<std::string_view> content_type;
  for (const auto& [name, value] : headers.fields()) {
    if (equals_ignoring_case(name, "content-encoding") &&
        !equals_ignoring_case(value, "identity")) {
      return unsupported_media_type(
          "The request body has a Content-Encoding. Send it uncompressed.");
    }
    if (!equals_ignoring_case(name, "content-type")) continue;
    if (content_type && *content_type != value) {
      return unsupported_media_type("The request has two Content-Type headers. Send one.");
    }
    content_type = value;
  }
  if (has_other_charset(content_type.value_or(""))) {
    return unsupported_media_type("The request body has another charset. Send it as UTF-8.");
  }
  TRY(RequestFacts facts, route.format == BodyFormat::kMultipart
                              ? scan_multipart(content_type.value_or(""), body)
                              : scan_json(route.operation, body));
  if (route.operation == Operation::kInvocations) {
    CHECK_OK(take_name_from_header(headers, body, facts.model));
  }
  return settle_model(std::move(facts));
}

std::string decode_user(const Route& route, std::string_view bytes) {
  if (bytes.empty() || route.format == BodyFormat::kMultipart) {
    return std::string(bytes.substr(0, kUserBytesMax));
  }
  return decode_json_prefix(bytes, kUserBytesMax);
}

std::string encode_model(const Route& route, std::string_view name) {
  if (route.format == BodyFormat::kMultipart) return std::string(name);
  return encode_json(json::string(name));
}

void replace_model(const Route& route, const BodyField& field, std::string_view name,
                   std::string& body) {
  body.replace(field.offset, field.size, encode_model(route, name));
}

// Servers written in Go match keys without regard to case.
std::expected<void, ApiError> check_model_key(std::string_view key, std::string_view expected,
                                              const std::optional<BodyField>& earlier) {
  if (key != expected)
    return invalid_model(fmt::format("`{}` must be spelled in lower case.", expected));
  if (earlier) {
    return invalid_model(fmt::format("The request body has `{}` twice. Send it once.", expected));
  }
  return {};
}

std::expected<void, ApiError> check_model_name(std::string_view name) {
  if (name.size() > kModelNameBytesMax) {
    return invalid_model(fmt::format("`model` is longer than {} bytes.", kModelNameBytesMax));
  }
  if (find_invalid_utf8(name) != std::string_view::npos) {
    return invalid_model("`model` is not valid Unicode.");
  }
  return {};
}

std::unexpected<ApiError> unsupported_selector(std::string_view name) {
  return std::unexpected(
      ApiError{.code = "unsupported_parameter",
               .message = fmt::format("`{}` is not allowed. Name the adapter in `model`.", name),
               .param = std::string(name)});
}

std::unexpected<ApiError> invalid_model(std::string message) {
  return std::unexpected(
      ApiError{.code = "invalid_model", .message = std::move(message), .param = "model"});
}

std::unexpected<ApiError> unsupported_media_type(std::string message) {
  return std::unexpected(
      ApiError{.status = 415, .code = "unsupported_media_type", .message = std::move(message)});
}

}  // namespace dynamod::inference
