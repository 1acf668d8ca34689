// One forwarded connection is copied both ways by two tasks, whatever carries it.
#include "local/apiserver/streams/port_forward.h"

#include <array>
#include <charconv>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/task_group.h"
#include "http/streams/byte_queue.h"
#include "http/streams/spdy_session.h"
#include "http/streams/web_socket.h"

namespace dynamod::apiserver {

namespace {

using http::SpdySession;
using http::SpdyStream;
using http::WebSocket;
using http::WebSocketMessage;

constexpr std::string_view kTunnelProtocol = "SPDY/3.1+portforward.k8s.io";
constexpr std::array<std::string_view, 2> kForwardWebSocketProtocols = {kTunnelProtocol,
                                                                        "v4.channel.k8s.io"};
constexpr std::array<std::string_view, 1> kForwardSpdyProtocols = {"portforward.k8s.io"};
constexpr std::size_t kInputBytesMax = std::size_t{1} << 20;  // of one port, that wait for the pod

// The client's end of one forwarded connection.
class ClientEnd {
 public:
  virtual ~ClientEnd() = default;
  // "" when the client sends no more.
  [[nodiscard]] virtual Task<std::string> read() = 0;
  [[nodiscard]] virtual Async<> write(std::string bytes) = 0;
  // The pod sends no more; `error` says why it never did, or is "".
  [[nodiscard]] virtual Async<> finish(std::string error) = 0;
  virtual void abandon() = 0;  // the pod takes no more
  [[nodiscard]] virtual bool is_gone() const = 0;
};

struct Forwarded {
  std::unique_ptr<ClientEnd> client;
  std::unique_ptr<Stream> pod;
};

Async<> copy_to_pod(std::shared_ptr<Forwarded> both) {
  for (;;) {
    std::string bytes = co_await both->client->read();
    if (bytes.empty()) break;
    const Result<> written = co_await both->pod->write(std::move(bytes));
    if (!written) {
      both->client->abandon();
      co_return Result<>();
    }
  }
  if (both->client->is_gone()) {
    both->pod->close();
  } else {
    both->pod->close_write();
  }
  co_return Result<>();
}

Async<> copy_to_client(std::shared_ptr<Forwarded> both) {
  for (;;) {
    Result<std::string> bytes = co_await both->pod->read();
    if (!bytes || bytes->empty()) break;
    const Result<> written = co_await both->client->write(*std::move(bytes));
    if (!written) break;
  }
  both->pod->close();
  both->client->abandon();
  co_return co_await both->client->finish("");
}

class PortForward : public http::Upgrade {
 public:
  Task<> stop() final { co_await tasks_.stop(); }

 protected:
  PortForward(StreamDoors doors, kube::PodStreams& pods, kube::ObjectKey pod)
      : doors_(std::move(doors)), pods_(pods), pod_(std::move(pod)), tasks_(doors_.executor) {}

  // To the end of the connection.
  Async<> forward(std::uint16_t port, std::unique_ptr<ClientEnd> client) {
    Result<std::unique_ptr<Stream>> connected = co_await pods_.connect(pod_, port);
    if (!connected) {
      client->abandon();
      co_return co_await client->finish(fmt::format("error forwarding port {} to pod {}, uid : {}",
                                                    port, pod_.name, connected.error().message));
    }
    const auto both = std::make_shared<Forwarded>(std::move(client), *std::move(connected));
    tasks_.spawn("port-forward to the pod", copy_to_pod(both));
    co_return co_await copy_to_client(both);
  }

  StreamDoors doors_;

 private:
  kube::PodStreams& pods_;
  kube::ObjectKey pod_;

 protected:
  TaskGroup tasks_;
};

// --- SPDY: two streams for each connection ---

class SpdyEnd final : public ClientEnd {
 public:
  SpdyEnd(std::shared_ptr<SpdyStream> data, std::shared_ptr<SpdyStream> errors)
      : data_(std::move(data)), errors_(std::move(errors)) {}

  Task<std::string> read() override { return data_->read(); }

