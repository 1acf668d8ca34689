// The requests that the demo suggests for curl and for OpenAI's SDK.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::local {

// One shell command. `key` is "" or a shell variable such as "$API_KEY".
[[nodiscard]] std::string curl_example(std::string_view origin, std::string_view model,
                                       std::string_view key);

}  // namespace dynamod::local
