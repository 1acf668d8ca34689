// Ranges of IP addresses, and those that a model's URLs must not reach. Pure.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <span>
#include <string_view>

#include "base/result.h"

namespace dynamod::adapter {

// IPv4 is held in its IPv4-mapped form, so that both spellings of an address are one.
struct AddressRange {
  std::array<std::uint8_t, 16> bytes = {};
  unsigned bits = 0;

  friend auto operator<=>(const AddressRange&, const AddressRange&) = default;
};

// "10.0.0.0/8", "fe80::/10", or one address. Error kInvalid.
[[nodiscard]] Result<AddressRange> parse_address_range(std::string_view text);

enum class PrivateNetworks : std::uint8_t { kPermitted, kRestricted };

// False for loopback, link-local, unspecified and cloud metadata addresses outside `allowed`, and
// for text that is no address.
[[nodiscard]] bool is_permitted_address(std::string_view address,
                                        std::span<const AddressRange> allowed,
                                        PrivateNetworks networks = PrivateNetworks::kPermitted);

}  // namespace dynamod::adapter
