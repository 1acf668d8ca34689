// The table of restricted addresses, and comparison by leading bits.
#include "adapter/sources/address_range.h"

#include <algorithm>
#include <charconv>
#include <string>

#include <arpa/inet.h>

namespace dynamod::adapter {

namespace {

constexpr unsigned kAddressBits = 128;
constexpr unsigned kIpv4Bits = 32;

constexpr auto kRestrictedRanges = std::to_array<std::string_view>({
    "0.0.0.0/8",           // unspecified: Linux connects to this machine
    "127.0.0.0/8",         // loopback
    "169.254.0.0/16",      // link-local, with most metadata services
    "::/96",               // unspecified, loopback, and the obsolete IPv4-compatible form
    "fe80::/10",           // link-local
    "fd00:ec2::/32",       // AWS: metadata and EKS Pod Identity
    "fd20:ce::254",        // Google Cloud
    "168.63.129.16",       // Azure's WireServer
    "100.100.100.200",     // Alibaba Cloud
    "192.0.0.192",         // Oracle Cloud
    "fd00:c1::a9fe:a9fe",  // Oracle Cloud
});

// Clusters give these addresses to their nodes, pods and Services.
constexpr auto kPrivateRanges = std::to_array<std::string_view>({
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "100.64.0.0/10",
    "198.18.0.0/15",
    "240.0.0.0/4",
    "fc00::/7",
    "fec0::/10",
});

bool range_contains(const AddressRange& range, const AddressRange& address) {
  for (unsigned bit = 0; bit < range.bits; ++bit) {
    if (((range.bytes[bit / 8] ^ address.bytes[bit / 8]) & (0x80U >> (bit % 8))) != 0) return false;
  }
  return true;
}

// A NAT64 gateway forwards to the IPv4 address in the last four bytes.
AddressRange without_nat64(AddressRange address) {
  if (range_contains(*parse_address_range("64:ff9b::/96"), address)) {
    std::copy_n(parse_address_range("0.0.0.0")->bytes.begin(), 12, address.bytes.begin());
  }
  return address;
}

}  // namespace

Result<AddressRange> parse_address_range(std::string_view text) {
  const std::string address(text.substr(0, text.find('/')));
  const bool is_ipv4 = !address.contains(':');
  const std::string ipv6 = is_ipv4 ? "::ffff:" + address : address;
  const unsigned bits_max = is_ipv4 ? kIpv4Bits : kAddressBits;
  AddressRange range{.bits = bits_max};
  bool valid = !address.contains('\0') && (!is_ipv4 || address.contains('.')) &&
               ::inet_pton(AF_INET6, ipv6.c_str(), range.bytes.data()) == 1;
  if (valid && address.size() < text.size()) {
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data() + address.size() + 1, end, range.bits);
    valid = read.ec == std::errc() && read.ptr == end && range.bits <= bits_max;
  }
  if (!valid) {
    return fail(Error::Kind::kInvalid,
                "must be an IP address or a CIDR range, such as 127.0.0.1 or 169.254.10.0/24");
  }
  range.bits += kAddressBits - bits_max;
  return range;
}

bool is_permitted_address(std::string_view address, std::span<const AddressRange> allowed,
                          PrivateNetworks networks) {
  const auto parsed = parse_address_range(address);
  if (!parsed) return false;
  const AddressRange target = without_nat64(*parsed);
  const auto has_target = [&target](const AddressRange& range) {
    return range_contains(range, target);
  };
  const auto allows = [&](const AddressRange& range) {
    return has_target(range) || range_contains(range, *parsed);
  };
  const auto is_outside = [&has_target](std::span<const std::string_view> ranges) {
    return std::ranges::none_of(ranges, has_target,
                                [](std::string_view text) { return *parse_address_range(text); });
  };
  return std::ranges::any_of(allowed, allows) ||
         (is_outside(kRestrictedRanges) &&
          (networks == PrivateNetworks::kPermitted || is_outside(kPrivateRanges)));
}

}  // namespace dynamod::adapter
