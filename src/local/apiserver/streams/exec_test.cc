// Exec as its clients speak it: WebSocket channels and SPDY streams, over a stream in memory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "http/streams/spdy_session.h"
#include "http/streams/web_socket.h"
#include "local/apiserver/streams/exec_upgrade.h"
#include "testing/fake_pods.h"
#include "testing/pipe_stream.h"
#include "testing/sim_loop.h"

namespace dynamod::apiserver {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using Kind = http::WebSocketMessage::Kind;

constexpr ExecStreams kAll{.has_stdin = true, .has_stdout = true, .has_stderr = true};

Async<> serve(http::Upgrade* upgrade, std::unique_ptr<Stream> stream) {
  return upgrade->run(std::move(stream));
}

class ExecTest : public ::testing::Test {
 protected:
  ~ExecTest() override {
    loop.await(server.stop());
    if (upgrade) loop.await(upgrade->stop());
  }

  // The client's end of the connection.
  std::unique_ptr<Stream> start(StreamWire wire, std::vector<std::string> command) {
    kube::ExecQuery query{.container = "c", .command = std::move(command)};
    auto session = loop.await(pods.exec({"default", "web"}, std::move(query)));
    upgrade = make_exec_upgrade({loop.executor(), loop}, wire, kAll, *std::move(session));
    auto [near, far] = testing::make_pipe(loop.executor());
    server.spawn("exec", serve(upgrade.get(), std::move(far)));
    return std::move(near);
  }

  void start_web_socket(std::vector<std::string> command, std::string protocol) {
    auto stream = start({StreamWire::Kind::kWebSocket, std::move(protocol)}, std::move(command));
    socket = std::make_unique<http::WebSocket>(loop.executor(), std::move(stream),
                                               http::WebSocketSide::kClient);
  }

  void send(std::string message) {
    EXPECT_TRUE(loop.await(socket->write(Kind::kBinary, std::move(message))));
  }

  // The next message, its channel as a digit; "end" at the end.
  std::string next() {
    const auto message = loop.await(socket->read());
    if (!message || !*message) return "end";
    std::string text = (*message)->bytes;
    text[0] = static_cast<char>(text[0] + '0');
    return text;
  }

  testing::SimLoop loop;
  testing::FakePods pods{loop.executor()};
  std::unique_ptr<http::Upgrade> upgrade;
  std::unique_ptr<http::WebSocket> socket;
  TaskGroup server{loop.executor()};
};

TEST_F(ExecTest, CarriesStdinItsEndAndTheTerminalsSize) {
  start_web_socket({"cat"}, "v5.channel.k8s.io");
  EXPECT_EQ(next(), "1") << "says that it is connected";
  send(std::string("\0hello", 6));
  EXPECT_EQ(next(), "1hello");
  send("\4{\"Width\":80,\"Height\":24}\n");
  send(std::string("\xff\0", 2));
  EXPECT_EQ(next(), R"(3{"metadata":{},"status":"Success"})");
  EXPECT_EQ(next(), "end");
  EXPECT_EQ(pods.sizes, "80x24 ");
}

TEST_F(ExecTest, TellsTheExitCode) {
  start_web_socket({"exit", "3"}, "v4.channel.k8s.io");
  EXPECT_EQ(next(), "1");
  const std::string status = next();
  EXPECT_THAT(status, HasSubstr(R"("reason":"NonZeroExitCode")"));
  EXPECT_THAT(status, HasSubstr(R"("causes":[{"reason":"ExitCode","message":"3"}])"));
}

TEST_F(ExecTest, KeepsStdoutAndStderrApart) {
  start_web_socket({"shout", "hi"}, "");
  std::string received;
  for (int count = 0; count < 4; ++count) received += next();
  EXPECT_EQ(received, "11hi2hiend");
}

TEST_F(ExecTest, AClientThatLeavesEndsTheSession) {
  start_web_socket({"cat"}, "v5.channel.k8s.io");
  EXPECT_EQ(next(), "1");
  socket->abort();
  loop.run_for(1s);
  loop.await(server.stop());
  loop.await(upgrade->stop());
  upgrade = nullptr;
  EXPECT_EQ(pods.sessions, 0);
}

TEST_F(ExecTest, AClientThatReadsSlowlyHoldsTheProcessBack) {
  start_web_socket({"flood", "10000000"}, "v5.channel.k8s.io");
  loop.run_for(10s);
  std::size_t bytes = 0;
  std::string message;
  while ((message = next())[0] == '1') bytes += message.size() - 1;
  EXPECT_EQ(bytes, 10'000'000U);
}

Async<> keep_reading(http::SpdySession* session) {
  CO_TRY(const auto none, co_await session->accept());
  EXPECT_EQ(none, nullptr);
  co_return Result<>();
}

TEST_F(ExecTest, SpeaksSpdy) {
  auto stream = start({StreamWire::Kind::kSpdy, "v4.channel.k8s.io"}, {"cat"});
  http::SpdySession client(loop.executor(), *stream);
  TaskGroup reading(loop.executor());
  reading.spawn("client", keep_reading(&client));
  const auto errors = *loop.await(client.open({{"streamtype", "error"}}));
  const auto in = *loop.await(client.open({{"streamtype", "stdin"}}));
  const auto out = *loop.await(client.open({{"streamtype", "stdout"}}));
  const auto err = *loop.await(client.open({{"streamtype", "stderr"}}));
  EXPECT_TRUE(loop.await(in->write("hello")));
  EXPECT_EQ(loop.await(out->read()), "hello");
  EXPECT_TRUE(loop.await(in->finish()));
  EXPECT_EQ(loop.await(out->read()), "");
  EXPECT_EQ(loop.await(errors->read()), R"({"metadata":{},"status":"Success"})");
  stream->close();
  loop.await(reading.stop());
}

TEST(ChooseExecWire, TakesTheFirstProtocolThatBothKnow) {
  const auto choose = [](http::Headers headers) {
    const auto wire = choose_exec_wire(headers);
    return wire ? wire->protocol : wire.error().message;
  };
  const http::Headers web{{"Connection", "Upgrade"}, {"Upgrade", "websocket"}};
  http::Headers offers = web;
  offers.add("Sec-WebSocket-Protocol", "v9.channel.k8s.io, v4.channel.k8s.io,v5.channel.k8s.io");
  EXPECT_EQ(choose(offers), "v4.channel.k8s.io");
  EXPECT_EQ(choose(web), "");
  EXPECT_EQ(choose({}), "Upgrade request required");
  EXPECT_EQ(choose({{"Upgrade", "SPDY/3.1"}, {"X-Stream-Protocol-Version", "v2.channel.k8s.io"}}),
            "unable to upgrade: unable to negotiate protocol: client supports [v2.channel.k8s.io], "
            "server accepts [v4.channel.k8s.io]");
}

}  // namespace
}  // namespace dynamod::apiserver
