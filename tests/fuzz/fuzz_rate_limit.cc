// Any bytes as a RateLimit header, and as a server's text in an error.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "adapter/sources/quoted_secrets.h"
#include "adapter/sources/rate_limit.h"
#include "adapter/sources/server_text.h"
#include "base/result.h"
#include "base/text/utf8.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto reset = adapter::rate_limit_reset(text)) {
    DYN_ASSERT(reset->count() >= 0 && *reset <= std::chrono::days(1));
  }
  const std::string line = adapter::server_text(text);
  DYN_ASSERT(find_invalid_utf8(line) == std::string::npos);
  DYN_ASSERT(std::ranges::none_of(line, [](unsigned char c) { return c < ' '; }));
  DYN_ASSERT(adapter::server_text(line, line.size()) == line);
  const std::string input(text);
  const std::string token = "the-token-of-a-request";
  DYN_ASSERT(adapter::without_secrets(text, {}) == text);
  auto secrets = adapter::secrets_of({.secret = {{"Authorization", line}}, .body = input});
  secrets.push_back(token);
  DYN_ASSERT(!adapter::without_secrets(input + token + input, secrets).contains(token));
  return 0;
}
