// Which redirects within a hub or a registry may carry a Secret's credentials. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace dynamod::adapter {

// `from` and `to` are request targets at one origin, and `root` is "hf://" or "oci://HOST/". False
// if `to` has a ".." segment, or names another repository that `prefixes` do not cover. A target
// that names none is the server's own storage. Without prefixes, always true.
[[nodiscard]] bool redirect_stays_in_scope(std::string_view root, std::string_view from,
                                           std::string_view to,
                                           std::span<const std::string> prefixes);

}  // namespace dynamod::adapter
