// apiextensions.k8s.io/v1 ConversionReview, in and out: objects of a custom resource that the API
// server wants in another version.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::kube {

// Makes `object` one of `api_version`. Errors are shown to whoever asked for the object.
using ConvertObject = std::function<Result<>(json::object& object, std::string_view api_version)>;

// A list is converted in one review: a page of 500 large objects, or all of a cluster when the
// client asks for no pages.
inline constexpr std::size_t kConversionReviewMax = std::size_t{128} << 20;

// The answer to a review: all objects converted, or the reason why one could not be. Error
// kBadRequest for anything that is no ConversionReview v1 with a request.
[[nodiscard]] Result<std::string> answer_conversion_review(std::string_view body,
                                                           const ConvertObject& convert);

}  // namespace dynamod::kube
