// Which members are removed and added, and that the rest is untouched.
#include "protocol/inference/body_edit.h"

#include <gmock/gmock.h>

#include "testing/sim_loop.h"

namespace dynamod::inference {
namespace {

std::string edited(std::string body, const BodyEdit& edit) {
  const Route& route = *find_route("/v1/chat/completions");
  const RequestFacts facts = scan_request(route, {}, body).value();
  testing::SimLoop loop;
  return loop.await(http::read_all(edit_body(route, facts, edit, body).open(), SIZE_MAX)).value();
}

TEST(EditBody, RemovesEveryControlMemberWithItsComma) {
  for (const auto& [body, expected] : std::initializer_list<std::pair<const char*, const char*>>{
           {R"({"priority":-1})", "{}"},
           {R"({"priority":1,"a":2})", R"({"a":2})"},
           {R"({"a":2,"priority":1})", R"({"a":2})"},
           {R"({"rid":"x" , "priority":1,"a":2,"priority":2,"b":3,"nvext":{"a":[1]}})",
            R"({"a":2,"b":3})"},
           {R"({"priorit\u0079":1,"disagg_prefill_dp_rank":0})", "{}"},
           {R"({"a":{"priority":1},"priority_x":1})", R"({"a":{"priority":1},"priority_x":1})"}}) {
    std::string text = edited(body, {.drops_controls = true});
    EXPECT_EQ(text.size(), std::string_view(body).size());
    std::erase(text, ' ');
    EXPECT_EQ(text, expected) << body;
  }
}

TEST(EditBody, AddsMembersAtTheEnd) {
  const BodyEdit salt{.drops_controls = true, .cache_salt = "s"};
  EXPECT_EQ(edited("{ }\n", salt), R"({ "cache_salt":"s"})");
  EXPECT_EQ(edited(R"({"a":"{"})", salt), R"({"a":"{","cache_salt":"s"})");
  EXPECT_EQ(edited(R"({"cache_salt":1})", salt), R"({              "cache_salt":"s"})");
  EXPECT_EQ(edited(R"({"priority":1} )", {}), R"({"priority":1} )");
}

TEST(EditBody, AsksForUsageOnlyWhereThatChangesNothingElse) {
  const Route& chat = *find_route("/v1/chat/completions");
  for (const auto& [options, expected] : std::initializer_list<std::pair<std::string, std::string>>{
           {"null", R"({"include_usage":true})"},
           {R"({"include_usage":false,"x":1})", R"({"include_usage":true,"x":1})"},
           {R"({"include_usage":true})", ""},
           {R"({"include_usage":"yes"})", ""},
           {R"({"include_usage":"No"})", R"({"include_usage":true})"},
           {"{" + std::string(2000, ' ') + "}", R"({"include_usage":true})"},
           {"[]", ""}}) {
    const std::string body = R"({"stream":true,"stream_options":)" + options + "}";
    ASSERT_EQ(lacks_stream_usage(chat, scan_request(chat, {}, body).value()), !expected.empty());
    if (expected.empty()) continue;
    std::string text = edited(body, {.asks_for_usage = true});
    std::erase(text, ' ');
    EXPECT_EQ(text, R"({"stream":true,"stream_options":)" + expected + "}");
  }
  EXPECT_TRUE(lacks_stream_usage(chat, scan_request(chat, {}, R"({"stream":1})").value()));
  EXPECT_FALSE(lacks_stream_usage(chat, {}));
  EXPECT_FALSE(lacks_stream_usage(*find_route("/v1/messages"), {.is_stream = true}));
}

}  // namespace
}  // namespace dynamod::inference
