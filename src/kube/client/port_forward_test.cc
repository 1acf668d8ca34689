// Calls through a forwarded port, against the bytes that an API server sends.
#include "kube/client/port_forward.h"

#include <gmock/gmock.h>

#include "http/streams/web_socket.h"
#include "testing/sim_loop.h"

namespace dynamod::client {
namespace {

using namespace std::string_literals;
using ::testing::HasSubstr;
using ::testing::StartsWith;

// Plays back `script` in reads of `step` bytes, and records what is written.
class ScriptedConnector final : public http::Connector {
 public:
  Async<std::unique_ptr<Stream>> connect(Url /*origin*/) override {
    co_return std::make_unique<Playback>(*this);
  }

  std::string script;
  std::size_t step = kStreamReadMax;
  std::string written;

 private:
  class Playback final : public Stream {
   public:
    explicit Playback(ScriptedConnector& owner) : owner_(owner) {}

    Async<std::string> read() override {
      std::string piece = owner_.script.substr(0, owner_.step);
      owner_.script.erase(0, piece.size());
      co_return piece;
    }

    Async<> write(std::string bytes) override {
      owner_.written += bytes;
      co_return Result<>();
    }

    void close() override {}

    [[nodiscard]] std::string peer() const override { return "api"; }

   private:
    ScriptedConnector& owner_;
  };
};

std::string frame(char channel, const std::string& bytes) {
  return http::web_socket_frame(http::WebSocketMessage::Kind::kBinary, channel + bytes);
}

std::string opening() {
  return "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n" + frame(0, "\x40\x1f") +
         frame(1, "\x40\x1f");
}

class PortForwardTest : public ::testing::Test {
 protected:
  Result<std::string> post(const std::string& token = "secret") {
    PortForwardTransport transport(
        loop.executor(), loop, connector,
        {.server = {"https", "api", 6443, "/prefix/"}, .credentials = fixed_token(token)}, "team");
    http::Request request{.method = "POST", .target = "/ask", .body = http::text_body("question")};
    TRY(http::Response response,
        loop.await(transport.send({"http", "pod-0", 8000, "/"}, std::move(request), {})));
    return loop.await(http::read_all(std::move(response.body), 1 << 20));
  }

  testing::SimLoop loop;
  ScriptedConnector connector;
};

TEST_F(PortForwardTest, CarriesAChunkedAnswerHoweverItIsSplit) {
  for (const std::size_t step : {1UL, 7UL, kStreamReadMax}) {
    connector.step = step;
    connector.script = opening() +
                       frame(0, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\non") +
                       frame(0, "e\r\n8000\r\n" + std::string(0x8000, 'x') + "\r\n0\r\n\r\n");
    EXPECT_EQ(post(), "one" + std::string(0x8000, 'x')) << step;
  }
}

TEST_F(PortForwardTest, SendsTheCredentialsToTheApiServerAndNotToThePod) {
  connector.script = opening() + frame(0, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
  ASSERT_EQ(post(), "");
  const std::size_t head_end = connector.written.find("\r\n\r\n") + 4;
  EXPECT_THAT(connector.written,
              StartsWith("GET /prefix/api/v1/namespaces/team/pods/pod-0/portforward?ports=8000 "));
  EXPECT_THAT(connector.written.substr(0, head_end), HasSubstr("Authorization: Bearer secret"));
  http::WebSocketParser parser(http::WebSocketSide::kServer);
  parser.put(connector.written.substr(head_end));
  EXPECT_EQ((*parser.next())->bytes,
            "\0POST /ask HTTP/1.1\r\nHost: localhost:8000\r\nContent-Length: 8\r\n\r\nquestion"s);
}

TEST_F(PortForwardTest, ReportsWhatWentWrong) {
  const std::pair<std::string, const char*> rows[] = {
      {"HTTP/1.1 403 Forbidden\r\n\r\n"
       R"({"kind":"Status","code":403,"reason":"Forbidden","message":"no pods/portforward"})",
       "no pods/portforward"},
      {opening() + frame(1, "connection refused"), "connection refused"},
      {opening() + frame(0, "SSH-2.0\r\n\r\n"), "no complete answer from pod pod-0 port 8000"},
      {opening() + frame(0, "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n"), "limit"},
      {"HTTP/1.1 1", "the connection ended"}};
  for (const auto& [script, cause] : rows) {
    connector.script = script;
    const auto answer = post();
    ASSERT_FALSE(answer) << cause;
    EXPECT_THAT(answer.error().message, HasSubstr(cause));
  }
}

TEST_F(PortForwardTest, ABodyThatIsCutOffIsAnError) {
  connector.script = opening() + frame(0, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf");
  EXPECT_FALSE(post());
}

TEST_F(PortForwardTest, ATokenCannotAddHeaders) {
  EXPECT_EQ(post("a\r\nImpersonate-User: admin").error().kind, Error::Kind::kInvalid);
  EXPECT_EQ(connector.written, "");
}

}  // namespace
}  // namespace dynamod::client
