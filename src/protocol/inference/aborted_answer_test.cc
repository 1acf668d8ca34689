// Each API's form of an abort, and whole answers that resemble it.
#include "protocol/inference/aborted_answer.h"

#include <string>

#include <gtest/gtest.h>

namespace dynamod::inference {
namespace {

struct AbortCase {
  Operation operation;
  std::string document;
  bool as_answer;
  bool as_event;
};

TEST(AbortedAnswer, CountsOnlyTheMemberInItsOwnPlace) {
  using enum Operation;
  const std::string native = R"({"text":"a","meta_info":{"finish_reason":{"type":"abort",)";
  for (const AbortCase& one : std::initializer_list<AbortCase>{
           {kChat, R"({"choices":[{"finish_reason":"abort"}]})", true, true},
           {kChat, R"({"choices":[{"finish_reason":"server_interrupted"}]})", true, true},
           {kCompletions, R"({"choices": [{"finish_reason": "stop"}, {"finish_reason": "abort"}]})",
            true, true},
           {kGenerateTokens, R"({"choices":[{"finish_reason":"abort"}]})", true, true},
           {kChat, R"({"choices":[{"text":"\"finish_reason\":\"abort\""}]})", false, false},
           {kChat, R"({"choices":[{"delta":{"content":"abort"},"finish_reason":null}]})", false,
            false},
           {kChat, R"({"choices":[{"finish_reason":"stop","stop_reason":"abort"}]})", false, false},
           {kChat, R"({"choices":[7,{"finish_reason":"abort"})", false, false},
           {kChat, R"("abort")", false, false},
           {kEmbeddings, R"({"choices":[{"finish_reason":"abort"}]})", false, false},
           {kNative, native + R"("status_code":null}}})", true, true},
           {kNative, "[{}," + native + R"("status_code":500}}}])", true, true},
           {kVertex, R"({"predictions":[)" + native + R"("message":"Aborted"}}}]})", true, true},
           {kNative, native + R"("status_code":400}}})", false, false},
           {kResponses, R"({"status":"cancelled","background":false})", true, false},
           {kResponses, R"({"status":"failed"})", true, false},
           {kResponses, R"({"type":"response.completed","response":{"status":"cancelled"}})", false,
            true},
           {kResponses, R"({"response":{"status":"cancelled","background":true}})", false, false},
           {kResponses, R"({"status":"completed","metadata":{"status":"cancelled"}})", false,
            false},
           {kResponses, R"({"status":"completed","output":[{"status":"failed"}]})", false, false},
           {kRetrieveResponse, R"({"status":"failed"})", false, false},
           {kCancelResponse, R"({"status":"cancelled"})", false, false},
           {kMessages, R"({"type":"message","content":[]})", true, false},
           {kMessages, R"({"type":"message_delta","delta":{"stop_reason":null}})", false, true},
           {kMessages, R"({"type":"message_delta","delta":{"stop_reason":"end_turn"}})", false,
            false},
           {kMessages, R"({"type":"message_delta","usage":{"output_tokens":3}})", false, false},
           {kMessages, R"({"type":"message_start","message":{"stop_reason":null}})", false, false},
           {kMessages, R"({"type":"content_block_delta","delta":{"text":"message_delta"}})", false,
            false},
           {kMessages,
            R"({"type": "message", "content": [{"input": {"finish_reason": "abort"}}],)"
            R"( "stop_reason": "tool_use"})",
            false, false}}) {
    EXPECT_EQ(is_aborted(one.operation, AnswerFormat::kJson, one.document), one.as_answer)
        << one.document;
    EXPECT_EQ(is_aborted(one.operation, AnswerFormat::kEvents, "data: " + one.document + "\n\n"),
              one.as_event)
        << one.document;
  }
}

TEST(AbortedAnswer, AnEventBeginsWithItsName) {
  for (const std::string end : {"\n", "\r\n"}) {
    const std::string before = "event: ping" + end + "data: {}" + end + end;
    const std::string events = before + "event: message_delta" + end +
                               R"(data: {"type":"message_delta","delta":{}})" + end + end;
    EXPECT_EQ(find_abort_event(Operation::kMessages, events), before.size());
  }
}

}  // namespace
}  // namespace dynamod::inference
