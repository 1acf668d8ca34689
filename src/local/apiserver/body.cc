// One entry for the three forms of a body.
#include "local/apiserver/body.h"

#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/yaml.h"
#include "base/text/hash.h"
#include "kube/builtin/go_place.h"
#include "kube/builtin/protobuf.h"
#include "kube/wire/go_json_error.h"
#include "local/apiserver/media_type.h"

namespace dynamod::apiserver {

namespace {

constexpr std::string_view kBuiltinTypes =
    "application/json, application/yaml, application/vnd.kubernetes.protobuf";
constexpr std::string_view kCustomTypes = "application/json, application/yaml";

// What Kubernetes reads first, to learn the kind; a body that is no object does not fit it.
constexpr std::string_view kTypeOnly =
    "struct { APIVersion string \"json:\\\"apiVersion,omitempty\\\"\"; "
    "Kind string \"json:\\\"kind,omitempty\\\"\" }";
constexpr std::size_t kSummaryMax = 30;

// The beginning of a body, in hexadecimal when it is no JSON object.
std::string summary_of(std::string_view body) {
  if (body.empty()) return "<empty>";
  const std::string_view begin = body.substr(0, kSummaryMax);
  const std::string text = body.front() == '{' ? std::string(begin) : to_hex(begin);
  return body.size() > kSummaryMax ? text + " ..." : text;
}

struct Body {
  std::string_view text;
  const BodyRules& rules;
};

Refused undecodable(const Body& body, std::string_view why) {
  if (body.rules.kind.empty()) return bad_request(std::string(why));
  return bad_request(
      fmt::format("the object provided is unrecognized (must be of type {}): {} ({})",
                  body.rules.kind, why, summary_of(body.text)));
}

Refused no_json(const Body& body, std::string_view why) {
  return undecodable(body, fmt::format("couldn't get version/kind; json parse error: {}", why));
}

Outcome<DecodedBody> body_of(const Body& body, json::value value,
                             const std::vector<std::string>& duplicates) {
  if (value.is_null()) return DecodedBody{};
  if (!value.is_object())
    return no_json(body, fmt::format("json: cannot unmarshal {} into Go value of type {}",
                                     kube::value_word(value), kTypeOnly));
  DecodedBody decoded{.object = std::move(value.get_object())};
  for (const auto& path : duplicates)
    decoded.complaints.push_back(fmt::format("duplicate field \"{}\"", path));
  return decoded;
}

Outcome<DecodedBody> from_json(const Body& body) {
  auto decoded = decode_json_strict(body.text);
  if (decoded) return body_of(body, std::move(decoded->value), decoded->duplicates);
  return no_json(body, json_problem(body.text, decoded.error().message));
}

Outcome<DecodedBody> from_yaml(const Body& body) {
  auto decoded = decode_yaml(body.text);
  if (decoded) return body_of(body, *std::move(decoded), {});
  return undecodable(body,
                     fmt::format("error converting YAML to JSON: {}", decoded.error().message));
}

Outcome<DecodedBody> from_protobuf(const Body& body) {
  auto object = kube::decode_protobuf(body.text);
  if (!object) return undecodable(body, object.error().message);
  return DecodedBody{.object = *std::move(object)};
}

}  // namespace

Outcome<DecodedBody> decode_body(std::string_view content_type, std::string_view text,
                                 const BodyRules& rules) {
  const MediaType media = parse_media_type(content_type);
  const Body body{text, rules};
  if (media.type.empty() || media.type == kJsonType) return from_json(body);
  if (media.type == kYamlType || media.type == "application/apply-patch+yaml")
    return from_yaml(body);
  const bool takes_protobuf = rules.protobuf == ProtobufBody::kAccepted;
  if (media.type == kProtobufType && takes_protobuf) return from_protobuf(body);
  return unsupported_media_type(takes_protobuf ? kBuiltinTypes : kCustomTypes);
}

Task<Outcome<DecodedBody>> decode_body_async(Offload* offload, std::string content_type,
                                             std::string body, BodyRules rules) {
  if (body.size() <= kDecodeHereMax) co_return decode_body(content_type, body, rules);
  auto job = [&] { return decode_body(content_type, body, rules); };
  co_return co_await base::offload(*offload, std::move(job));
}

std::string json_problem(std::string_view text, std::string_view fallback) {
  const std::string problem = kube::go_json_error(text);
  return problem.empty() ? std::string(fallback) : problem;
}

std::vector<std::string> unknown_field_complaints(const std::vector<std::string>& paths) {
  std::vector<std::string> complaints;
  complaints.reserve(paths.size());
  for (const auto& path : paths) complaints.push_back(fmt::format("unknown field \"{}\"", path));
  return complaints;
}

Result<std::vector<std::string>> judge_complaints(FieldValidation validation,
                                                  std::vector<std::string> complaints) {
  if (complaints.empty() || validation == FieldValidation::kIgnore)
    return std::vector<std::string>();
  if (validation == FieldValidation::kStrict)
    return fail(Error::Kind::kBadRequest,
                fmt::format("strict decoding error: {}", fmt::join(complaints, ", ")));
  return complaints;
}

}  // namespace dynamod::apiserver
