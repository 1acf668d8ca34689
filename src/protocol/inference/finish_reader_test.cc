// The finish reason of each API, wherever the answer is split.
#include "protocol/inference/finish_reader.h"

#include <gtest/gtest.h>

namespace dynamod::inference {
namespace {

TEST(FinishReader, FindsTheLastReasonAtEverySplit) {
  using enum FinishReason;
  using enum Operation;

  struct Case {
    Operation operation;
    std::string answer;
    std::optional<FinishReason> reason;
  };

  for (const Case& one : std::initializer_list<Case>{
           {kChat, R"({"choices":[{"finish_reason":"stop","stop_reason":"length"}]})", kStop},
           {kChat, R"(data: {"finish_reason":null} data: {"finish_reason": "length"})", kLength},
           {kChat, R"({"finish_reason":"tool_calls"})", kToolCalls},
           {kCompletions, R"({"finish_reason":"content_filter"})", kOther},
           {kCompletions, R"([{"finish_reason":"abort"},{"finish_reason":"stop"}])", kAbort},
           {kChat, R"({"text":"\"finish_reason\":\"stop\"","finish_reason":null})", std::nullopt},
           {kMessages, R"({"stop_reason":null}{"delta":{"stop_reason":"max_tokens"}})", kLength},
           {kMessages, R"({"stop_reason":"end_turn"})", kStop},
           {kResponses, R"({"incomplete_details":null,"status":"completed"})", kStop},
           {kResponses,
            R"({"incomplete_details":null}{"incomplete_details":{"reason":"max_output_tokens"}})",
            kLength},
           {kNative, R"({"meta_info":{"finish_reason":{"type":"length","length":8}}})", kLength},
           {kEmbeddings, R"({"data":[]})", std::nullopt}}) {
    const std::string padded = std::string(120, ' ') + one.answer + std::string(120, ' ');
    for (std::size_t split = 0; split <= padded.size(); ++split) {
      FinishReader reader(one.operation);
      reader.put(std::string_view(padded).substr(0, split));
      reader.put(std::string_view(padded).substr(split));
      ASSERT_EQ(reader.reason(), one.reason) << one.answer << " at " << split;
    }
    FinishReader reader(one.operation);
    for (const char byte : padded) reader.put({&byte, 1});
    EXPECT_EQ(reader.reason(), one.reason) << one.answer;
  }
}

}  // namespace
}  // namespace dynamod::inference
