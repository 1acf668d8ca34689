// Which addresses are restricted. Nothing here opens a socket.
#include "adapter/sources/address_range.h"

#include <vector>

#include <gtest/gtest.h>

namespace dynamod::adapter {
namespace {

TEST(AddressRange, RestrictsLoopbackLinkLocalUnspecifiedAndMetadata) {
  for (const char* address : {"127.0.0.1",
                              "127.255.0.9",
                              "0.0.0.0",
                              "0.1.2.3",
                              "169.254.169.254",
                              "169.254.170.2",
                              "::",
                              "::1",
                              "fe80::1",
                              "febf::1",
                              "fe80::1%eth0",
                              "::ffff:127.0.0.1",
                              "::ffff:a9fe:a9fe",
                              "::127.0.0.1",
                              "64:ff9b::169.254.169.254",
                              "fd00:ec2::254",
                              "fd00:ec2::23",
                              "fd20:ce::254",
                              "168.63.129.16",
                              "100.100.100.200",
                              "",
                              "host",
                              "127.1"}) {
    EXPECT_FALSE(is_permitted_address(address, {})) << address;
  }
}

TEST(AddressRange, PermitsPublicAndPrivateNetworks) {
  for (const char* address :
       {"192.0.2.1", "10.0.0.1", "126.255.255.255", "128.0.0.0", "169.255.0.1", "2001:db8::1",
        "fd00::1", "::ffff:10.0.0.1", "64:ff9b::192.0.2.1"}) {
    EXPECT_TRUE(is_permitted_address(address, {})) << address;
  }
}

TEST(AddressRange, TellsPrivateNetworksFromTheirPublicNeighbours) {
  for (const char* address : {"10.0.0.1", "172.16.0.1", "172.31.255.255", "192.168.1.1",
                              "100.64.0.1", "fd00::1", "::ffff:10.0.0.1", "64:ff9b::10.0.0.1"})
    EXPECT_FALSE(is_permitted_address(address, {}, PrivateNetworks::kRestricted)) << address;
  for (const char* address : {"11.0.0.1", "172.15.255.255", "172.32.0.1", "192.169.0.1",
                              "100.128.0.1", "2001:db8::1", "64:ff9b::192.0.2.1"})
    EXPECT_TRUE(is_permitted_address(address, {}, PrivateNetworks::kRestricted)) << address;
}

TEST(AddressRange, AnAllowedRangeLiftsOnlyItself) {
  const std::vector allowed = {*parse_address_range("169.254.16.0/20"),
                               *parse_address_range("::1")};
  for (const char* address : {"169.254.16.0", "169.254.31.255", "::ffff:169.254.16.1", "::1"}) {
    EXPECT_TRUE(is_permitted_address(address, allowed)) << address;
  }
  for (const char* address : {"169.254.15.255", "169.254.32.0", "127.0.0.1", "::"}) {
    EXPECT_FALSE(is_permitted_address(address, allowed)) << address;
  }
}

TEST(AddressRange, RefusesWhatIsNoRange) {
  for (const char* text : {"", "1", "/8", "localhost", "10.0.0/8", "10.0.0.0/", "10.0.0.0/33",
                           "10.0.0.0/-1", "10.0.0.0/8x", "::/129", "[::1]"}) {
    EXPECT_FALSE(parse_address_range(text)) << text;
  }
}

}  // namespace
}  // namespace dynamod::adapter
