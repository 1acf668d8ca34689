// The counts of each API, streamed and not, and what is estimated.
#include "protocol/inference/usage_reader.h"

#include <gmock/gmock.h>

namespace dynamod::inference {
namespace {

constexpr std::uint64_t kPromptBytesOfTests = 400;
constexpr const char* kChat = "/v1/chat/completions";
constexpr const char* kMessages = "/v1/messages";
constexpr const char* kResponses = "/v1/responses";
constexpr const char* kEmbeddings = "/v1/embeddings";
constexpr const char* kSound = "/v1/audio/transcriptions";
constexpr const char* kCohere = "/cohere/v2/chat";

struct UsageCase {
  const char* path;
  std::string answer;
  Usage expected;
};

TEST(UsageReader, ReadsAJsonAnswerHoweverItIsSplit) {
  for (const auto& [path, answer, expected] : std::initializer_list<UsageCase>{
           {kChat,
            R"({"choices":[{"message":{"content":"\"usage\":{\\"}}],"usage": {"prompt_tokens":9,)"
            R"("completion_tokens":2,"prompt_tokens_details":{"cached_tokens":4}},"x":1})",
            {9, 4, 2}},
           {kChat,
            R"({"usage":{"prompt_tokens":9,"completion_tokens":2,"prompt_tokens_details":null}})",
            {9, 0, 2}},
           {kMessages,
            R"({"content":[{"input":{"usage":{"input_tokens":1}}}],"usage":{"input_tokens":5,)"
            R"("cache_read_input_tokens":3,"cache_creation_input_tokens":1,"output_tokens":2}})",
            {9, 3, 2}},
           {kResponses,
            R"({"usage":{"input_tokens":9,"input_tokens_details":{"cached_tokens":99},)"
            R"("output_tokens":2},"metadata":{"usage":{"input_tokens":0}}})",
            {9, 9, 2}},
           {kEmbeddings, R"({"data":[[0.5,1]],"usage":{"prompt_tokens":9}})", {9, 0, 0}},
           {"/v1/rerank", R"({"usage":{"total_tokens":9}})", {9, 0, 0}},
           {"/generate",
            R"({"meta_info":{"prompt_tokens":9,"completion_tokens":2,"cached_tokens":4}})",
            {9, 4, 2}},
           {kChat,
            R"({"usage":{"prompt_tokens":-9,"completion_tokens":99999999999}})",
            {0, 0, 1'000'000'000}},
           {kResponses, R"({"status":"queued","usage":null})", {100, 0, 0, true}},
           {kEmbeddings, R"({"data":[[0.5,1]]})", {100, 0, 0, true}},
           {kSound, R"({"usage":{"seconds":2}})", {50, 0, 6, true, 2}},
           {kSound, R"({"duration": 2.1,"a":[{"duration":9}]})", {75, 0, 10, true, 3}},
           {kSound, R"({"duration":"2.10"})", {75, 0, 5, true, 3}},
           {kSound, "plain text", {100, 0, 3, true}},
           {"/v2/embed", R"({"meta":{"billed_units":{"input_tokens":2,"image_tokens":7}}})", {9}},
           {"/v2/embed", R"({"embeddings":{"float":[[0.5)", {100, 0, 0, true}},
           {kCohere,
            R"({"usage":{"billed_units":{"input_tokens":9.0,"output_tokens":2.0},)"
            R"("cached_tokens":4.0}})",
            {9, 4, 2}},
           {"/encode",
            R"([{"meta_info":{"prompt_tokens":4}},{"meta_info":{"prompt_tokens":5}}])",
            {9}},
           {"/vertex_generate",
            R"({"predictions":[{"meta_info":{"logprobs":[[)" + std::string(5000, '1') +
                R"(,"]"]],"prompt_tokens":9,"completion_tokens":2}}]})",
            {9, 0, 2}},
           {"/api/chat",
            R"({"prompt_eval_count":9,"prompt_eval_duration":1,"eval_count":2})",
            {9, 0, 2}},
           {"/api/chat", "{\"done\":false}\n{\"done\":true}\n", {100, 0, 2, true}}}) {
    for (const std::size_t size : {1U, 7U, 1000U}) {
      UsageReader reader(*find_route(path), AnswerFormat::kJson);
      for (std::size_t at = 0; at < answer.size(); at += size) {
        std::string piece = answer.substr(at, size);
        reader.put(piece);
      }
      reader.finish();
      EXPECT_EQ(reader.usage(kPromptBytesOfTests), expected) << answer << " by " << size;
    }
  }
}

