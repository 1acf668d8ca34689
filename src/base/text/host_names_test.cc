// Names at the edge of each rule.
#include "base/text/host_names.h"

#include <string>

#include <gtest/gtest.h>

namespace dynamod::base {
namespace {

TEST(HostNames, EachRuleAcceptsMoreThanTheOneBefore) {
  const struct {
    std::string name;
    bool is_label, is_subdomain, has_characters;
  } rows[] = {{"0-a", true, true, true},
              {std::string(63, 'a'), true, true, true},
              {std::string(64, 'a'), false, true, true},
              {std::string(253, 'a'), false, true, true},
              {"a.b", false, true, true},
              {"a..b", false, false, true},
              {"a-.b", false, false, true},
              {"-a", false, false, true},
              {std::string(254, 'a'), false, false, false},
              {"", false, false, false},
              {"A", false, false, false},
              {"a/b", false, false, false}};

  for (const auto& row : rows) {
    EXPECT_EQ(is_dns_label(row.name), row.is_label) << row.name;
    EXPECT_EQ(is_dns_subdomain(row.name), row.is_subdomain) << row.name;
    EXPECT_EQ(has_subdomain_characters(row.name), row.has_characters) << row.name;
  }
}

TEST(HostNames, LoopbackIsAnAddressAndNotAPrefix) {
  for (const char* host : {"localhost", "127.0.0.1", "127.9.8.7", "::1", "0:0:0:0:0:0:0:1"})
    EXPECT_TRUE(is_loopback_host(host)) << host;
  for (const char* host : {"", "::", "0.0.0.0", "127.example", "127.0.0.1.5", "localhost.example"})
    EXPECT_FALSE(is_loopback_host(host)) << host;
}

}  // namespace
}  // namespace dynamod::base
