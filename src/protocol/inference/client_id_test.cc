// Which requests count as those of one client.
#include "protocol/inference/client_id.h"

#include <set>
#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace dynamod::inference {
namespace {

std::uint64_t client_of(std::string peer, http::Headers headers = {}, std::string target = "/a") {
  const http::Request request{
      .target = std::move(target), .headers = std::move(headers), .peer = std::move(peer)};
  return identify_client(request, "m", false);
}

TEST(IdentifyClient, IgnoresWhatChangesBetweenTheRequestsOfOneProgram) {
  const http::Headers retry{
      {"x-stainless-retry-count", "1"}, {"x-request-id", "7"}, {"Authorization", "Bearer k"}};
  EXPECT_EQ(client_of("10.0.0.1:1"), client_of("10.0.0.1:2", retry, "/a?b"));
  EXPECT_EQ(client_of("[fd00::1]:1"), client_of("[fd00::1]:2"));
}

TEST(IdentifyClient, TellsProgramsApart) {
  const std::set ids{client_of(""),
                     client_of("[fd00::1]:1"),
                     client_of("[fd00::2]:1"),
                     client_of("", {{"User-Agent", "5"}}),
                     client_of("", {{"X-Stainless-Timeout", "5"}}),
                     client_of("", {{"x-stainless-read-timeout", "5"}}),
                     client_of("", {{"x-stainless-read-timeout", "600"}}),
                     client_of("", {}, "/b"),
                     identify_client({.target = "/a"}, "other", false),
                     identify_client({.target = "/a"}, "m", true)};
  EXPECT_EQ(ids.size(), 10);
}

}  // namespace
}  // namespace dynamod::inference
