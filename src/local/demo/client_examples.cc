// Each command is one line, so that it can be pasted with its indentation.
#include "local/demo/client_examples.h"

#include <fmt/format.h>

#include "base/document/json.h"
#include "ui/shell_command.h"

namespace dynamod::local {

namespace {

constexpr std::string_view kMessages = R"([{"role": "user", "content": "Hello"}])";

}  // namespace

std::string curl_example(std::string_view origin, std::string_view model, std::string_view key) {
  const std::string body = fmt::format(R"({{"model": {}, "messages": {}, "max_tokens": 64}})",
                                       encode_json(json::string(model)), kMessages);
  return fmt::format("curl {} -H 'Content-Type: application/json' {}-d {}",
                     ui::shell_quote(std::string(origin) + "/v1/chat/completions"),
                     key.empty() ? "" : fmt::format("-H \"Authorization: Bearer {}\" ", key),
                     ui::shell_quote(body));
}

}  // namespace dynamod::local
