// Servers quote the credentials that they refuse. This removes them from an error response before
// anything parses it, so that no source has to.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/web.h"

namespace dynamod::adapter {

// The tokens, passwords and signatures in the request's secret headers, query and form.
[[nodiscard]] std::vector<std::string> secrets_of(const WebRequest& request);

// `text` with "***" for every 12 or more consecutive bytes of a secret, also if they are escaped
// for JSON, XML or a URL. A shorter secret is replaced only as a whole word. Linear in its input.
[[nodiscard]] std::string without_secrets(std::string_view text,
                                          std::span<const std::string> secrets);

// Unless `response` is a success, its body loses the secrets of `request` when it is read. Reading
// it fails with kTooLarge beyond 64 KiB.
void hide_quoted_secrets(const WebRequest& request, http::Response& response);

}  // namespace dynamod::adapter
