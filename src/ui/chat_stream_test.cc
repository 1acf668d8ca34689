// Streams as servers write them, cut at every size.
#include "ui/chat_stream.h"

#include <gmock/gmock.h>

#include "ui/terminal_text.h"

namespace dynamod::ui {
namespace {

using ::testing::HasSubstr;

TEST(ChatStream, GivesTheSameTextWhereverTheBytesAreCut) {
  const std::string_view stream =
      ": keep-alive\n\n"
      "data: {\"choices\":[{\"delta\":{\"role\":\"assistant\",\"content\":null}}]}\n\n"
      "event: x\r\ndata:{\"choices\":\r\ndata: [{\"delta\":{\"content\":\"Grü\"}}]}\r\n\r\n"
      "data: {\"error\":null,\"choices\":[{\"delta\":{\"content\":\"ße\"},"
      "\"finish_reason\":\"length\"}]}\n\n"
      "data: {\"choices\":[],\"usage\":{}}\n\ndata: [DONE]\n\n";
  for (std::size_t step = 1; step <= stream.size(); ++step) {
    ChatStream chat;
    std::string text;
    for (std::size_t at = 0; at < stream.size(); at += step)
      text += chat.put(stream.substr(at, step)).value();
    ASSERT_EQ(text, "Grüße") << step;
    ASSERT_EQ(chat.finish_reason(), "length");
  }
}

TEST(ChatStream, ReportsErrorEventsAndBrokenOnes) {
  const std::pair<std::string, const char*> rows[] = {
      {"data: {\"error\":{\"message\":\"out of memory\"}}\n\n", "reports: out of memory"},
      {"data: {\"object\":\"error\",\"message\":\"aborted\"}\n\n", "reports: aborted"},
      {"data: <html>\n\n", "not JSON: <html>"},
      {std::string(kChatEventBytesMax + 1, 'x'), "exceeds"}};
  for (const auto& [stream, cause] : rows) {
    const auto text = ChatStream().put(stream);
    ASSERT_FALSE(text) << cause;
    EXPECT_THAT(text.error().message, HasSubstr(cause));
  }
}

TEST(RefusalText, FindsTheCauseInEveryServersShape) {
  for (const char* body : {R"({"error":{"message":"no"}})", R"({"message":"no"})",
                           R"({"error":"no"})", R"({"detail":"no"})", "no"})
    EXPECT_EQ(refusal_text(body), "no") << body;
}

TEST(TerminalText, KeepsLayoutAndDisarmsControlSequences) {
  EXPECT_EQ(terminal_text("a\n\tü"), "a\n\tü");
  EXPECT_EQ(terminal_text("\x1b]0;x\a\r\xc2\x9b\xff"), "\\x1b]0;x\\x07\\x0d\\x9b\xef\xbf\xbd");
}

}  // namespace
}  // namespace dynamod::ui
