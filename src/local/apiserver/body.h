// A request's body as an object: JSON, YAML or protobuf, with what strict clients want to hear of.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/system/offload.h"
#include "local/apiserver/options.h"
#include "local/apiserver/refusal.h"

namespace dynamod::apiserver {

// What a client may send: more is answered 413, as Kubernetes does.
inline constexpr std::size_t kBodySizeMax = std::size_t{3} * 1024 * 1024;
// Decoding this much takes about a millisecond; more is done off the core thread.
inline constexpr std::size_t kDecodeHereMax = std::size_t{64} * 1024;

struct DecodedBody {
  json::object object = {};
  // `duplicate field "spec.x"`, as strict decoding lists them.
  std::vector<std::string> complaints = {};
};

enum class ProtobufBody : std::uint8_t { kAccepted, kRefused };  // custom resources have none

struct BodyRules {
  ProtobufBody protobuf = ProtobufBody::kAccepted;
  std::string kind = {};  // that it must be of, as refusals say; "" for options
};

// Pure. Refusals: 415 for another type, 400 for what does not decode or is no object.
[[nodiscard]] Outcome<DecodedBody> decode_body(std::string_view content_type, std::string_view body,
                                               const BodyRules& rules);
// The same, through `offload` when it is large. `offload` outlives the call.
[[nodiscard]] Task<Outcome<DecodedBody>> decode_body_async(Offload* offload,
                                                           std::string content_type,
                                                           std::string body, BodyRules rules);

// What Go's decoder says of `text`, which is no JSON: `fallback` if it has nothing against it.
[[nodiscard]] std::string json_problem(std::string_view text, std::string_view fallback);

// `unknown field "spec.foo"`, ...: the complaints of unknown fields in that form.
[[nodiscard]] std::vector<std::string> unknown_field_complaints(
    const std::vector<std::string>& paths);
// What becomes of complaints: warnings to send, nothing, or (strict) kBadRequest.
[[nodiscard]] Result<std::vector<std::string>> judge_complaints(
    FieldValidation validation, std::vector<std::string> complaints);

}  // namespace dynamod::apiserver
