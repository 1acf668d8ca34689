// Connecting by TCP, or to a Unix socket.
#include "http/client/dialer.h"

#include <utility>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/redirect_error.hpp>

#include "base/text/url.h"
#include "http/server/socket_stream.h"

namespace dynamod::http {

namespace {

// Small writes leave at once. Keep-alive probes end a connection after 30 s if the peer's machine
// has vanished, which a long wait for an answer would never notice.
void tune(TcpSocket& socket) {
  const auto set = [&socket](int level, int name, int value) {
    ::setsockopt(socket.native_handle(), level, name, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 15);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 5);
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
}

class TcpDialer final : public Dialer {
 public:
  explicit TcpDialer(Executor executor) : executor_(std::move(executor)) {}

  Async<std::unique_ptr<Stream>> dial(std::string address, std::uint16_t port) override {
    boost::system::error_code error;
    const auto parsed = net::ip::make_address(address, error);
    if (error) co_return fail(Error::Kind::kInvalid, address + " is no IP address");
    TcpSocket socket(executor_);
    const net::ip::tcp::endpoint peer(parsed, port);
    co_await socket.async_connect(peer,
                                  net::redirect_error(net::use_awaitable_t<Executor>(), error));
    if (error) {
      // A cancelled attempt is reported only if a time limit cancelled it.
      const std::string cause =
          error == net::error::operation_aborted ? "no answer in time" : error.message();
      co_return fail(Error::Kind::kUnavailable,
                     "dial tcp " + join_host_port(address, port) + ": connect: " + cause);
    }
    tune(socket);
    co_return make_tcp_stream(std::move(socket));
  }

 private:
  Executor executor_;
};

class SocketDialer final : public Dialer {
 public:
  SocketDialer(Executor executor, std::string path)
      : executor_(std::move(executor)), path_(std::move(path)) {}

  Async<std::unique_ptr<Stream>> dial(std::string /*address*/, std::uint16_t /*port*/) override {
    using Local = net::local::stream_protocol;
    boost::system::error_code error;
    net::basic_stream_socket<Local, Executor> socket(executor_);
    const Local::endpoint peer(path_);
    co_await socket.async_connect(peer,
                                  net::redirect_error(net::use_awaitable_t<Executor>(), error));
    if (error)
      co_return fail(Error::Kind::kUnavailable, "dial unix " + path_ + ": " + error.message());
    // A connected socket of either kind is read and written alike.
    co_return make_tcp_stream(TcpSocket(executor_, net::ip::tcp::v4(), socket.release()));
  }

 private:
  Executor executor_;
  std::string path_;
};

}  // namespace

std::unique_ptr<Dialer> make_tcp_dialer(Executor executor) {
  return std::make_unique<TcpDialer>(std::move(executor));
}

std::unique_ptr<Dialer> make_socket_dialer(Executor executor, std::string path) {
  return std::make_unique<SocketDialer>(std::move(executor), std::move(path));
}

}  // namespace dynamod::http
