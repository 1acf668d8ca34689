// Several listeners on one real port.
#include "http/server/shared_listener.h"

#include <gtest/gtest.h>

#include "base/text/url.h"
#include "http/client/dialer.h"
#include "testing/real_loop.h"

namespace dynamod::http {
namespace {

class SharedListenerTest : public ::testing::Test {
 protected:
  Result<std::vector<std::unique_ptr<Listener>>> bind_three(std::uint16_t wanted) {
    return make_shared_listeners(std::vector(3, loop.executor()), "127.0.0.1", wanted);
  }

  // Connects, and returns the connection as listener `index` accepts it.
  std::unique_ptr<Stream> connect_to(std::size_t index) {
    clients.push_back(loop.await(dialer->dial("127.0.0.1", port)).value());
    return loop.await(listeners[index]->accept()).value();
  }

  testing::RealLoop loop;
  std::unique_ptr<Dialer> dialer = make_tcp_dialer(loop.executor());
  std::vector<std::unique_ptr<Listener>> listeners = bind_three(0).value();
  std::uint16_t port = split_host_port(listeners[0]->address()).value().second;
  std::vector<std::unique_ptr<Stream>> clients;
};

TEST_F(SharedListenerTest, GivesEachConnectionToTheListenerWithTheFewest) {
  std::vector<std::unique_ptr<Stream>> accepted;
  for (std::size_t i = 0; i < 6; ++i) accepted.push_back(connect_to(i % 3));
  accepted[2].reset();
  accepted[5].reset();
  accepted[2] = connect_to(2);
  accepted[5] = connect_to(2);
  ASSERT_TRUE(loop.await(clients.back()->write("hello")));
  EXPECT_EQ(loop.await(accepted[5]->read()), "hello");
}

TEST_F(SharedListenerTest, ThePortIsExclusiveUntilTheLastListenerCloses) {
  EXPECT_EQ(bind_three(port).error().kind, Error::Kind::kUnavailable);
  listeners[0]->close();
  listeners[1]->close();
  EXPECT_EQ(loop.await(listeners[0]->accept()).error().kind, Error::Kind::kCancelled);
  EXPECT_TRUE(connect_to(2));
  listeners[2]->close();
  EXPECT_TRUE(bind_three(port));
}

TEST_F(SharedListenerTest, CallersBeyondTheQueuesWaitAndAreNotLost) {
  listeners[1]->close();
  listeners[2]->close();
  for (int i = 0; i < 100; ++i)
    clients.push_back(loop.await(dialer->dial("127.0.0.1", port)).value());
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(loop.await(listeners[0]->accept()));
}

}  // namespace
}  // namespace dynamod::http
