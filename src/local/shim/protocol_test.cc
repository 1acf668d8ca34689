// The supervisor's protocol, both directions, and what is no protocol.
#include "local/shim/protocol.h"

namespace dynamod::shim {
namespace {

TEST(Protocol, RequestsComeThroughWhole) {
  const StartRequest request{.id = "id-1",
                             .name = "main",
                             .attempt = 3,
                             .log_path = "/logs/main.3",
                             .host_name = "web-0",
                             .stage = "/stage",
                             .mounts = {{"/a", "/b", true}, {"/c", "/d", false}},
                             .process = {.arguments = {"sh", "-c", "echo \n"},
                                         .environment = {"A=b", "C="},
                                         .folder = "/x",
                                         .stdin_open = true,
                                         .tty = true},
                             .memory_bytes_max = 1 << 20};
  const auto decoded = decode_start(encode(request));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(encode(*decoded), encode(request));
  EXPECT_EQ(decoded->process.arguments, request.process.arguments);
  EXPECT_TRUE(decoded->mounts[0].read_only);
  EXPECT_EQ(decoded->memory_bytes_max, 1 << 20);
}

TEST(Protocol, RunsComeThroughWhole) {
  const std::vector<RunStatus> runs{{"id", "main", 2, false, 5, 7, 137, true},
                                    {"x", "y", 0, true, 9}};
  EXPECT_EQ(decode_runs(encode(runs)), runs);
}

TEST(Protocol, FramesAreCutFromAnyPieces) {
  const std::string bytes = encode_frame(FrameKind::kStdin, "abc") + encode_frame(FrameKind::kEnd);
  FrameReader reader;
  std::vector<std::string> seen;
  for (const char byte : bytes) {
    reader.feed({&byte, 1});
    Frame frame;
    const auto whole = reader.next(frame);
    ASSERT_TRUE(whole);
    if (*whole) seen.push_back(std::to_string(static_cast<int>(frame.kind)) + frame.fields);
  }
  EXPECT_THAT(seen, ::testing::ElementsAre("8abc", "5"));
}

TEST(Protocol, NonsenseIsRefused) {
  EXPECT_FALSE(decode_start("abc"));
  EXPECT_FALSE(decode_start(""));
  EXPECT_FALSE(decode_exec(std::string(40, '\xff')));
  EXPECT_FALSE(decode_runs(FieldWriter().number(1'000'000'000).take()));
  FrameReader reader;
  reader.feed("GET / HTTP/1.1\r\n\r\n");
  Frame frame;
  EXPECT_FALSE(reader.next(frame));
}

}  // namespace
}  // namespace dynamod::shim
