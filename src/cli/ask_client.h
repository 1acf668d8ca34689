// What `dynamod ask` and `kubectl dynamo ask` share: the wiring of ui/ask.h to a cluster or a URL.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/async.h"
#include "ui/ask.h"

namespace dynamod::plugin {
class Session;
}

namespace dynamod::cli {

inline constexpr std::int32_t kAskTokensMax = 1 << 20;

struct AskRequest {
  std::string url;  // "" finds a pod through the kubeconfig
  std::string model;
  ui::Question question;
};

// The value of --api-key must fit into a header.
[[nodiscard]] Result<> check_api_key(std::string_view key);

// Checks the question's headers, and reads the prompt "-" from standard input, which blocks.
[[nodiscard]] Result<> complete_question(ui::Question& question);

// Connects `session` if it needs a cluster, and prints the answer as it arrives.
[[nodiscard]] Async<> ask_and_print(plugin::Session& session, AskRequest request);

// Asks each prompt that the user types, with the earlier turns, until Ctrl-D or Ctrl-C. A turn that
// fails is reported and forgotten, unless it is the first: its error ends the chat.
[[nodiscard]] Async<> chat_on_terminal(plugin::Session& session, AskRequest request);

}  // namespace dynamod::cli
