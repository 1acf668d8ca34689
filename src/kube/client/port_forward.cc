// The WebSocket form of port-forward: each message starts with a channel number, 0 for data and 1
// for errors, and the first message of each channel repeats the port.
#include "kube/client/port_forward.h"

#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "base/with_timeout.h"
#include "http/streams/stream_call.h"
#include "http/streams/web_socket.h"
#include "kube/pod.h"
#include "kube/wire/api_error.h"

namespace dynamod::client {

namespace {

constexpr const char* kChannelProtocol = "v4.channel.k8s.io";
constexpr char kDataChannel = 0;
constexpr char kErrorChannel = 1;
constexpr std::size_t kPortBytes = 2;
constexpr std::size_t kRefusalBytesMax = std::size_t{64} << 10;
constexpr Duration kDefaultHeadLimit = std::chrono::minutes(1);

class ForwardedPort final : public Stream {
 public:
  ForwardedPort(const Executor& executor, std::unique_ptr<Stream> upgraded, std::string name)
      : socket_(executor, std::move(upgraded), http::WebSocketSide::kClient),
        name_(std::move(name)) {}

  Async<std::string> read() override {
    while (offset_ == message_.size()) {
      CO_TRY(std::optional<http::WebSocketMessage> message, co_await socket_.read());
      if (!message) co_return std::string();
      CO_CHECK(accept(std::move(message->bytes)));
    }
    std::string piece = message_.substr(offset_, kStreamReadMax);
    offset_ += piece.size();
    co_return piece;
  }

  Async<> write(std::string bytes) override {
    for (std::size_t sent = 0; sent < bytes.size(); sent += kStreamReadMax) {
      std::string message = kDataChannel + bytes.substr(sent, kStreamReadMax);
      CO_CHECK(co_await socket_.write(http::WebSocketMessage::Kind::kBinary, std::move(message)));
    }
    co_return Result<>();
  }

  void close() override { socket_.abort(); }

  [[nodiscard]] std::string peer() const override { return name_; }

 private:
  Result<> accept(std::string message) {
    if (message.empty() || (message[0] != kDataChannel && message[0] != kErrorChannel)) return {};
    const bool is_error = message[0] == kErrorChannel;
    const bool had_port = std::exchange(had_port_.at(is_error ? 1 : 0), true);
    const std::size_t start = std::min(message.size(), had_port ? 1 : 1 + kPortBytes);
    if (is_error && start < message.size())
      return fail(Error::Kind::kUnavailable, message.substr(start, kube::kStatusTextMax));
    message_ = std::move(message);
    offset_ = start;
    return {};
  }

  http::WebSocket socket_;
  std::string name_;
  std::array<bool, 2> had_port_{};
  std::string message_;
  std::size_t offset_ = 0;  // The first unread byte of message_ is at this offset.
};

}  // namespace

PortForwardTransport::PortForwardTransport(Executor executor, Clock& clock,
                                           http::Connector& connector, ClusterAccess access,
                                           std::string ns, http::Headers api_headers)
    : executor_(std::move(executor)),
      clock_(clock),
      connector_(connector),
      access_(std::move(access)),
      ns_(std::move(ns)),
      api_headers_(std::move(api_headers)) {}

Async<http::Response> PortForwardTransport::send(Url peer, http::Request request,
                                                 http::SendOptions options) {
  const std::string what = "pod " + peer.host;
  return with_timeout(clock_, options.head_limit.value_or(kDefaultHeadLimit), what,
                      call(std::move(peer), std::move(request)));
}

Async<http::Response> PortForwardTransport::call(Url peer, http::Request request) {
  CO_TRY(std::unique_ptr<Stream> stream, co_await open(peer.host, peer.port));
  request.headers.set("Host", join_host_port("localhost", peer.port));
  CO_TRY(http::StreamAnswer answer,
         co_await http::call_over(std::move(stream), std::move(request)));
  co_return std::move(answer.response);
}

Async<std::unique_ptr<Stream>> PortForwardTransport::open(std::string pod, std::uint16_t port) {
  const kube::ObjectKey key{ns_, std::move(pod)};
  std::string prefix = access_.server.target;
  if (prefix.ends_with('/')) prefix.pop_back();
  // The key only has to differ from what a cache on the way has seen.
  const std::string nonce = sha256(std::to_string(clock_.wall().time_since_epoch().count()));
  http::Request request{
      .target = fmt::format("{}{}?ports={}", prefix,
                            kube::Pod::kType.object_path(key, "portforward"), port),
      .headers = {{"Host", join_host_port(access_.server.host, access_.server.port)},
                  {"User-Agent", "dynamod"},
                  {"Connection", "Upgrade"},
                  {"Upgrade", "websocket"},
                  {"Sec-WebSocket-Version", "13"},
                  {"Sec-WebSocket-Key", encode_base64(nonce.substr(0, 16))},
                  {"Sec-WebSocket-Protocol", kChannelProtocol}}};
  for (const auto& [name, value] : api_headers_.fields()) request.headers.add(name, value);
  CO_TRY(std::string authorization, co_await access_.credentials->authorization());
  if (!authorization.empty()) request.headers.add("Authorization", std::move(authorization));

  CO_TRY(std::unique_ptr<Stream> stream, co_await connector_.connect(access_.server));
  CO_TRY(http::StreamAnswer answer,
         co_await http::call_over(std::move(stream), std::move(request)));
  if (answer.upgraded) {
    co_return std::make_unique<ForwardedPort>(executor_, std::move(answer.upgraded),
                                              fmt::format("pod {} port {}", key.name, port));
  }
  const auto text = co_await http::read_all(std::move(answer.response.body), kRefusalBytesMax);
  const std::string body = text.value_or("");
  co_return std::unexpected(
      kube::api_error(kube::call_text("port-forward", kube::Pod::kType, key),
                      {.http_status = answer.response.status, .body = body, .retry_after = ""}));
}

}  // namespace dynamod::client
