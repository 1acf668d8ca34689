#include "protocol/placement/retention.h"

#include <chrono>

#include <gtest/gtest.h>

#include "base/document/json_fields.h"

namespace dynamod::placement {
namespace {

std::string digest_of_digit(char digit) {
  return "sha256:" + std::string(64, digit);
}

Result<std::optional<RetentionUpdate>> read_retention_text(const std::string& text) {
  return read_retention(decode_json(text).value().as_object());
}

TEST(Retention, AnUpdateSurvivesTheWireAndRevokesItsDeletedModels) {
  const RetentionUpdate update{
      .named = {{.uid = "a",
                 .serving = {digest_of_digit('1'), digest_of_digit('2')},
                 .previous = {digest_of_digit('3')},
                 .history = {digest_of_digit('4')},
                 .source = "hash",
                 .is_only_copy = true,
                 .is_evicted_last = true,
                 .probe = {.uri = "s3://b/a", .terms = {.secret = "key"}, .revision = "r"}}},
      .deleted = {"b"},
      .at = WallTime(std::chrono::milliseconds(1'800'000'000'123)),
      .is_first = true,
      .is_current = true,
      .fleet = "ns/base",
      .pod = "p",
      .pods = {"p", "q"},
      .stop_delay = std::chrono::seconds(60),
      .wants_unnamed = true};
  const std::string text = encode_retention(update);
  EXPECT_EQ(read_retention_text(text).value(), update);
  EXPECT_EQ(texts_in(decode_json(text).value().as_object(), "uids"), update.deleted);
}

TEST(Retention, ARevocationAloneIsNoUpdate) {
  EXPECT_FALSE(read_retention_text(R"({"uids":["a"]})").value());
}

TEST(Retention, RefusesWhatIsNoDigest) {
  for (const char* text :
       {R"({"retention":{"named":[1]}})", R"({"retention":{"named":[{}]}})",
        R"({"retention":{"named":[{"uid":"a","serving":["../x"]}]}})", R"({"retention":{"at":-1}})",
        R"({"retention":{"at":9000000000000000}})"})
    EXPECT_FALSE(read_retention_text(text)) << text;
}

TEST(Retention, AnAnswerSurvivesTheWireAndAnOlderOneIsEmpty) {
  const RetentionAnswer answer{
      .needs_all = true, .evicted = {{"a", digest_of_digit('1')}}, .unnamed = {"b"}};
  EXPECT_EQ(parse_retention_answer(encode_retention_answer(answer)), answer);
  EXPECT_EQ(parse_retention_answer(R"({"status":"success"})"), RetentionAnswer());
}

}  // namespace
}  // namespace dynamod::placement
