// SendOptions::permits_address on real sockets. Every peer and proxy is a loopback server of the
// test.
#include <vector>

#include "http/client/curl_test_support.h"

namespace dynamod::http {
namespace {

class CurlAddress : public CurlTransportTest {
 protected:
  // The first `permitted` questions are answered with yes, all later ones with no.
  Result<Answer> get(const Url& url, std::size_t permitted) {
    asked_.clear();
    SendOptions options = within(std::chrono::hours(1));
    options.permits_address = [this, permitted](std::string_view address) {
      asked_.emplace_back(address);
      return asked_.size() <= permitted && address == "127.0.0.1";
    };
    return call(url, request_of("GET", "/"), options);
  }

  [[nodiscard]] Url peer(const char* host) const {
    Url url = server_.url();
    url.host = host;
    return url;
  }

  static bool is_refused(const Result<Answer>& answer) {
    return !answer && answer.error().kind == Error::Kind::kForbidden &&
           !answer.error().message.contains("127");
  }

  static constexpr std::size_t kAlways = 100;
  std::vector<std::string> asked_;
  testing::RawServer server_{answer_all};
};

TEST_F(CurlAddress, APermittedAddressIsReachedAndItsConnectionReused) {
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(get(peer("localhost"), kAlways));
  EXPECT_EQ(server_.connections(), 1);
}

// The host passes its own check, as a name does; what it resolves to is refused.
TEST_F(CurlAddress, TheResolvedAddressIsJudgedBeforeConnecting) {
  EXPECT_TRUE(is_refused(get(peer("localhost"), 1)));
  EXPECT_GT(asked_.size(), 1);
  EXPECT_TRUE(call(server_, request_of("GET", "/")));
  EXPECT_EQ(server_.connections(), 1);
}

TEST_F(CurlAddress, AnotherRequestsConnectionIsJudgedBeforeItIsReused) {
  ASSERT_TRUE(call(server_, request_of("GET", "/")));
  EXPECT_TRUE(is_refused(get(server_.url(), 1)));
  EXPECT_THAT(asked_, ::testing::ElementsAre("127.0.0.1", "127.0.0.1"));
  EXPECT_EQ(server_.connections(), 1);
}

TEST_F(CurlAddress, TheCheckDoesNotOutliveItsRequest) {
  ASSERT_TRUE(get(server_.url(), kAlways));
  asked_.clear();
  const testing::RawServer other(answer_all);
  EXPECT_TRUE(call(other, request_of("GET", "/")));
  EXPECT_TRUE(asked_.empty());
}

TEST_F(CurlAddress, AProxysOwnAddressIsNotJudged) {
  const testing::RawServer proxy(answer_all);
  use({.proxy = ProxyPolicy::kFixed, .proxy_url = proxy.url().origin()});
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(get(peer("models.invalid"), 0));
  EXPECT_EQ(proxy.connections(), 1);
}

TEST_F(CurlAddress, NoSpellingOfAForbiddenAddressIsPassedToAProxy) {
  const testing::RawServer proxy(answer_all);
  use({.proxy = ProxyPolicy::kFixed, .proxy_url = proxy.url().origin()});
  for (const char* host : {"127.0.0.1", "127.0.0.1.", "127.1", "2130706433", "0x7f.1", "0177.0.0.1",
                           "localhost", "localhost.", "a.localhost", "::ffff:127.0.0.1"}) {
    EXPECT_TRUE(is_refused(get(peer(host), 0))) << host;
    EXPECT_THAT(asked_, ::testing::ElementsAre(::testing::EndsWith("127.0.0.1"))) << host;
  }
  EXPECT_EQ(proxy.connections() + server_.connections(), 0);
}

}  // namespace
}  // namespace dynamod::http
