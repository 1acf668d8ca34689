// What Python's json module reads beyond standard JSON, and what it refuses too.
#include "adapter/verify/python_json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

TEST(PythonJson, ReadsWhatPythonReads) {
  const std::pair<std::string, std::string> rows[] = {
      {R"({"a":NaN, "b":[Infinity,-Infinity]})", R"({"a":"NaN","b":["Infinity","-Infinity"]})"},
      {R"({"a":1,"a":2})", R"({"a":2})"},
      {R"({"a":-1e999,"b":1e-999})", R"({"a":"-Infinity","b":0})"},
      {R"({"a":1)" + std::string(400, '0') + "}", R"({"a":"Infinity"})"},
      {R"({"a":"NaN \" \\ud83d"})", R"({"a":"NaN \" \\ud83d"})"},
      {R"({"a":"\ud83d\ud83d\ude00\ude00"})", "{\"a\":\"\uFFFD\U0001F600\uFFFD\"}"},
  };
  for (const auto& [text, standard] : rows) {
    const auto object = parse_python_object(text, 1000);
    ASSERT_TRUE(object) << text << ": " << object.error().message;
    EXPECT_EQ(encode_json(*object), standard);
  }
}

TEST(PythonJson, RefusesWhatPythonRefuses) {
  for (const char* text : {R"({"a":nan})", R"({"a":-NaN})", R"({"a":1,})", R"({"a":"\)", "[]", "",
                           R"({"a":"\ud83d)", "\xEF\xBB\xBF{}", R"({"a":1e999e})"}) {
    EXPECT_FALSE(parse_python_object(text, 1000)) << text;
  }
  EXPECT_THAT(parse_python_object("{ }", 2).error().message, ::testing::HasSubstr("limit is 2"));
}

TEST(PythonJson, TestsTruthAsPythonDoes) {
  const auto object = parse_python_object(
      R"({"no":[null,false,0,0.0,"",[],{}],"yes":[true,1,"false",NaN,[0],{"a":0}]})", 1000);
  ASSERT_TRUE(object);
  for (const json::value& value : object->at("no").as_array()) EXPECT_FALSE(is_truthy(&value));
  for (const json::value& value : object->at("yes").as_array()) EXPECT_TRUE(is_truthy(&value));
}

}  // namespace
}  // namespace dynamod::adapter
