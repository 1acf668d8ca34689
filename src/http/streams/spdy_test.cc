// Frames against bytes that zlib made elsewhere, and streams between two ends.
#include <gtest/gtest.h>

#include "base/task_group.h"
#include "base/text/hash.h"
#include "http/streams/spdy_session.h"
#include "testing/pipe_stream.h"
#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

using Kind = SpdyFrame::Kind;

// Two SYN_STREAM frames with headers streamtype and port, the second compressed after the first.
constexpr std::string_view kTwoOpened =
    "80030001000000300000000100000000000078f9e3c6a7c202e50e703a2b294a4dcc851625aca9a0808614cb"
    "45a024cc646100000000ffff800300010000001800000003000000000000c2aa1054e624a2aa03000000ffff";

std::string from_hex(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2)
    bytes += static_cast<char>(std::stoi(std::string(text.substr(i, 2)), nullptr, 16));
  return bytes;
}

TEST(SpdyFrames, ReadsHeadersOfAnotherProgram) {
  SpdyFrameReader reader;
  std::string said;
  for (const char c : from_hex(kTwoOpened)) {
    reader.put({&c, 1});
    const auto frame = reader.next();
    ASSERT_TRUE(frame) << frame.error().message;
    if (!*frame) continue;
    said += std::to_string((*frame)->stream) + (*frame)->headers.get("streamtype") +
            (*frame)->headers.get("port") + " ";
  }
  EXPECT_EQ(said, "1error80 3data80 ");
}

TEST(SpdyFrames, AreReadBack) {
  SpdyFrameWriter writer;
  SpdyFrameReader reader;
  const SpdyFrame frames[] = {
      {.kind = Kind::kReply, .stream = 7},
      {.kind = Kind::kHeaders, .stream = 7, .headers = {{"a", std::string(5000, 'x')}}},
      {.kind = Kind::kPing, .number = 9},
      {.kind = Kind::kReset, .stream = 7, .number = 3},
      {.stream = 5, .last = true, .bytes = "hello"}};
  for (const SpdyFrame& frame : frames) {
    reader.put(writer.write(frame));
    const auto read = reader.next();
    ASSERT_TRUE(read && *read);
    EXPECT_EQ((*read)->kind, frame.kind);
    EXPECT_EQ((*read)->stream, frame.stream);
    EXPECT_EQ((*read)->number, frame.number);
    EXPECT_EQ((*read)->last, frame.last);
    EXPECT_EQ((*read)->bytes, frame.bytes);
    EXPECT_EQ((*read)->headers.fields(), frame.headers.fields());
  }
}

TEST(SpdyFrames, RefusesWhatIsNone) {
  for (const std::string_view hex : {"800200010000000a", "8003000100000002abcd", "00000001ffffffff",
                                     "800300010000000e0000000100000000000061626364"}) {
    SpdyFrameReader reader;
    reader.put(from_hex(hex) + std::string(10, 'x'));
    EXPECT_FALSE(reader.next()) << hex;
  }
}

// Sends each stream's bytes back.
Async<> echo(std::shared_ptr<SpdyStream> stream) {
  for (;;) {
    std::string bytes = co_await stream->read();
    if (bytes.empty()) break;
    CO_CHECK(co_await stream->write(std::move(bytes)));
  }
  co_return co_await stream->finish();
}

Async<> serve(SpdySession* session, TaskGroup* tasks) {
  for (;;) {
    CO_TRY(auto stream, co_await session->accept());
    if (!stream) co_return Result<>();
    tasks->spawn("stream", echo(std::move(stream)));
  }
}

TEST(SpdySession, CarriesStreamsSideBySide) {
  testing::SimLoop loop;
  auto [near, far] = testing::make_pipe(loop.executor());
  SpdySession server(loop.executor(), *far);
  SpdySession client(loop.executor(), *near);
  TaskGroup tasks(loop.executor());
  tasks.spawn("server", serve(&server, &tasks));
  tasks.spawn("client", serve(&client, &tasks));
  const auto first = *loop.await(client.open({{"port", "1"}}));
  const auto second = *loop.await(client.open({{"port", "2"}}));
  EXPECT_TRUE(loop.await(first->write("one")));
  EXPECT_TRUE(loop.await(second->write("two")));
  EXPECT_EQ(loop.await(second->read()), "two");
  EXPECT_EQ(loop.await(first->read()), "one");
  EXPECT_TRUE(loop.await(first->finish()));
  EXPECT_EQ(loop.await(first->read()), "");
  EXPECT_FALSE(loop.await(first->write("late")));
  near->close();
  EXPECT_EQ(loop.await(second->read()), "") << "the end of the connection ends its streams";
  loop.await(tasks.stop());
}

}  // namespace
}  // namespace dynamod::http
