#include "protocol/lora/plain_message.h"

#include <cstddef>

namespace dynamod::lora {

namespace {

// Returns the size of the prefix at the start of `text`, or 0.
std::size_t error_prefix_size(std::string_view text) {
  constexpr std::size_t kNamedPrefixBytesMax = 300;
  for (const std::string_view prefix :
       {"Failed to download LoRA: Download failed: ", "Failed to download LoRA: "}) {
    if (text.starts_with(prefix)) return prefix.size();
  }
  if (!text.starts_with("Failed to add LoRA '")) return 0;
  constexpr std::string_view kAfterName = "': ";
  const std::size_t end = text.substr(0, kNamedPrefixBytesMax).find(kAfterName);
  return end == std::string_view::npos ? 0 : end + kAfterName.size();
}

}  // namespace

std::string plain_message(std::string_view message) {
  std::string plain;
  for (;;) {
    const std::size_t start = message.find("Failed to ");
    if (start == std::string_view::npos) return plain.append(message);
    plain.append(message.substr(0, start));
    message.remove_prefix(start);
    const std::size_t size = error_prefix_size(message);
    const bool is_dropped = size != 0 && size < message.size();
    if (!is_dropped) plain += message.front();
    message.remove_prefix(is_dropped ? size : 1);
  }
}

}  // namespace dynamod::lora
