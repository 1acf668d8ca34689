// Exec over WebSocket: the first byte of each message is its channel (kubectl, the Python client).
#include <optional>
#include <utility>

#include "base/document/json.h"
#include "http/streams/web_socket.h"
#include "local/apiserver/streams/exec_upgrade.h"

namespace dynamod::apiserver {

namespace {

using http::WebSocket;
using http::WebSocketMessage;

constexpr char kCloseChannel = '\xff';  // v5: the next byte is the channel that ends
// Go's client gives up when it hears nothing for 61 s. Its own pings wait behind its stdin while
// the process does not read that, so a sign of life is sent unasked.
constexpr Duration kHeartbeat = std::chrono::seconds(20);

class WebSocketExec final : public ExecUpgrade {
 public:
  WebSocketExec(StreamDoors doors, const std::string& protocol, ExecStreams streams,
                std::unique_ptr<kube::ExecSession> session)
      : ExecUpgrade(std::move(doors), streams, std::move(session)),
        ends_channels_(protocol == "v5.channel.k8s.io"),
        tells_status_(protocol.starts_with('v')) {}

 private:
  Async<> begin(std::unique_ptr<Stream> stream) override {
    socket_.emplace(doors_.executor, std::move(stream));
    // An empty message tells the client that it is connected.
    Channel first = Channel::kError;
    if (streams_.has_stderr) first = Channel::kStderr;
    if (streams_.has_stdout) first = Channel::kStdout;
    CO_CHECK(co_await send(first, ""));
    tasks_.spawn("exec input", read_all());
    tasks_.spawn("exec heartbeat", beat());
    co_return Result<>();
  }

  Async<> send(Channel channel, std::string bytes) override {
    bytes.insert(bytes.begin(), static_cast<char>(channel));
    return socket_->write(WebSocketMessage::Kind::kBinary, std::move(bytes));
  }

  Async<> end(std::string status) override {
    // The oldest protocol has the bare message, and nothing for success.
    if (tells_status_) {
      CO_CHECK(co_await send(Channel::kError, std::move(status)));
    } else if (status.contains(R"("Failure")")) {
      const auto value = decode_json(status);
      std::string message(value->at("message").as_string());
      CO_CHECK(co_await send(Channel::kError, std::move(message)));
    }
    co_return co_await socket_->close(http::kWebSocketNormalClosure, "");
  }

  Async<> read_all() {
    for (;;) {
      const Result<std::optional<WebSocketMessage>> message = co_await socket_->read();
      if (!message || !*message) break;
      const std::string& bytes = (*message)->bytes;
      if (bytes.empty()) continue;
      if (bytes[0] == static_cast<char>(Channel::kStdin)) {
        std::string input = bytes.substr(1);
        co_await stdin_.push(std::move(input));
      } else if (bytes[0] == static_cast<char>(Channel::kResize)) {
        resize(std::string_view(bytes).substr(1));
      } else if (ends_channels_ && bytes[0] == kCloseChannel && bytes.size() == 2 &&
                 bytes[1] == static_cast<char>(Channel::kStdin)) {
        stdin_.end();
      }
    }
    socket_->abort();  // which ends run()
    co_return Result<>();
  }

  Async<> beat() {
    for (;;) {
      co_await doors_.clock.sleep_for(kHeartbeat);
      CO_CHECK(co_await socket_->write(WebSocketMessage::Kind::kPong, ""));
    }
  }

  std::optional<WebSocket> socket_;
  bool ends_channels_;
  bool tells_status_;
};

}  // namespace

std::unique_ptr<http::Upgrade> make_web_socket_exec(StreamDoors doors, const std::string& protocol,
                                                    ExecStreams streams,
                                                    std::unique_ptr<kube::ExecSession> session) {
  return std::make_unique<WebSocketExec>(std::move(doors), protocol, streams, std::move(session));
}

}  // namespace dynamod::apiserver
