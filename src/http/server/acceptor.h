// The bound socket under both kinds of TCP listener, and the streams of its connections.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "http/server/socket_stream.h"

namespace dynamod::http {

using Acceptor = net::basic_socket_acceptor<net::ip::tcp, Executor>;

// The arguments and errors are those of make_tcp_listener().
[[nodiscard]] Result<Acceptor> open_acceptor(const Executor& executor, const std::string& host,
                                             std::uint16_t port);

// `tls` is null for plain HTTP.
[[nodiscard]] std::unique_ptr<Stream> make_accepted_stream(TcpSocket socket, const ServerTls* tls);

}  // namespace dynamod::http