  Async<> write(std::string bytes) override { return data_->write(std::move(bytes)); }

  Async<> finish(std::string error) override {
    if (!error.empty()) CO_CHECK(co_await errors_->write(std::move(error)));
    CO_CHECK(co_await data_->finish());
    co_return co_await errors_->finish();
  }

  void abandon() override { data_->abandon(); }

  [[nodiscard]] bool is_gone() const override { return data_->was_reset(); }

 private:
  std::shared_ptr<SpdyStream> data_;
  std::shared_ptr<SpdyStream> errors_;
};

// The bytes of all binary messages of a WebSocket.
class Tunnel final : public Stream {
 public:
  Tunnel(const Executor& executor, std::unique_ptr<Stream> stream)
      : socket_(executor, std::move(stream)) {}

  Async<std::string> read() override {
    while (input_.empty()) {
      CO_TRY(std::optional<WebSocketMessage> message, co_await socket_.read());
      if (!message) co_return std::string();
      input_ = std::move(message->bytes);
    }
    std::string piece = input_.substr(0, kStreamReadMax);
    input_.erase(0, piece.size());
    co_return piece;
  }

  Async<> write(std::string bytes) override {
    return socket_.write(WebSocketMessage::Kind::kBinary, std::move(bytes));
  }

  void close() override { socket_.abort(); }

  [[nodiscard]] std::string peer() const override { return socket_.peer(); }

 private:
  WebSocket socket_;
  std::string input_;
};

class SpdyPortForward final : public PortForward {
 public:
  SpdyPortForward(StreamDoors doors, bool in_web_socket, kube::PodStreams& pods,
                  kube::ObjectKey pod)
      : PortForward(std::move(doors), pods, std::move(pod)), in_web_socket_(in_web_socket) {}

  Async<> run(std::unique_ptr<Stream> stream) override {
    stream_ = in_web_socket_ ? std::make_unique<Tunnel>(doors_.executor, std::move(stream))
                             : std::move(stream);
    spdy_.emplace(doors_.executor, *stream_);
    for (;;) {
      CO_TRY(std::shared_ptr<SpdyStream> opened, co_await spdy_->accept());
      if (!opened) co_return Result<>();
      take(std::move(opened));
    }
  }

 private:
  // Both streams of a connection name its request; the data stream comes last.
  void take(std::shared_ptr<SpdyStream> stream) {
    const std::string request = stream->headers().get("requestid");
    if (stream->headers().get("streamtype") == "error") {
      stream->abandon();
      if (waiting_.size() < kWaitingMax) waiting_[request] = std::move(stream);
      return;
    }
    const std::string text = stream->headers().get("port");
    std::uint16_t port = 0;
    std::from_chars(text.data(), text.data() + text.size(), port);
    const auto errors = waiting_.find(request);
    if (errors == waiting_.end()) {
      tasks_.spawn("port-forward refusal", refuse(std::move(stream)));
      return;
    }
    auto client = std::make_unique<SpdyEnd>(std::move(stream), std::move(errors->second));
    waiting_.erase(errors);
    tasks_.spawn("port-forward", forward(port, std::move(client)));
  }

  static Async<> refuse(std::shared_ptr<SpdyStream> stream) {
    stream->abandon();
    co_return co_await stream->finish();
  }

  static constexpr std::size_t kWaitingMax = 1024;  // error streams whose data stream never comes

  bool in_web_socket_;
  std::unique_ptr<Stream> stream_;
  std::optional<SpdySession> spdy_;
  std::map<std::string, std::shared_ptr<SpdyStream>> waiting_;
};

// --- WebSocket channels: data and errors of the first port, of the second, ... ---

class ChannelEnd final : public ClientEnd {
 public:
  ChannelEnd(WebSocket& socket, std::uint8_t channel, std::shared_ptr<http::ByteQueue> input)
      : socket_(socket), channel_(channel), input_(std::move(input)) {}

  Task<std::string> read() override { return input_->pop(); }

  Async<> write(std::string bytes) override { return send(channel_, std::move(bytes)); }

