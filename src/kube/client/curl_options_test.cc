// Which proxy stands between us and an API server.
#include "kube/client/curl_options.h"

namespace dynamod::client {
namespace {

TEST(CurlOptions, TakeTheProxyThatKubectlTakes) {
  using enum http::ProxyPolicy;

  struct Case {
    const char* server;
    const char* proxy_url;
    http::ProxyPolicy proxy;
  };

  const Case cases[] = {
      {"https://api.example.org", "", kEnvironment},
      {"https://10.0.0.1:6443", "", kEnvironment},
      {"https://10.0.0.1:6443", "http://proxy:3128", kFixed},
      {"https://localhost:6443", "", kNone},
      {"https://127.0.0.1:6443", "", kNone},
      {"https://[::1]:6443", "", kNone},
      {"https://127.0.0.1:6443", "http://proxy:3128", kFixed},
  };
  for (const auto& c : cases) {
    ClusterAccess access;
    access.server = *parse_url(c.server);
    access.proxy_url = c.proxy_url;
    const http::CurlOptions options = curl_options(access);
    EXPECT_EQ(options.proxy, c.proxy) << c.server << " " << c.proxy_url;
    EXPECT_EQ(options.proxy_url, c.proxy_url);
  }
}

}  // namespace
}  // namespace dynamod::client
