// Unix sockets as Streams.
#include "base/system/process_socket.h"

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/write.hpp>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/system/unique_fd.h"

namespace dynamod::base {

namespace {

using Socket = net::basic_stream_socket<net::local::stream_protocol, Executor>;

// After a cancellation, awaiting this throws. A time limit must not look like the peer's exit.
template <class T>
Async<T> broken(boost::system::error_code error) {
  co_return fail(Error::Kind::kUnavailable, "the connection broke: " + error.message());
}

class LocalStream final : public Stream {
 public:
  LocalStream(Socket socket, std::string peer)
      : socket_(std::move(socket)), peer_(std::move(peer)) {}

  Async<std::string> read() override {
    boost::system::error_code error;
    const std::size_t count = co_await socket_.async_read_some(
        net::buffer(buffer_), net::redirect_error(net::use_awaitable_t<Executor>(), error));
    if (error == net::error::eof) co_return std::string();
    if (error) co_return co_await broken<std::string>(error);
    co_return std::string(buffer_.data(), count);
  }

  Async<> write(std::string bytes) override {
    boost::system::error_code error;
    co_await net::async_write(socket_, net::buffer(bytes),
                              net::redirect_error(net::use_awaitable_t<Executor>(), error));
    if (error) co_return co_await broken<void>(error);
    co_return Result<>{};
  }

  void close() override {
    boost::system::error_code ignored;
    socket_.shutdown(Socket::shutdown_both, ignored);
    socket_.close(ignored);
  }

  [[nodiscard]] std::string peer() const override { return peer_; }

 private:
  Socket socket_;
  std::string peer_;
  std::array<char, kStreamReadMax> buffer_{};
};

std::unexpected<Error> failed(const std::string& path, int code) {
  const auto kind = code == ENOENT ? Error::Kind::kNotFound : Error::Kind::kUnavailable;
  return fail(kind, "connect to " + path + ": " + std::generic_category().message(code));
}

class RealLocalSockets final : public LocalSockets {
 public:
  explicit RealLocalSockets(Executor executor) : executor_(std::move(executor)) {}

  Result<std::unique_ptr<Stream>> connect(const std::string& path) override {
    // The name of a socket has room for 107 bytes: a long folder is named by its descriptor.
    const auto name_at = path.rfind('/') + 1;
    const std::string folder = name_at == 0 ? "." : path.substr(0, name_at);
    const UniqueFd place(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!place.valid()) return failed(path, errno);
    const std::string name =
        "/proc/self/fd/" + std::to_string(place.get()) + "/" + path.substr(name_at);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (name.size() >= sizeof(address.sun_path)) return failed(path, ENAMETOOLONG);
    name.copy(address.sun_path, name.size());
    UniqueFd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!socket.valid() || ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address),
                                     sizeof(address)) != 0) {
      return failed(path, errno);
    }
    Socket stream(executor_, net::local::stream_protocol(), socket.release());
    return std::make_unique<LocalStream>(std::move(stream), path);
  }

 private:
  Executor executor_;
};

}  // namespace

std::unique_ptr<LocalSockets> make_local_sockets(Executor executor) {
  return std::make_unique<RealLocalSockets>(std::move(executor));
}

}  // namespace dynamod::base
