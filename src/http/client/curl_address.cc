// libcurl goes on to a name's next address when the socket for one is refused.
#include "http/client/curl_address.h"

#include <array>
#include <charconv>

#include <arpa/inet.h>
#include <netdb.h>

namespace dynamod::http {

Result<> AddressCheck::check_host(const Permits& permits, std::string host) {
  if (!permits) return {};
  host.erase(host.find_last_not_of('.') + 1);
  if (host == "localhost" || host.ends_with(".localhost")) host = "127.0.0.1";
  // inet_aton() also reads "2130706433", "0x7f.1" and "0177.0.0.1", as resolvers do.
  if (in_addr ipv4{}; ::inet_aton(host.c_str(), &ipv4) != 0) {
    std::array<char, INET_ADDRSTRLEN> text{};
    host = ::inet_ntop(AF_INET, &ipv4, text.data(), text.size());
  } else if (!host.contains(':')) {
    return {};
  }
  if (!permits(host)) return std::unexpected(refusal());
  return {};
}

Error AddressCheck::refusal() {
  return {Error::Kind::kForbidden, "connect: the peer's address is not permitted"};
}

// Handles are reused, so the callback of an earlier transfer is always replaced.
void AddressCheck::attach(CURL* easy) {
  const curl_opensocket_callback callback = permits_ ? &AddressCheck::on_open_socket : nullptr;
  curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, callback);
  curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, this);
}

// Before 8.7, libcurl does not say whether it uses a proxy. A direct connection always goes to the
// peer's port, so one to another port is the proxy's. A proxy on the peer's port is judged too.
bool AddressCheck::permits(std::string_view address, int port) {
  const bool is_permitted = !permits_ || port != peer_port_ || permits_(address);
  (is_permitted ? permitted_ : refused_) = true;
  return is_permitted;
}

curl_socket_t AddressCheck::on_open_socket(void* self, curlsocktype /*purpose*/,
                                           curl_sockaddr* target) {
  if (target->family != AF_UNIX) {  // only a proxy can be at a path
    std::array<char, NI_MAXHOST> host{};
    std::array<char, NI_MAXSERV> service{};
    if (::getnameinfo(&target->addr, target->addrlen, host.data(), host.size(), service.data(),
                      service.size(), NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
      return CURL_SOCKET_BAD;
    }
    int port = 0;
    std::from_chars(service.begin(), service.end(), port);
    if (!static_cast<AddressCheck*>(self)->permits(host.data(), port)) return CURL_SOCKET_BAD;
  }
  return ::socket(target->family, target->socktype | SOCK_CLOEXEC, target->protocol);
}

}  // namespace dynamod::http
