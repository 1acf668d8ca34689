// One object that fails fails the review: the API server takes all or none.
#include "kube/wire/conversion_review.h"

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kube/wire/api_error.h"

namespace dynamod::kube {

namespace {

constexpr std::string_view kApiVersion = "apiextensions.k8s.io/v1";

std::string object_text(const json::object& object) {
  const std::string_view ns = text_at(object, "metadata.namespace");
  const std::string_view name = text_at(object, "metadata.name");
  return fmt::format("{} {}{}{}", text_in(object, "kind"), ns, ns.empty() ? "" : "/", name);
}

Result<json::array> convert_all(json::array objects, std::string_view api_version,
                                const ConvertObject& convert) {
  for (json::value& value : objects) {
    json::object* object = value.if_object();
    if (!object) return fail(Error::Kind::kInvalid, "an object to convert is no JSON object");
    const std::string shown = object_text(*object);
    auto done = convert(*object, api_version);
    if (!done) return std::unexpected(std::move(done).error().within("convert " + shown));
  }
  return objects;
}

}  // namespace

Result<std::string> answer_conversion_review(std::string_view body, const ConvertObject& convert) {
  auto review = decode_json_strict(body, {.size_bytes_max = kConversionReviewMax});
  if (!review) return std::unexpected(std::move(review).error().within("conversion review"));
  json::object* root = review->value.if_object();
  json::value* request = root ? root->if_contains("request") : nullptr;
  if (!request || !request->is_object() || text_in(*root, "apiVersion") != kApiVersion ||
      text_in(*root, "kind") != "ConversionReview")
    return fail(Error::Kind::kBadRequest,
                "conversion review: only apiextensions.k8s.io/v1 ConversionReview is understood");
  json::object& asked = request->get_object();

  json::object response{{"uid", text_in(asked, "uid")}};
  json::array objects = std::move(make_array(asked, "objects"));
  auto converted = convert_all(std::move(objects), text_in(asked, "desiredAPIVersion"), convert);
  if (converted) {
    response["convertedObjects"] = *std::move(converted);
    response["result"] = json::object{{"status", "Success"}};
  } else {
    response["result"] = error_status(converted.error());
  }
  return encode_json(json::object{{"apiVersion", kApiVersion},
                                  {"kind", "ConversionReview"},
                                  {"response", std::move(response)}});
}

}  // namespace dynamod::kube
