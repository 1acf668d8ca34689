// Which bytes of a request count as its prompt, and when two prompts share their start.
#include "protocol/inference/prompt_reader.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/inference/session.h"

namespace dynamod::inference {
namespace {

using placement::kMediaBytes;
using placement::Prompt;

constexpr std::size_t kLongBytes = 16 * kMediaBytes;

// In `body`, $ and % each stand for two blocks of text, and @ for kLongBytes of base64.
Prompt prompt_in(std::string_view body, const http::Headers& headers = {},
                 const char* path = "/v1/chat/completions", engines::Omissions omissions = {}) {
  std::string full;
  for (const char c : body) {
    if (c == '@') {
      for (std::size_t size = 0; size < kLongBytes; size += 8) full += "aZ09+/_-";
    } else {
      full.append(c == '$' || c == '%' ? 2 * placement::kBlockBytes : 1, c);
    }
  }
  const Route& route = *find_route(path);
  const RequestFacts facts = scan_request(route, headers, full).value();
  return read_prompt(route, facts, find_session(headers, facts).id, omissions);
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
      {R"({"messages":[{"image_url":{"url":"data:image/png;base64,@"}}]})", kMediaBytes},
      {R"({"messages":[{"image_url":{"detail":"","url":"https://a/b"}}]})", kMediaBytes},
      {R"({"messages":[{"source":{"type":"base64","data":"@"}}]})", kMediaBytes},
      {R"({"texts":["abc"],"images":["data:;base64,@","b"]})", 3 + (2 * kMediaBytes)},
      {R"({"messages":[{"input":{"url":"https://a/b","data":"x"}}]})", 12}};
  for (const auto& [body, bytes] : rows) EXPECT_EQ(prompt_in(body).size_bytes, bytes) << body;
  EXPECT_EQ(prompt_in(R"({"prompt":"$"})", {}, "/tokenize"), Prompt());
}

std::string with_part(std::string_view part) {
  return R"({"messages":[{"content":[)" + std::string(part) + "]}]}";
}

TEST(ReadPrompt, CountsEachEncodedPartAsOneMedium) {
  for (const std::string_view part :
       {R"({"type":"image_embeds","image_embeds":"@"})",
        R"({"image_embeds" : {"image_embeds":"@","image_grid_thw":[1, 22, 16],"sizes":"@"}})",
        R"({"type":"audio_embeds","audio_embeds":"@=="})",
        R"({"type":"video_embeds","video_embeds":{"video_embeds":"@"}})",
        R"({"type":"prompt_embeds","data":"@"})",
        R"({"data":"@","x":{"type":"text"},"y":[null,""], "type" : "prompt_embeds"})",
        R"({"image_embeds":"@\/@\u002B\r\n@\u003d"})",
        R"({"image_url":"data:image\/png;base64,@"})",
        R"({"video_url":{"url":"data:video/jpeg;base64,@,@"}})",
        R"({"audio_url":"https://a/b.wav"})", R"({"input_audio":{"data":"@"}})",
        R"({"type":"file","file":{"file_data":"data:application/pdf;base64,@"}})",
        R"({"type":"input_file","file_data":"@"})",
        R"({"type":"document","source":{"data":"@","type":"base64"}})",
        R"({"type":"image","source":{"data":"@"}})", R"({"type":"redacted_thinking","data":"@"})",
        R"({"type":"thinking","signature":"@"})",
        R"({"content":[{"type":"web_search_result","encrypted_content":"@"}]})"}) {
    EXPECT_EQ(prompt_in(with_part(part)).size_bytes, kMediaBytes) << part;
  }
  const std::vector<std::pair<std::string_view, std::uint64_t>> rows{
      {R"({"input":[{"type":"reasoning","encrypted_content":"@"}]})", 1},
      {R"({"input":[{"encrypted_content":"@","type":"compaction"}]})", 1},
      {R"({"input":[{"type":"image_generation_call","result":"@"}]})", 1},
      {R"({"input":[{"output":{"type":"computer_screenshot","image_url":"data:;base64,@"}}]})", 1},
      {R"({"input":[{"image":"@"},{"video":"data:video/mp4;base64,@"}]})", 2},
      {R"({"messages":[{"reasoning":{"type":"prompt_embeds","data":"@"}}]})", 1},
      {R"({"messages":[{"images":["@","@","@"]}]})", 3},
      {R"({"data_2":{"content":[{"image_embeds":"@"}]}})", 1},
      {R"({"prompt_embeds":["@","@"]})", 2},
      {R"({"input_embeds":[[0.25,-1.5],[3,4]],"audio_data":"@","video_data":[]})", 2}};
  for (const auto& [body, count] : rows)
    EXPECT_EQ(prompt_in(body).size_bytes, count * kMediaBytes) << body;
  EXPECT_NE(prompt_in(with_part(R"({"image_embeds":"@a"})")).blocks,
            prompt_in(with_part(R"({"image_embeds":"@b"})")).blocks);
  EXPECT_EQ(
      prompt_in(with_part(R"({"type":"thinking","signature":")" + std::string(400, 'a') + R"("})"))
          .size_bytes,
      400);
}

TEST(ReadPrompt, AToolsResultHasMediaOnlyInAMessageOfTheUser) {
  const std::string start = R"({"messages":[{"content":[{"type":"tool_result","content":[)"
                            R"({"source":{"content":[{"source":{"data":"@"}}]}}]}],"role":)";
  EXPECT_EQ(prompt_in(start + R"("user"}]})").size_bytes, kMediaBytes + 4);
  EXPECT_EQ(prompt_in(start + R"("assistant"}]})").size_bytes, kLongBytes + 9);
}

TEST(ReadPrompt, CountsTextWhateverItsMemberIsCalled) {
  for (const std::string_view part :
       {R"({"type":"text","text":"@"})", R"({"type":"image_embeds","text":"@"})",
        R"({"image_embeds":"@ and words"})", R"({"image_embeds":{"a":"AAAA","b":"@ and words"}})",
        R"({"image_url":"@ and words"})", R"({"image_url":{"url":"data:;base64,@\u4e2d"}})",
        R"({"type":"thinking","thinking":"data:;base64,@"})",
        R"({"type":"encrypted_content","encrypted_content":"@"})",
        R"({"type":"reasoning","encrypted_content":"@","type":"encrypted_content"})",
        R"({"type":"reasoning","encrypted_content":"@","t\u0079pe":"encrypted_content"})",
        R"({"type":"reasoning","encrypted_content":"sglang-reasoning-v1.@"})",
        R"({"type":"document","source":{"data":"@","type":"text"}})",
        R"({"type":"document","document":{"data":"@"}})",
        R"({"type":"tool_use","input":{"image_embeds":"@"}})",
        R"({"type":"tool_use","input":{"content":[{"image_url":"data:;base64,@"}]}})",
        R"({"type":"tool_use","input":{"type":"@"}})", R"({"type":"tool_use","input":{"@":null}})",
        R"({"type":"tool_use","input":{"cache_control":{"a":"@"}}})",
        R"({"cache_control":{"a":"@"}})"}) {
    EXPECT_GE(prompt_in(with_part(part)).size_bytes, kLongBytes) << part;
  }
  for (const std::string_view body :
       {R"({"tools":[{"image_embeds":"@"}]})",
        R"({"tools":[{"function":{"description":"data:;base64,@"}}]})",
        R"({"documents":[{"data":"@"}]})", R"({"prompt":["data:;base64,@"]})",
        R"({"messages":[{"content":"@"}],"input":[{"image_embeds":"@@"}]})",
        R"({"messages":[{"image_embeds":"@@"}],"messages":[{"content":"@"}]})",
        R"({"system":"@","instructions":""})"}) {
    EXPECT_GE(prompt_in(body).size_bytes, kLongBytes) << body;
  }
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

TEST(ReadPrompt, LeavesOutTheAttributionAsTheEngineDoes) {
  struct Row {
    std::string_view system;
    engines::Omissions omissions;
    std::uint64_t bytes;
  };

  constexpr std::string_view kBlock = R"([{"text":"x-anthropic-billing-header: 1\nab"},"c"])";
  constexpr std::string_view kText = R"("x-anthropic-billing-header: \\n\nab")";
  for (const Row& row : std::vector<Row>{{kBlock, {}, 34},
                                         {kBlock, {.block = true}, 1},
                                         {kBlock, {.line = true}, 3},
                                         {kText, {.block = true}, 35},
                                         {kText, {true, true}, 2},
                                         {R"(" x-anthropic-billing-header")", {true, true}, 27}}) {
    const std::string body = R"({"system":)" + std::string(row.system) + "}";
    EXPECT_EQ(prompt_in(body, {}, "/v1/messages", row.omissions).size_bytes, row.bytes) << body;
  }
}

TEST(ReadPrompt, CountsATextThatOnlyBeginsLikeTheAttribution) {
  const std::string text = '"' + std::string(engines::kAttribution) + std::string(374, 'a') + '"';
  const std::string body = R"({"messages":[{"content":)" + text + R"(},{"content":)" + text + "}]}";
  EXPECT_EQ(prompt_in(body, {}, "/v1/messages", {true, true}).size_bytes, 400);
}

TEST(ReadPrompt, ARecordingCountsByItsEstimatedLength) {
  const auto bytes_of = [](std::string sound) {
    sound.resize(96'000);
    const RequestFacts facts{.prompt = {.sound = sound}};
    return read_prompt(*find_route("/v1/audio/translations"), facts, "", {}).size_bytes;
  };
  const std::string wave = "RIFF....WAVEfmt ............";
  EXPECT_EQ(bytes_of("ID3"), 600);
  EXPECT_EQ(bytes_of(wave + std::string("\x00\x7d", 2)), 300);  // 32,000 bytes a second
  EXPECT_EQ(bytes_of(wave), 1200);
}

TEST(FindSession, ReadsWhatCodingAgentsSend) {
  struct Row {
    http::Headers headers;
    std::string_view body;
    std::string_view id;
  };

  for (const Row& row : std::vector<Row>{
           {{{"X-Claude-Code-Session-Id", "a"}}, R"({"prompt_cache_key":"b"})", "a"},
           {{{"thread-id", "b"}, {"session-id", "a"}}, "{}", "a"},
           {{{"session_id", "a"}, {"x-session-id", ""}}, "{}", "a"},
           {{{"x-session-affinity", "b"}, {"x-dynamo-session-id", "a"}}, "{}", "a"},
           {{}, R"({"session_id":"a","prompt_cache_key":"b"})", "a"},
           {{}, R"({"metadata":{"user_id":"{\"device_id\":\"d\",\"session_id\": \"a\"}"}})", "a"},
           {{}, R"({"metadata":{"user_id":"user_1f_account__session_a"}})", "a"},
           {{}, R"({"metadata":{"parent_session_id":"b","session_id":"a"}})", "a"},
           {{}, R"({"metadata":{"session_id":null,"user_id":"a"}})", "a"},
           {{}, R"({"metadata":{"user_id":"{\"device_id\":\"d\"}"}})", ""},
           {{}, R"({"metadata":{"session_ids":"b"},"user":"b","session_id":7})", ""}}) {
    const RequestFacts facts = scan_request(*find_route("/v1/messages"), {}, row.body).value();
    EXPECT_EQ(find_session(row.headers, facts).id, row.id) << row.body;
  }
  EXPECT_EQ(find_session({{"session-id", "a"}}, {.user = "u"}).user, "u");
  EXPECT_EQ(find_session({{"x-session-id", "a"}}, {.user = "u"}).user, "");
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
