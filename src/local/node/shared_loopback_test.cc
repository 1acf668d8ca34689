// Which arguments get the pod's address.
#include "local/node/shared_loopback.h"

#include <gmock/gmock.h>

namespace dynamod::node {
namespace {

TEST(SeparateLoopback, MovesOnlyTheHostOfAWorkerBehindAGateway) {
  const std::vector<std::string> written{"--host",           "127.0.0.1",
                                         "--host=127.0.0.1", "a --host 127.0.0.1; b",
                                         "127.0.0.1",        "--host=127.0.0.10"};
  std::vector<std::string> command = written;
  separate_loopback(command, {}, "127.64.1.2");
  EXPECT_EQ(command, written);
  separate_loopback(command, {.annotations = {{"dynamod.dev/gateway", "true"}}}, "127.64.1.2");
  EXPECT_THAT(command,
              ::testing::ElementsAre("--host", "127.64.1.2", "--host=127.64.1.2",
                                     "a --host 127.64.1.2; b", "127.0.0.1", "--host=127.0.0.10"));
}

}  // namespace
}  // namespace dynamod::node
