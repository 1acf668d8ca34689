// SendOptions::permits_address for one transfer of libcurl. It judges the address of the socket
// itself, so a name cannot resolve differently between the check and the connection.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <curl/curl.h>

#include "base/result.h"
#include "base/text/url.h"

namespace dynamod::http {

class AddressCheck {
 public:
  using Permits = std::function<bool(std::string_view address)>;

  // An empty `permits` permits everything.
  AddressCheck(Permits permits, std::uint16_t peer_port)
      : permits_(std::move(permits)), peer_port_(peer_port) {}

  // Error kForbidden for a host that is a forbidden address in any spelling, or localhost. This is
  // all that can be judged of a peer behind a proxy, which resolves names itself.
  [[nodiscard]] static Result<> check_host(const Permits& permits, std::string host);

  // The kForbidden error; it shows no address.
  [[nodiscard]] static Error refusal();

  // Makes `easy` ask before it opens a socket. This object outlives the transfer.
  void attach(CURL* easy);

  // For a connection that is about to be made or used.
  [[nodiscard]] bool permits(std::string_view address, int port);

  // Whether addresses were judged, and none was permitted.
  [[nodiscard]] bool refused_all() const { return refused_ && !permitted_; }

 private:
  static curl_socket_t on_open_socket(void* self, curlsocktype purpose, curl_sockaddr* target);

  Permits permits_;
  std::uint16_t peer_port_;
  bool refused_ = false;
  bool permitted_ = false;
};

}  // namespace dynamod::http
