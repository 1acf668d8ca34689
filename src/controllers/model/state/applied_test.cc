// The annotation's text, and how sources are shown.
#include "controllers/model/state/applied.h"

#include <gtest/gtest.h>

namespace dynamod::controllers::model {
namespace {

std::optional<Applied> decode_applied(const std::string& text) {
  kinds::DynamoModel model;
  model.metadata.annotations[std::string(kinds::kAppliedAnnotation)] = text;
  return applied_of(model);
}

TEST(Applied, SurvivesTheAnnotation) {
  const Applied steady{
      .names = {"a", "b/c"}, .source = "11", .from = std::nullopt, .unsure = {"b/c"}};
  const Applied rolling{.names = {"a"}, .source = "11", .from = "22", .unsure = {}};
  EXPECT_EQ(decode_applied(encode_applied(steady)), steady);
  EXPECT_EQ(decode_applied(encode_applied(rolling)), rolling);
  EXPECT_EQ(encode_applied(rolling), R"({"names":["a"],"source":"11","from":"22"})");
}

TEST(Applied, KeepsTheIntegrityTheRevisionAndTheRequest) {
  const Applied applied{
      .names = {"x"}, .source = "s", .integrity = "i", .revision = "r", .request = "q"};
  EXPECT_EQ(decode_applied(encode_applied(applied)), applied);
  EXPECT_EQ(encode_applied(decode_applied(R"({"names":["x"],"source":"s"})").value()),
            R"({"names":["x"],"source":"s"})");
}

TEST(Applied, RefusesGarbage) {
  for (const char* text :
       {"", "{", "[]", R"({"names":["a"]})", R"({"names":"a","source":"1"})",
        R"({"names":[1],"source":"1"})", R"({"names":[],"source":1})",
        R"({"names":[],"source":"1","from":2})", R"({"names":[],"source":"1","unsure":"a"})"}) {
    EXPECT_FALSE(decode_applied(text)) << text;
  }
}

}  // namespace
}  // namespace dynamod::controllers::model
