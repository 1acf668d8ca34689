#include "cli/serve/request_metrics.h"

#include <gtest/gtest.h>

namespace dynamod::cli {
namespace {

TEST(RequestMetrics, StayOnThisMachineIfClientsNeedKeys) {
  for (const char* address : {"127.0.0.1:9464", "localhost:9464", "[::1]:9464"})
    EXPECT_TRUE(may_show_request_metrics(address, true)) << address;
  for (const char* address : {":9464", "0.0.0.0:9464", "[::]:9464", "192.0.2.1:9464"}) {
    EXPECT_FALSE(may_show_request_metrics(address, true)) << address;
    EXPECT_TRUE(may_show_request_metrics(address, false)) << address;
  }
}

TEST(RequestMetrics, AreOnlyTheFamiliesOfTheGateway) {
  const std::string own =
      "# HELP dynamod_gateway_a Text.\n# TYPE dynamod_gateway_a counter\ndynamod_gateway_a 1\n";
  EXPECT_EQ(gateway_families("# HELP b Like dynamod_gateway_a.\nb{c=\"dynamod_gateway_a\"} 1\n" +
                             own + "# TYPE \n\n"),
            own);
}

}  // namespace
}  // namespace dynamod::cli
