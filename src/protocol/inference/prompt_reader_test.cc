// Which bytes of a request count as its prompt, and when two prompts share their start.
#include "protocol/inference/prompt_reader.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace dynamod::inference {
namespace {

using placement::kMediaBytes;
using placement::Prompt;

// In `body`, $ and % each stand for two blocks of text.
Prompt prompt_in(std::string_view body, const http::Headers& headers = {},
                 const char* path = "/v1/chat/completions") {
  std::string full;
  for (const char c : body) {
    full.append(c == '$' || c == '%' ? 2 * placement::kBlockBytes : 1, c);
  }
  const Route& route = *find_route(path);
  return read_prompt(route, headers, scan_request(route, headers, full).value());
}

TEST(ReadPrompt, CountsValuesAndGivesMediaAFixedSize) {
  const std::vector<std::pair<std::string_view, std::uint64_t>> rows{
      {R"({"model":"abc","stop":["abc"],"messages":null})", 0},
      {R"({"prompt":"abc"})", 3},
      {R"({"prompt":"abc","text":""})", 3},
      {R"({"messages":[{"content":"data:;base64,"}]})", 13},
      {R"({"prompt":"a\"b\\"})", 6},
      {R"({"prompt":[[12, 345]]})", 5},
      {R"({"input":"abc","instructions":"de","text":{"format":"x"}})", 5},
      {R"({"messages":[{"role" : "user","content":[{"type":"text","text":"ab"}]}]})", 6},
      {R"({"system":[{"cache_control":{"ttl":"5m","x":{"y":1}},"text":"ab"}]})", 2},
      {R"({"messages":[{"image_url":{"url":"data:image/png;base64,$$$"}}]})", kMediaBytes},
      {R"({"messages":[{"image_url":{"detail":"","url":"https://a/b"}}]})", kMediaBytes},
      {R"({"messages":[{"source":{"type":"base64","data":"$$$"}}]})", kMediaBytes},
      {R"({"messages":[{"input":{"url":"https://a/b","data":"x"}}]})", 12}};
  for (const auto& [body, bytes] : rows) EXPECT_EQ(prompt_in(body).size_bytes, bytes) << body;
  EXPECT_EQ(prompt_in(R"({"prompt":"$"})", {}, "/tokenize"), Prompt());
}

TEST(ReadPrompt, SharesBlocksExactlyAsFarAsAnEngineWould) {
  struct Row {
    std::string_view first;
    std::string_view second;
    std::ptrdiff_t shared;
  };

  const std::vector<Row> rows{
      {R"({"messages":[{"content":"$"}]})", R"({"messages": [{"content": "$"}, "%"]})", 2},
      {R"({"messages":["$","$"]})", R"({"messages":["%","$"]})", 0},
      {R"({"messages":["$"],"system":"%"})", R"({"system":"%","messages":["$"]})", 4},
      {R"({"messages":["$"],"tools":["%"]})", R"({"messages":["%"],"tools":["%"]})", 2},
      {R"({"prompt":"$","cache_salt":"a"})", R"({"prompt":"$","cache_salt":"b"})", 0},
      {R"({"prompt":"$","cache_salt":"a"})", R"({"cache_salt":"a","prompt":"$"})", 2},
      {R"({"input":["$",{"image_url":"a"}]})", R"({"input":["$",{"image_url":"b"}]})", 2},
      {R"({"input":[{"image_url":"a"},"$"]})", R"({"input":[{"image_url":"a"},"%"]})", 4}};
  for (const Row& row : rows) {
    const Prompt first = prompt_in(row.first);
    const Prompt second = prompt_in(row.second);
    EXPECT_EQ(std::ranges::mismatch(first.blocks, second.blocks).in1 - first.blocks.begin(),
              row.shared)
        << row.second;
  }
}

TEST(ReadPrompt, TheSessionIsTheHeaderOrElseTheCacheKey) {
  const std::uint64_t session = prompt_in("{}", {{"X-Session-Id", "a"}}).session;
  EXPECT_NE(session, 0);
  EXPECT_EQ(prompt_in("{}").session, 0);
  EXPECT_EQ(prompt_in(R"({"prompt_cache_key":"a"})").session, session);
  EXPECT_EQ(prompt_in(R"({"prompt_cache_key":"b"})", {{"x-session-id", "a"}}).session, session);
  EXPECT_NE(prompt_in(R"({"prompt_cache_key":"a","cache_salt":"s"})").session, session);
}

TEST(ReadPrompt, TheLargestPromptHasABoundedNumberOfBlocks) {
  const std::size_t pieces = kRequestBytesMax / (2 * placement::kBlockBytes);
  const Prompt prompt = prompt_in(R"({"prompt":")" + std::string(pieces, '$') + "\"}");
  EXPECT_EQ(prompt.size_bytes, kRequestBytesMax);
  EXPECT_EQ(prompt.blocks.size(), placement::kPromptBlocksMax);
}

TEST(StreamsFirstToken, NeedsAStreamThatBeginsWithOutput) {
  const auto streams = [](const char* path, std::string_view body) {
    const Route& route = *find_route(path);
    return streams_first_token(route, scan_request(route, {}, body).value());
  };
  EXPECT_TRUE(streams("/v1/completions", R"({"stream":true})"));
  EXPECT_FALSE(streams("/v1/completions", R"({"stream":false})"));
  EXPECT_FALSE(streams("/v1/responses", R"({"stream":true})"));
}

}  // namespace
}  // namespace dynamod::inference