  // There is no sign for the end of one channel: the connection ends with the last one.
  Async<> finish(std::string error) override {
    if (!error.empty())
      CO_CHECK(co_await send(static_cast<std::uint8_t>(channel_ + 1), std::move(error)));
    co_return Result<>();
  }

  void abandon() override { input_->abandon(); }

  [[nodiscard]] bool is_gone() const override { return true; }

  // What the client expects first on both channels.
  Async<> say_port(std::uint16_t port) {
    const std::string number{static_cast<char>(port & 0xff), static_cast<char>(port >> 8)};
    CO_CHECK(co_await send(channel_, number));
    co_return co_await send(static_cast<std::uint8_t>(channel_ + 1), number);
  }

 private:
  Async<> send(std::uint8_t channel, std::string bytes) {
    bytes.insert(bytes.begin(), static_cast<char>(channel));
    return socket_.write(WebSocketMessage::Kind::kBinary, std::move(bytes));
  }

  WebSocket& socket_;
  std::uint8_t channel_;
  std::shared_ptr<http::ByteQueue> input_;
};

class ChannelPortForward final : public PortForward {
 public:
  ChannelPortForward(StreamDoors doors, kube::PodStreams& pods, kube::ObjectKey pod,
                     std::vector<std::uint16_t> ports)
      : PortForward(std::move(doors), pods, std::move(pod)), ports_(std::move(ports)) {}

  Async<> run(std::unique_ptr<Stream> stream) override {
    socket_.emplace(doors_.executor, std::move(stream));
    open_ = ports_.size();
    for (const std::uint16_t port : ports_) {
      auto input = std::make_shared<http::ByteQueue>(doors_.executor, kInputBytesMax);
      const auto channel = static_cast<std::uint8_t>(2 * inputs_.size());
      inputs_.push_back(input);
      auto client = std::make_unique<ChannelEnd>(*socket_, channel, std::move(input));
      CO_CHECK(co_await client->say_port(port));
      tasks_.spawn("port-forward", forward_one(port, std::move(client)));
    }
    for (;;) {
      CO_TRY(std::optional<WebSocketMessage> message, co_await socket_->read());
      if (!message) break;
      if (message->bytes.empty()) continue;
      const auto channel = static_cast<std::uint8_t>(message->bytes[0]);
      if (channel % 2 != 0 || channel / 2U >= inputs_.size()) continue;
      message->bytes.erase(0, 1);
      co_await inputs_[channel / 2U]->push(std::move(message->bytes));
    }
    for (const auto& input : inputs_) input->end();
    co_return Result<>();
  }

 private:
  Async<> forward_one(std::uint16_t port, std::unique_ptr<ClientEnd> client) {
    const Result<> ended = co_await forward(port, std::move(client));
    if (--open_ == 0) CO_CHECK(co_await socket_->close(http::kWebSocketNormalClosure, ""));
    co_return ended;
  }

  std::vector<std::uint16_t> ports_;
  std::optional<WebSocket> socket_;
  std::vector<std::shared_ptr<http::ByteQueue>> inputs_;
  std::size_t open_ = 0;
};

}  // namespace

Result<StreamWire> choose_port_forward_wire(const http::Headers& headers) {
  return choose_wire(headers, kForwardWebSocketProtocols, kForwardSpdyProtocols);
}

std::unique_ptr<http::Upgrade> make_port_forward(StreamDoors doors, const StreamWire& wire,
                                                 kube::PodStreams& pods, kube::ObjectKey pod,
                                                 std::vector<std::uint16_t> ports) {
  const bool in_web_socket = wire.kind == StreamWire::Kind::kWebSocket;
  if (!in_web_socket || wire.protocol == kTunnelProtocol) {
    return std::make_unique<SpdyPortForward>(std::move(doors), in_web_socket, pods, std::move(pod));
  }
  return std::make_unique<ChannelPortForward>(std::move(doors), pods, std::move(pod),
                                              std::move(ports));
}

}  // namespace dynamod::apiserver
