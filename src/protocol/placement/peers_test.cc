// Which URLs may name a peer.
#include "protocol/placement/peers.h"

#include <gtest/gtest.h>

namespace dynamod::placement {
namespace {

TEST(Peers, AreAtMostFourOrigins) {
  const std::vector<std::string> five{"http://10.0.0.1:9090", "http://[fd00::1]:9090", "http://a",
                                      "http://b:1", "http://c:1"};
  EXPECT_EQ(parse_peers(encode_peers(five)), std::vector(five.begin(), five.begin() + 4));
  EXPECT_EQ(parse_peers(""), std::vector<std::string>());
  EXPECT_FALSE(check_peers(five));
  for (const char* header : {"10.0.0.1:9090", "https://a", "http://", "http://a/", "http://u@a",
                             "http://a?x", "http://a:x", "http://a,,http://b"}) {
    EXPECT_FALSE(parse_peers(header)) << header;
  }
  EXPECT_FALSE(parse_peers("http://" + std::string(300, 'a')));
}

}  // namespace
}  // namespace dynamod::placement
