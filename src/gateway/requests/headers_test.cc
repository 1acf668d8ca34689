// Which of a client's headers reach a worker.
#include "gateway/requests/headers.h"

#include <gmock/gmock.h>

namespace dynamod::gateway {
namespace {

TEST(ForwardedHeaders, KeepOnlyEndToEndHeadersWithoutCredentials) {
  for (const auto& [name, is_kept] : {std::pair("Content-Type", true),
                                      {"traceparent", true},
                                      {"anthropic-beta", true},
                                      {"X-Dynamod-Version", true},
                                      {"X-DYNAMOD-URI", false},
                                      {"x-dynamod-", false},
                                      {"Authorization", false},
                                      {"X-Api-Key", false},
                                      {"Cookie", false},
                                      {"Host", false},
                                      {"Accept-Encoding", false},
                                      {"Upgrade", false},
                                      {"Transfer-Encoding", false},
                                      {"X-Hop", false}}) {
    const http::Headers forwarded =
        forwarded_headers({{name, "1"}, {"Connection", "close, x-hop"}});
    EXPECT_EQ(forwarded.fields().size(), is_kept ? 1 : 0) << name;
  }
}

}  // namespace
}  // namespace dynamod::gateway