// None of these streams is finished: a client may leave right after the last event.
TEST(UsageReader, ReadsAStreamAndEstimatesWhatIsMissing) {
  const std::string token = "data: {\"choices\":[{\"text\":\"a\"}],\"usage\":null}\n\n";
  const std::string start =
      "event: message_start\ndata: "
      R"({"message":{"content":[],"usage":{"input_tokens":9,"output_tokens":0}}})"
      "\n\n";
  for (auto [path, answer, expected] : std::initializer_list<UsageCase>{
           {kChat,
            token + R"(data: {"choices":[],"usage":{"prompt_tokens":9,"completion_tokens":5}})",
            {9, 0, 5}},
           {kChat, token + ": ping\n\n" + token, {100, 0, 2, true}},
           {kChat,
            R"(data: {"choices":[{}],"usage":{"prompt_tokens":9,"completion_tokens":5}})",
            {9, 0, 5, true}},
           {kMessages, start + R"(data: {"delta":{},"usage":{"output_tokens":5}})", {9, 0, 5}},
           {kCohere,
            R"(data: {"delta":{"usage":{"billed_units":{"input_tokens":9,"output_tokens":5}}}})",
            {9, 0, 5}},
           {kMessages, start + token, {9, 0, 2, true}},
           {kResponses,
            R"(data:{"response":{"tools":[{"usage":{"input_tokens":1}}],)"
            R"("usage":{"input_tokens":9,"output_tokens":5}}})",
            {9, 0, 5}}}) {
    UsageReader reader(*find_route(path), AnswerFormat::kEvents);
    const std::string before = answer;
    reader.put(answer);
    EXPECT_EQ(answer, before);
    EXPECT_EQ(reader.usage(kPromptBytesOfTests), expected) << answer;
  }
}

TEST(UsageReader, RemovesOnlyTheEventThatTheGatewayAskedFor) {
  const auto passed = [](std::string events) {
    UsageReader reader(*find_route(kChat), AnswerFormat::kEvents, UsageEvent::kRemoved);
    reader.put(events);
    reader.finish();
    EXPECT_EQ(reader.usage(0), (Usage{9, 0, 5}));
    return events;
  };
  const std::string counts = R"("usage":{"prompt_tokens":9,"completion_tokens":5}})";
  const std::string last = R"(data: {"choices": [ ],)" + counts;
  EXPECT_EQ(passed("data: {\"choices\":[]}\n\n" + last + "\n\ndata: [DONE]\n\n"),
            "data: {\"choices\":[]}\n\ndata: [DONE]\n\n");
  EXPECT_EQ(passed(last + "\r\n\r\n"), "");
  const std::string forced = R"(data: {"choices":[{}],)" + counts + "\n\n" + last + "\n\n";
  EXPECT_EQ(passed(forced), forced);
}

TEST(UsageReader, ReadsTheHeaderOfBinaryEmbeddings) {
  UsageReader reader(*find_route(kEmbeddings), AnswerFormat::kJson);
  reader.read_headers({{"metadata", R"({"data": [{"end": 8}], "usage": {"prompt_tokens": 9}})"}});
  EXPECT_EQ(reader.usage(8), (Usage{9}));
}

TEST(UsageReader, IgnoresAUsageBeyondItsLimit) {
  std::string answer = R"({"usage":{"prompt_tokens":9,"x":")" +
                       std::string(UsageReader::kUsageBytesMax, 'a') + "\"}}";
  UsageReader reader(*find_route(kEmbeddings), AnswerFormat::kJson);
  reader.put(answer);
  EXPECT_EQ(reader.usage(8), (Usage{2, 0, 0, true}));
}

}  // namespace
}  // namespace dynamod::inference
