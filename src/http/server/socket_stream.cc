// Asio's sockets and SSL streams behind base::Stream. Asio's own SSL code is compiled here, once.
#include "http/server/socket_stream.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <utility>

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/ssl/impl/src.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/broadcast.h"
#include "base/text/url.h"
#include "http/openssl.h"
#include "http/pool/read_gatherer.h"
#include "http/server/tls_context.h"

namespace dynamod::http {

namespace {

// These two bound how long a writer with a fast peer keeps other connections waiting.
constexpr unsigned kWritesPerTurnMax = 16;
constexpr std::size_t kDirectWriteBytesMax = std::size_t{32} << 10;

// co_await that gives its error instead of throwing it.
auto into(boost::system::error_code& error) {
  return net::redirect_error(net::use_awaitable_t<Executor>(), error);
}

Error broken(const boost::system::error_code& error) {
  return {Error::Kind::kUnavailable, "the connection broke: " + error.message()};
}

// An end that the peer did not announce in TLS is an end as well: HTTP has its own lengths.
bool is_end(const boost::system::error_code& error) {
  return error == net::error::eof || error == net::ssl::error::stream_truncated;
}

std::string peer_of(const TcpSocket& socket) {
  boost::system::error_code error;
  const auto endpoint = socket.remote_endpoint(error);
  const int family = endpoint.data()->sa_family;
  return error || family == AF_UNIX ? std::string() : to_text(endpoint);
}

void close_socket(TcpSocket& socket) {
  boost::system::error_code ignored;
  socket.shutdown(TcpSocket::shutdown_both, ignored);
  socket.close(ignored);
}

template <class AsioStream>
Async<std::string> read_from(AsioStream* stream, std::array<char, kStreamReadMax>* buffer) {
  boost::system::error_code error;
  const std::size_t count = co_await stream->async_read_some(net::buffer(*buffer), into(error));
  if (is_end(error)) co_return std::string();
  if (error) co_return std::unexpected(broken(error));
  co_return std::string(buffer->data(), count);
}

template <class AsioStream>
Async<> write_to(AsioStream* stream, std::string bytes) {
  boost::system::error_code error;
  co_await net::async_write(*stream, net::buffer(bytes), into(error));
  if (error) co_return std::unexpected(broken(error));
  co_return Result<>{};
}

class TcpStream final : public Stream, private ReadGatherer::Socket {
 public:
  explicit TcpStream(TcpSocket socket) : socket_(std::move(socket)), peer_(peer_of(socket_)) {}

  Async<std::string> read() override {
    std::string bytes;
    const auto keep = [&bytes](std::string_view received) { bytes = received; };
    while (bytes.empty() && !read_error_) {
      boost::system::error_code error;
      co_await socket_.async_wait(TcpSocket::wait_read, into(error));
      if (error) co_return std::unexpected(broken(error));
      receive(socket_.native_handle(), keep);
    }
    if (read_error_ && !is_end(read_error_)) co_return std::unexpected(broken(read_error_));
    co_return bytes;
  }

  // No coroutine resumes until the end.
  Async<bool> read_while(std::function<bool(std::string_view)> take) override {
    Reading reading{std::move(take)};
    reading_ = &reading;
    read_next();
    while (!reading.end) co_await reading.ended.wait();
    if (*reading.end && !is_end(*reading.end)) co_return std::unexpected(broken(*reading.end));
    co_return is_end(*reading.end);
  }

