// The syntax of DNS names as Kubernetes uses them for objects (RFC 1123), and loopback hosts.
#pragma once

#include <string_view>

namespace dynamod::base {

// The name of a namespace: has_label_syntax(), and at most 63 bytes.
[[nodiscard]] bool is_dns_label(std::string_view name);
// The name of most objects: has_subdomain_syntax(), and at most 253 bytes. As in Kubernetes, the
// length of its labels is not limited.
[[nodiscard]] bool is_dns_subdomain(std::string_view name);
// Checks only the length and the characters of a subdomain, in any order.
[[nodiscard]] bool has_subdomain_characters(std::string_view name);

// Lower-case letters, digits and inner hyphens; not empty.
[[nodiscard]] bool has_label_syntax(std::string_view name);
// Such labels, joined by dots.
[[nodiscard]] bool has_subdomain_syntax(std::string_view name);

// "localhost", an address in 127.0.0.0/8, or ::1. `host` has no brackets and no port.
[[nodiscard]] bool is_loopback_host(std::string_view host);
// Checks an address with its port, the form in which a server knows its peer.
[[nodiscard]] bool is_loopback_peer(std::string_view peer);

}  // namespace dynamod::base
