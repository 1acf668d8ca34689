// Names are judged by their text alone; nothing is resolved.
#include "base/text/host_names.h"

#include <algorithm>
#include <string>

#include <boost/asio/ip/address.hpp>

#include "base/text/ascii.h"

namespace dynamod::base {

namespace {

constexpr std::size_t kDnsLabelBytesMax = 63;
constexpr std::size_t kDnsSubdomainBytesMax = 253;

bool is_label_character(char c) {
  return (c >= 'a' && c <= 'z') || is_digit(c) || c == '-';
}

}  // namespace

bool is_dns_label(std::string_view name) {
  return name.size() <= kDnsLabelBytesMax && has_label_syntax(name);
}

bool is_dns_subdomain(std::string_view name) {
  return name.size() <= kDnsSubdomainBytesMax && has_subdomain_syntax(name);
}

bool has_subdomain_characters(std::string_view name) {
  return !name.empty() && name.size() <= kDnsSubdomainBytesMax &&
         std::ranges::all_of(name, [](char c) { return is_label_character(c) || c == '.'; });
}

bool has_label_syntax(std::string_view name) {
  return !name.empty() && name.front() != '-' && name.back() != '-' &&
         std::ranges::all_of(name, is_label_character);
}

bool has_subdomain_syntax(std::string_view name) {
  while (true) {
    const auto dot = name.find('.');
    if (!has_label_syntax(name.substr(0, dot))) return false;
    if (dot == std::string_view::npos) return true;
    name.remove_prefix(dot + 1);
  }
}

bool is_loopback_host(std::string_view host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(std::string(host), error);
  return error ? host == "localhost" : address.is_loopback();
}

bool is_loopback_peer(std::string_view peer) {
  return peer.starts_with("127.") || peer.starts_with("[::1]:") || peer.starts_with("[::ffff:127.");
}

}  // namespace dynamod::base