  std::size_t try_write(std::string_view bytes) override {
    const ssize_t sent =
        ::send(socket_.native_handle(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    return sent > 0 ? static_cast<std::size_t>(sent) : 0;
  }

  // Most writes fit the socket's buffer and need no turn of the event loop. The rest, and errors,
  // go through Asio.
  Async<> write(std::string bytes) override {
    resume_reads();
    if (++writes_ % kWritesPerTurnMax != 0 && bytes.size() <= kDirectWriteBytesMax) {
      bytes.erase(0, try_write(bytes));
      if (bytes.empty()) co_return Result<>{};
    }
    co_return co_await write_to(&socket_, std::move(bytes));
  }

  void close_write() override {
    boost::system::error_code ignored;
    socket_.shutdown(TcpSocket::shutdown_send, ignored);
  }

  void close() override {
    resume_reads();
    close_socket(socket_);
  }

  void gather_reads(ReadGatherer* gatherer) {
    resume_reads();
    gatherer_ = gatherer;
  }

  [[nodiscard]] std::string peer() const override { return peer_; }

  [[nodiscard]] int descriptor() { return socket_.native_handle(); }

 private:
  struct Reading {
    std::function<bool(std::string_view)> take;
    std::optional<boost::system::error_code> end = std::nullopt;  // no error: `take` has had enough
    Broadcast ended = {};
  };

  void read_next() {
    if (read_error_) return finish(read_error_);
    socket_.async_wait(TcpSocket::wait_read, [this](boost::system::error_code error) {
      if (error || !pass_on(socket_.native_handle())) return finish(error);
      if (gatherer_ == nullptr || !gatherer_->note_read() || !leave_loop()) read_next();
    });
  }

  void finish(boost::system::error_code error) {
    reading_->end = error;
    std::exchange(reading_, nullptr)->ended.notify_all();
  }

  // Asio watches each socket that it has, whether or not a read waits.
  bool leave_loop() {
    boost::system::error_code error;
    protocol_ = socket_.local_endpoint(error).protocol();
    if (error || read_error_ || !gatherer_->add(socket_.native_handle(), *this)) return false;
    gathered_ = socket_.release(error);
    return true;
  }

  // Returns false if the socket had not left it.
  bool rejoin_loop() {
    if (gathered_ < 0) return false;
    const int descriptor = std::exchange(gathered_, -1);
    gatherer_->remove(descriptor, *this);
    boost::system::error_code error;
    socket_.assign(protocol_, descriptor, error);
    if (error) ::close(descriptor);
    return true;
  }

  void resume_reads() {
    if (rejoin_loop() && !is_taking_) read_next();
  }

  void on_calm() override { resume_reads(); }

  // The taker may close the stream.
  void on_readable() override {
    is_taking_ = true;
    const bool wants_more = pass_on(gathered_);
    is_taking_ = false;
    if (wants_more && gathered_ >= 0 && !read_error_) return;
    (void)rejoin_loop();
    wants_more ? read_next() : finish({});
  }

  // Gives the taker what has arrived. Returns false if it has had enough.
  bool pass_on(int descriptor) {
    bool wants_more = true;
    receive(descriptor, [&](std::string_view bytes) { wants_more = reading_->take(bytes); });
    return wants_more;
  }

  // Calls `use` with the bytes that have arrived, if any, or sets read_error_. They are on the
  // stack, which all connections of a thread share. Inlining would move them into a coroutine's
  // frame.
  template <class Use>
  [[gnu::noinline]] void receive(int descriptor, const Use& use) {
    std::array<char, kStreamReadMax> bytes;
    const ssize_t count = ::recv(descriptor, bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (count > 0) return use(std::string_view(bytes.data(), static_cast<std::size_t>(count)));
    if (count == 0) {
      read_error_ = net::error::eof;
    } else if (errno != EAGAIN && errno != EINTR) {
      read_error_.assign(errno, boost::system::system_category());
    }
  }

  TcpSocket socket_;
  std::string peer_;
  unsigned writes_ = 0;
  Reading* reading_ = nullptr;  // while read_while() runs
  ReadGatherer* gatherer_ = nullptr;
  int gathered_ = -1;  // the descriptor, while the gatherer has it in place of socket_
  net::ip::tcp protocol_ = net::ip::tcp::v4();
  bool is_taking_ = false;
  boost::system::error_code read_error_;  // the kernel reports it only once
};

class TlsStream final : public Stream {
 public:
  TlsStream(TcpSocket socket, std::shared_ptr<ServerTls::Context> context)
      : context_(std::move(context)),
        stream_(std::move(socket), context_->ssl),
        peer_(peer_of(stream_.next_layer())) {}

  Async<std::string> read() override {
    CO_CHECK(co_await shake_hands());
    co_return co_await read_from(&stream_, &buffer_);
  }

  Async<> write(std::string bytes) override {
    CO_CHECK(co_await shake_hands());
    co_return co_await write_to(&stream_, std::move(bytes));
  }

  void close() override { close_socket(stream_.next_layer()); }

  [[nodiscard]] std::string peer() const override { return peer_; }

  [[nodiscard]] std::vector<std::string> peer_certificates_pem() const override {
    SSL* const ssl =
        const_cast<net::ssl::stream<TcpSocket>&>(stream_).native_handle();  // only read
    const X509Ptr first(SSL_get1_peer_certificate(ssl));
    if (!first || SSL_get_verify_result(ssl) != X509_V_OK) return {};
    std::vector<std::string> certificates = {to_pem(*first)};
    const STACK_OF(X509)* const chain = SSL_get_peer_cert_chain(ssl);
    for (int i = 0; chain && i < sk_X509_num(chain); ++i)
      certificates.push_back(to_pem(*sk_X509_value(chain, i)));
    return certificates;
  }

 private:
  Async<> shake_hands() {
    if (shaken_) co_return Result<>{};
    boost::system::error_code error;
    co_await stream_.async_handshake(net::ssl::stream_base::server, into(error));
    if (error)
      co_return fail(Error::Kind::kUnavailable, "the TLS handshake failed: " + error.message());
    shaken_ = true;
    co_return Result<>{};
  }

  std::shared_ptr<ServerTls::Context> context_;
  net::ssl::stream<TcpSocket> stream_;
  std::string peer_;
  std::array<char, kStreamReadMax> buffer_;
  bool shaken_ = false;
};

}  // namespace

std::unique_ptr<Stream> make_tcp_stream(TcpSocket socket) {
  return std::make_unique<TcpStream>(std::move(socket));
}

std::unique_ptr<Stream> make_tls_stream(TcpSocket socket,
                                        std::shared_ptr<ServerTls::Context> context) {
  return std::make_unique<TlsStream>(std::move(socket), std::move(context));
}

bool has_unacknowledged_bytes(Stream& stream) {
  auto* const tcp = dynamic_cast<TcpStream*>(&stream);
  int count = 0;
  return tcp != nullptr && ::ioctl(tcp->descriptor(), SIOCOUTQ, &count) == 0 && count > 0;
}

void gather_reads(Stream& stream, ReadGatherer* gatherer) {
  if (auto* const tcp = dynamic_cast<TcpStream*>(&stream)) tcp->gather_reads(gatherer);
}

std::string to_text(const net::ip::tcp::endpoint& endpoint) {
  net::ip::address address = endpoint.address();
  // A dual-stack listener sees an IPv4 peer as ::ffff:a.b.c.d.
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    address = net::ip::make_address_v4(net::ip::v4_mapped, address.to_v6());
  return join_host_port(address.to_string(), endpoint.port());
}

}  // namespace dynamod::http
