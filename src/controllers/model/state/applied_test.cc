// The annotation's text, and how sources are shown.
#include "controllers/model/state/applied.h"

#include <gtest/gtest.h>

namespace dynamod::controllers::model {
namespace {

TEST(Applied, SurvivesTheAnnotation) {
  const Applied steady{
      .names = {"a", "b/c"}, .source = "11", .from = std::nullopt, .unsure = {"b/c"}};
  const Applied rolling{.names = {"a"}, .source = "11", .from = "22", .unsure = {}};
  EXPECT_EQ(decode_applied(encode_applied(steady)), steady);
  EXPECT_EQ(decode_applied(encode_applied(rolling)), rolling);
  EXPECT_EQ(encode_applied(rolling), R"({"names":["a"],"source":"11","from":"22"})");
}

TEST(Applied, RefusesGarbage) {
  for (const char* text :
       {"", "{", "[]", R"({"names":["a"]})", R"({"names":"a","source":"1"})",
        R"({"names":[1],"source":"1"})", R"({"names":[],"source":1})",
        R"({"names":[],"source":"1","from":2})", R"({"names":[],"source":"1","unsure":"a"})"}) {
    const auto decoded = decode_applied(text);
    ASSERT_FALSE(decoded) << text;
    EXPECT_EQ(decoded.error().kind, Error::Kind::kInvalid) << text;
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
