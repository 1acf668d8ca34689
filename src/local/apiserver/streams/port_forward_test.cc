// Port-forward as kubectl and the Python client speak it.
#include "local/apiserver/streams/port_forward.h"

#include <gtest/gtest.h>

#include "base/task_group.h"
#include "http/streams/spdy_session.h"
#include "http/streams/web_socket.h"
#include "testing/fake_pods.h"
#include "testing/pipe_stream.h"
#include "testing/sim_loop.h"

namespace dynamod::apiserver {
namespace {

using http::SpdyStream;
using Kind = http::WebSocketMessage::Kind;

Async<> read_on(http::SpdySession* session) {
  CO_CHECK(co_await session->accept());
  co_return Result<>();
}

class PortForwardTest : public ::testing::Test {
 protected:
  ~PortForwardTest() override {
    loop.await(tasks.stop());
    loop.await(upgrade->stop());
  }

  std::unique_ptr<Stream> start(StreamWire wire, std::vector<std::uint16_t> ports) {
    upgrade = make_port_forward({loop.executor(), loop}, wire, pods, {"default", "web"},
                                std::move(ports));
    auto [near, far] = testing::make_pipe(loop.executor());
    tasks.spawn("port-forward", upgrade->run(std::move(far)));
    return std::move(near);
  }

  testing::SimLoop loop;
  testing::FakePods pods{loop.executor()};
  std::unique_ptr<http::Upgrade> upgrade;
  TaskGroup tasks{loop.executor()};
};

TEST_F(PortForwardTest, CarriesConnectionsSideBySideOverSpdy) {
  const auto stream = start({StreamWire::Kind::kSpdy, "portforward.k8s.io"}, {});
  http::SpdySession client(loop.executor(), *stream);
  TaskGroup reading(loop.executor());
  reading.spawn("client", read_on(&client));
  const auto open = [&](std::string type, std::string port, std::string request) {
    return *loop.await(client.open({{"streamtype", type}, {"port", port}, {"requestid", request}}));
  };
  const auto first_errors = open("error", "80", "0");
  const auto second_errors = open("error", "1", "1");
  const auto first = open("data", "80", "0");
  const auto second = open("data", "1", "1");
  EXPECT_EQ(loop.await(second->read()), "");
  EXPECT_EQ(loop.await(second_errors->read()),
            "error forwarding port 1 to pod web, uid : connect: connection refused");
  EXPECT_TRUE(loop.await(first->write("hello")));
  EXPECT_EQ(loop.await(first->read()), "hello");
  EXPECT_TRUE(loop.await(first->finish()));
  EXPECT_EQ(loop.await(first->read()), "");
  EXPECT_EQ(loop.await(first_errors->read()), "");
  stream->close();
  loop.await(reading.stop());
}

TEST_F(PortForwardTest, HasAPairOfChannelsForEachPort) {
  auto stream = start({StreamWire::Kind::kWebSocket, "v4.channel.k8s.io"}, {80, 258});
  http::WebSocket socket(loop.executor(), std::move(stream), http::WebSocketSide::kClient);
  const auto next = [&] { return (*loop.await(socket.read()))->bytes; };
  EXPECT_EQ(next(), std::string("\0\x50\0", 3));
  EXPECT_EQ(next(), std::string("\1\x50\0", 3));
  EXPECT_EQ(next(), std::string("\2\2\1", 3));
  EXPECT_EQ(next(), std::string("\3\2\1", 3));
  EXPECT_TRUE(loop.await(socket.write(Kind::kBinary, "\2hello")));
  EXPECT_EQ(next(), "\2hello");
  socket.abort();
}

}  // namespace
}  // namespace dynamod::apiserver
