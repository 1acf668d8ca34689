// Frames by the examples of RFC 6455, and a connection through the server's upgrade.
#include "http/streams/web_socket.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "http/server/server.h"
#include "testing/pipe_stream.h"
#include "testing/sim_loop.h"

namespace dynamod::http {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using testing::SimLoop;
using ::testing::StartsWith;
using Kind = WebSocketMessage::Kind;

std::string bytes(std::initializer_list<int> codes) {
  std::string text;
  for (const int code : codes) text += static_cast<char>(code);
  return text;
}

// The message, or what is wrong.
std::string parsed(std::string input, WebSocketSide side) {
  WebSocketParser parser(side, 1000);
  std::string said;
  for (const char c : input) {
    parser.put({&c, 1});
    const auto message = parser.next();
    if (!message) return message.error().message;
    if (*message) said += std::to_string(static_cast<int>((*message)->kind)) + (*message)->bytes;
  }
  return said;
}

TEST(WebSocketParser, ReadsTheExamplesOfTheStandard) {
  const std::string masked =
      bytes({0x81, 0x85, 0x37, 0xfa, 0x21, 0x3d, 0x7f, 0x9f, 0x4d, 0x51, 0x58});
  EXPECT_EQ(parsed(masked, WebSocketSide::kServer), "1Hello");
  const std::string fragments =
      bytes({0x01, 0x03}) + "Hel" + bytes({0x89, 0x01}) + "?" + bytes({0x80, 0x02}) + "lo";
  EXPECT_EQ(parsed(fragments, WebSocketSide::kClient), "9?1Hello");
  EXPECT_EQ(web_socket_accept("dGhlIHNhbXBsZSBub25jZQ=="), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
}

TEST(WebSocketParser, RefusesWhatBreaksTheStandardOrALimit) {
  const std::pair<std::string, std::string> rows[] = {
      {bytes({0x81, 0x01}), "this is not WebSocket: clients mask, servers do not"},
      {bytes({0xc1, 0x80}), "this is not WebSocket: extensions were not agreed on"},
      {bytes({0x83, 0x80}), "this is not WebSocket: a frame of an unknown kind"},
      {bytes({0x89, 0xfe}), "this is not WebSocket: a control frame too long"},
      {bytes({0x80, 0x80, 0, 0, 0, 0}), "this is not WebSocket: frames of two messages are mixed"},
      {bytes({0x82, 0xfe, 0x03, 0xe9, 0, 0, 0, 0}),
       "the message is larger than the 1000 bytes allowed"},
  };
  for (const auto& [input, said] : rows) EXPECT_EQ(parsed(input, WebSocketSide::kServer), said);
}

TEST(WebSocketFrame, OfEverySizeIsReadBack) {
  for (const std::size_t size : {0U, 1U, 125U, 126U, 65535U, 65536U}) {
    const std::string sent(size, 'x');
    WebSocketParser parser(WebSocketSide::kServer);
    parser.put(web_socket_frame(Kind::kBinary, sent, 0x01020304));
    const auto message = parser.next();
    ASSERT_TRUE(message && *message) << size;
    EXPECT_EQ((*message)->bytes, sent);
  }
}

// Sends every message back; a text "wait" makes it wait for ever.
class EchoUpgrade final : public Upgrade {
 public:
  EchoUpgrade(SimLoop& loop, bool* stopped) : loop_(loop), stopped_(stopped) {}

  Async<> run(std::unique_ptr<Stream> stream) override {
    WebSocket socket(loop_.executor(), std::move(stream));
    for (;;) {
      CO_TRY(std::optional<WebSocketMessage> message, co_await socket.read());
      if (!message) break;
      if (message->bytes == "wait") co_await loop_.sleep_for(24h);
      CO_CHECK(co_await socket.write(message->kind, std::move(message->bytes)));
    }
    co_return co_await socket.close(1000, "");
  }

  Task<> stop() override {
    *stopped_ = true;
    co_return;
  }

 private:
  SimLoop& loop_;
  bool* stopped_;
};

class EchoHandler final : public Handler {
 public:
  explicit EchoHandler(SimLoop& loop) : loop_(loop) {}

  Async<Response> handle(Request request) override {
    co_return accept_web_socket(request.headers, "echo",
                                std::make_unique<EchoUpgrade>(loop_, &stopped));
  }

  bool stopped = false;

 private:
  SimLoop& loop_;
};

constexpr std::string_view kHandshake =
    "GET / HTTP/1.1\r\nHost: x\r\nConnection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n"
    "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";

class WebSocketUpgradeTest : public ::testing::Test {
 protected:
  WebSocketUpgradeTest() {
    auto [near, far] = testing::make_pipe(loop.executor());
    client = std::move(near);
    server.serve(std::move(far));
  }

  ~WebSocketUpgradeTest() override { loop.await(server.stop(1s)); }

  void send(std::string text) { EXPECT_TRUE(loop.await(client->write(std::move(text)))); }

  SimLoop loop;
  EchoHandler handler{loop};
  Server server{loop.executor(), loop, handler};
  std::unique_ptr<Stream> client;
};

TEST_F(WebSocketUpgradeTest, TakesOverTheConnectionWithWhatCameBehindTheRequest) {
  send(std::string(kHandshake) + web_socket_frame(Kind::kText, "early", 1));
  std::string head;
  while (!head.contains("early")) head += *loop.await(client->read());
  EXPECT_THAT(head, StartsWith("HTTP/1.1 101 Switching Protocols\r\n"));
  EXPECT_THAT(head, HasSubstr("Connection: Upgrade\r\n"));
  EXPECT_THAT(head, HasSubstr("Sec-WebSocket-Protocol: echo\r\n"));
  WebSocket socket(loop.executor(), std::move(client), WebSocketSide::kClient);
  EXPECT_TRUE(loop.await(socket.write(Kind::kPing, "?")));
  EXPECT_TRUE(loop.await(socket.write(Kind::kBinary, std::string(100'000, 'x'))));
  EXPECT_EQ((*loop.await(socket.read()))->bytes.size(), 100'000U);
  EXPECT_TRUE(loop.await(socket.close(1000, "")));
  EXPECT_EQ(*loop.await(socket.read()), std::nullopt);
  loop.run_for(1s);
  EXPECT_TRUE(handler.stopped);
  EXPECT_EQ(server.connections(), 0U);
}

TEST_F(WebSocketUpgradeTest, EndsWithItsCallerOrItsServer) {
  send(std::string(kHandshake) + web_socket_frame(Kind::kText, "wait", 1));
  loop.run_for(1s);
  loop.await(server.stop(1s));
  EXPECT_TRUE(handler.stopped);
}

TEST_F(WebSocketUpgradeTest, RefusesAnOrdinaryRequest) {
  send("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(*loop.await(client->read()), StartsWith("HTTP/1.1 400"));
}

}  // namespace
}  // namespace dynamod::http
