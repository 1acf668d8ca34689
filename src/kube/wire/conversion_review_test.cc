// Reviews as an API server sends them.
#include "kube/wire/conversion_review.h"

#include <gmock/gmock.h>

namespace dynamod::kube {

namespace {

Result<> rename_color(json::object& object, std::string_view api_version) {
  if (!object.contains("color")) return fail(Error::Kind::kInvalid, "it has no color");
  object["colour"] = object["color"];
  object.erase("color");
  object["apiVersion"] = api_version;
  return {};
}

std::string answer(std::string_view objects) {
  const std::string body = R"({"apiVersion":"apiextensions.k8s.io/v1","kind":"ConversionReview",)"
                           R"("request":{"uid":"u","desiredAPIVersion":"a.b/v2","objects":)" +
                           std::string(objects) + "}}";
  const auto text = answer_conversion_review(body, rename_color);
  return text ? *text : text.error().message;
}

TEST(ConversionReview, ConvertsAllObjects) {
  EXPECT_EQ(
      answer(R"([{"color":1},{"color":2}])"),
      R"({"apiVersion":"apiextensions.k8s.io/v1","kind":"ConversionReview","response":{"uid":"u",)"
      R"("convertedObjects":[{"colour":1,"apiVersion":"a.b/v2"},{"colour":2,"apiVersion":"a.b/v2"}],)"
      R"("result":{"status":"Success"}}})");
}

TEST(ConversionReview, SaysWhichObjectFailed) {
  const auto text =
      answer(R"([{"color":1},{"kind":"Thing","metadata":{"name":"x","namespace":"n"}}])");
  EXPECT_THAT(text, ::testing::HasSubstr(R"("message":"convert Thing n/x: it has no color")"));
  EXPECT_THAT(text, ::testing::HasSubstr(R"("status":"Failure")"));
  EXPECT_THAT(text, ::testing::Not(::testing::HasSubstr("convertedObjects")));
}

TEST(ConversionReview, RefusesWhatIsNone) {
  for (const std::string_view body : {"", "{}", "[]", R"({"request":{}})", R"({"request":1})"})
    EXPECT_FALSE(answer_conversion_review(body, rename_color)) << body;
}

}  // namespace

}  // namespace dynamod::kube
