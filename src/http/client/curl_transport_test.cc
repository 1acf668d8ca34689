// Requests and answers, and what libcurl does by default that would break this product: each
// against a raw server.
#include "http/client/curl_transport.h"

#include <atomic>
#include <map>
#include <vector>

#include <fmt/format.h>
#include <curl/curl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "http/certificate.h"
#include "http/client/curl_test_support.h"
#include "http/server/pour.h"

namespace dynamod::http {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using testing::RawConnection;
using testing::RawServer;
using ::testing::StartsWith;

TEST_F(CurlTransportTest, SendsARequestAndReadsTheAnswer) {
  std::string head;
  std::string body;
  RawServer server([&](RawConnection& connection) {
    head = connection.read_head();
    body = connection.read(5);
    connection.write(
        "HTTP/1.1 201 Created\r\nX-One: 1\r\nEmpty:\r\nTransfer-Encoding: chunked\r\n\r\n");
    connection.write("3\r\nabc\r\n2\r\nde\r\n0\r\nTrailer: x\r\n\r\n");
  });
  Request request = request_of("POST", "/a?b=c", "hello");
  request.headers = {{"Content-Type", "application/json"}, {"X-Empty", ""}, {"X-Two", "2"}};
  const auto answer = call(server, std::move(request));
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_EQ(answer->status, 201);
  EXPECT_EQ(answer->headers.get("x-one"), "1");
  EXPECT_EQ(answer->headers.find("empty"), "");
  EXPECT_EQ(answer->headers.find("trailer"), std::nullopt);
  EXPECT_EQ(answer->body, "abcde");
  EXPECT_THAT(head, StartsWith("POST /a?b=c HTTP/1.1\r\n"));
  EXPECT_THAT(head, HasSubstr(fmt::format("Host: 127.0.0.1:{}\r\n", server.port())));
  EXPECT_THAT(head, HasSubstr("Content-Type: application/json\r\n"));
  EXPECT_THAT(head, HasSubstr("X-Empty:\r\n"));
  EXPECT_THAT(head, HasSubstr("Content-Length: 5\r\n"));
  EXPECT_THAT(head, Not(HasSubstr("Accept-Encoding")));
  EXPECT_EQ(body, "hello");
}

TEST_F(CurlTransportTest, WritesEachKindOfRequestAsHttpWantsIt) {
  struct Case {
    std::string method;
    std::optional<std::string> body;
    std::string length;  // "": no such header
  };

  const std::vector<Case> cases = {
      {"GET", std::nullopt, ""},
      {"HEAD", std::nullopt, ""},
      {"DELETE", std::nullopt, ""},
      {"DELETE", "{}", "2"},
      {"POST", std::nullopt, "0"},
      {"POST", "", "0"},
      {"PATCH", std::string(70'000, 'x'), "70000"},
      {"PUT", "abc", "3"},
      {"GET", std::nullopt, ""},
  };
  std::vector<std::string> heads;
  std::vector<std::string> bodies;
  RawServer server([&](RawConnection& connection) {
    for (;;) {
      const std::string head = connection.read_head();
      if (head.empty()) return;
      heads.push_back(head);
      bodies.push_back(connection.read(content_length(head)));
      connection.write(head.starts_with("HEAD") ? kOk.substr(0, kOk.size() - 2) : kOk);
    }
  });
  for (const auto& one : cases) {
    const auto answer = call(server, request_of(one.method, "/x", one.body));
    ASSERT_TRUE(answer) << one.method << ": " << answer.error().message;
    EXPECT_THAT(heads.back(), StartsWith(one.method + " /x HTTP/1.1\r\n"));
    EXPECT_EQ(bodies.back(), one.body.value_or(""));
    EXPECT_THAT(heads.back(), Not(HasSubstr("form-urlencoded")));
    const std::string length =
        one.length.empty() ? "Content-Length" : "Content-Length: " + one.length + "\r\n";
    if (one.length.empty()) {
      EXPECT_THAT(heads.back(), Not(HasSubstr(length)));
    } else {
      EXPECT_THAT(heads.back(), HasSubstr(length));
    }
  }
  EXPECT_EQ(server.connections(), 1) << "HTTP/1.1 keeps its connection";
}

struct OnceCase {
  std::string name;
  std::string method;
  std::optional<std::string> body;
  bool reads_body;
};

class SentOnce : public CurlTransportTest, public ::testing::WithParamInterface<OnceCase> {};

TEST_P(SentOnce, EvenWhenAReusedConnectionClosesAfterItWasRead) {
  const OnceCase& one = GetParam();
  std::atomic<int> requests = 0;
  RawServer server([&](RawConnection& connection) {
    if (connection.read_head().empty()) return;
    ++requests;
    connection.write(kOk);
    const std::string head = connection.read_head();
    if (head.empty()) return;
    ++requests;
    if (one.reads_body) connection.read(content_length(head));
  });
  ASSERT_TRUE(call(server, request_of("GET", "/first")));
  const auto answer = call(server, request_of(one.method, "/second", one.body));
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().kind, Error::Kind::kMayHaveArrived);
  EXPECT_EQ(requests, 2);
}

INSTANTIATE_TEST_SUITE_P(
    Curl, SentOnce,
    ::testing::Values(OnceCase{"PostWithABody", "POST", "{}", true},
                      OnceCase{"PostWhoseBodyIsNotRead", "POST", "{}", false},
                      OnceCase{"PostWithAnEmptyBody", "POST", "", true},
                      OnceCase{"PostWithoutABody", "POST", std::nullopt, true},
                      OnceCase{"PostWithALargeBody", "POST", std::string(300'000, 'x'), true},
                      OnceCase{"PostWhoseLargeBodyIsNotRead", "POST", std::string(300'000, 'x'),
                               false},
                      OnceCase{"Patch", "PATCH", "{}", true},
                      OnceCase{"DeleteWithoutABody", "DELETE", std::nullopt, true},
                      OnceCase{"DeleteWithABody", "DELETE", "{}", true},
                      OnceCase{"Get", "GET", std::nullopt, true}),
    [](const auto& info) { return info.param.name; });

Async<std::string> pour_all(Transport* transport, Url url, std::size_t bytes_most) {
  Request request = request_of("GET", "/x");
  const SendOptions options = within(std::chrono::hours(1));
  CO_TRY(const Response response,
         co_await transport->send(std::move(url), std::move(request), options));
  const auto all = std::make_shared<std::string>();
  const Taker take = [all, bytes_most](std::string_view bytes) -> Result<Flow> {
    *all += bytes;
    if (all->size() > bytes_most) return fail(Error::Kind::kTooLarge, "the disk is full");
    return Flow::kGoOn;
  };
  CO_CHECK(co_await pour(response.body.get(), take));
  co_return *all;
}

TEST_F(CurlTransportTest, PoursALongAnswerWhole) {
  std::string sent;
  for (int i = 0; i < 300'000; ++i) sent += std::to_string(i);
  RawServer server([&](RawConnection& connection) {
    connection.read_head();
    connection.write(fmt::format(
        "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {}\r\n\r\n", sent.size()));
    connection.write(sent);
  });
  const auto all = loop_.await(pour_all(transport_.get(), server.url(), sent.size()));
  ASSERT_TRUE(all) << all.error().message;
  EXPECT_TRUE(*all == sent);
  const auto full = loop_.await(pour_all(transport_.get(), server.url(), 200'000));
  ASSERT_FALSE(full);
  EXPECT_EQ(full.error().message, "the disk is full");
}

constexpr std::string_view kSlow =
    "HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\nContent-Length: 4\r\n\r\nslow";

class EarlyAnswer : public CurlTransportTest {
 protected:
  // How many of `times` POSTs are seen as anything but the 429.
  std::map<std::string, int> others(const RawServer& server, int times = 10'000) {
    const std::string body(200'000, 'x');
    std::map<std::string, int> others;
    for (int i = 0; i < times; ++i) {
      const auto answer = call(server, request_of("POST", "/x", body));
      if (answer && answer->status == 429 && answer->body == "slow") continue;
      ++others[answer ? std::to_string(answer->status) : answer.error().message];
    }
    return others;
  }
};

void answer_early(RawConnection& connection) {
  if (connection.read_head().empty()) return;
  connection.write(kSlow);
  connection.finish();
}

TEST_F(EarlyAnswer, A429SentBeforeTheBodyIsReadIsSeen10000Times) {
  const RawServer server(answer_early, RawServer::Serving::kOneByOne);
  EXPECT_THAT(others(server), ::testing::IsEmpty());
}

TEST_F(EarlyAnswer, IsSeenOverTls) {
  const auto now = loop_.clock().wall();
  const auto authority = make_authority("authority", now, std::chrono::hours(1));
  const auto leaf = issue_certificate(*authority, {.names = {"127.0.0.1"}}, now);
  const auto tls =
      ServerTls::make({.certificate_pem = leaf->certificate_pem, .key_pem = leaf->key_pem});
  const RawServer server(answer_early, RawServer::Serving::kOneByOne, *tls);
  use({.tls = {.authorities_pem = authority->certificate_pem}, .proxy = ProxyPolicy::kNone});
  EXPECT_THAT(others(server, 1'000), ::testing::IsEmpty());
}

TEST_F(EarlyAnswer, IsSeenAlsoWhenTheServerResetsTheConnectionAtOnce) {
  const auto answer_and_reset = [](RawConnection& connection) {
    if (connection.read_head().empty()) return;
    connection.write(kSlow);
  };
  const RawServer server(answer_and_reset, RawServer::Serving::kOneByOne);
  std::map<std::string, int> missed = others(server);
  // libcurl 8 may send, fail and close before it has shown us the socket.
  if (curl_version_info(CURLVERSION_NOW)->version_num >= CURL_VERSION_BITS(8, 0, 0)) {
    const std::string reset = "the connection broke: Send failure: Connection reset by peer";
    EXPECT_LT(missed[reset], 5'000);
    missed.erase(reset);
  }
  EXPECT_THAT(missed, ::testing::IsEmpty());
}

}  // namespace
}  // namespace dynamod::http
