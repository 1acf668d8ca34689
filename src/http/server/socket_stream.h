// Accepted sockets as Streams, plain and under TLS. Apart from the listener because these two
// instantiate Asio's heaviest templates, once.
#pragma once

#include <memory>

#include <boost/asio/ip/tcp.hpp>

#include "base/stream.h"
#include "http/server/tls.h"

namespace dynamod::http {

class ReadGatherer;

using TcpSocket = net::basic_stream_socket<net::ip::tcp, Executor>;

[[nodiscard]] std::unique_ptr<Stream> make_tcp_stream(TcpSocket socket);
// The handshake is made by the first read or write.
[[nodiscard]] std::unique_ptr<Stream> make_tls_stream(TcpSocket socket,
                                                      std::shared_ptr<ServerTls::Context> context);

// Whether the peer's host has not confirmed all that was written. False unless `stream` is from
// make_tcp_stream().
[[nodiscard]] bool has_unacknowledged_bytes(Stream& stream);

// From now on, read_while() may leave its reads to `gatherer`; null ends that. Does nothing unless
// `stream` is from make_tcp_stream().
void gather_reads(Stream& stream, ReadGatherer* gatherer);

// Where `endpoint` is, as "10.0.0.1:80" or "[::1]:80".
[[nodiscard]] std::string to_text(const net::ip::tcp::endpoint& endpoint);

}  // namespace dynamod::http
