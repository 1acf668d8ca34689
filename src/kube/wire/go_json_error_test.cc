// The right column is what Go 1.26 prints.
#include "kube/wire/go_json_error.h"

#include <gtest/gtest.h>

namespace dynamod::kube {
namespace {

struct Row {
  std::string_view text;
  std::string_view error;
};

constexpr Row kRows[] = {
    {"{}", ""},
    {" [1, -0.5e+3, true, null, \"\\u00e9\"] ", ""},
    {"", "unexpected end of JSON input"},
    {"{", "unexpected end of JSON input"},
    {"\"a", "unexpected end of JSON input"},
    {"tru", "invalid character ' ' in literal true (expecting 'e')"},
    {"apiVersion: v1", "invalid character 'a' looking for beginning of value"},
    {"{a}", "invalid character 'a' looking for beginning of object key string"},
    {"{\"a\" 1}", "invalid character '1' after object key"},
    {"{\"a\":1 \"b\"}", "invalid character '\"' after object key:value pair"},
    {"{\"a\":1,}", "invalid character '}' looking for beginning of object key string"},
    {"[1 2]", "invalid character '2' after array element"},
    {"[1,]", "invalid character ']' looking for beginning of value"},
    {"{} x", "invalid character 'x' after top-level value"},
    {"01", "invalid character '1' after top-level value"},
    {"-x", "invalid character 'x' in numeric literal"},
    {"1.x", "invalid character 'x' after decimal point in numeric literal"},
    {"1ex", "invalid character 'x' in exponent of numeric literal"},
    {"trie", "invalid character 'i' in literal true (expecting 'u')"},
    {"\"\\x\"", "invalid character 'x' in string escape code"},
    {"\"\\u00g\"", "invalid character 'g' in \\u hexadecimal character escape"},
    {"\"a\nb\"", "invalid character '\\n' in string literal"},
    {"'", "invalid character '\\'' looking for beginning of value"},
    {"\xC3\xA9", "invalid character '\xC3\x83' looking for beginning of value"},
};

TEST(GoJsonError, SaysWhatGoSays) {
  for (const Row& row : kRows) EXPECT_EQ(go_json_error(row.text), row.error) << row.text;
}

TEST(GoJsonError, HasALimitOfDepth) {
  EXPECT_EQ(go_json_error(std::string(10'001, '[')), "exceeded max depth");
}

}  // namespace
}  // namespace dynamod::kube
