// Any bytes as a streamed chat completion: the outcome does not depend on where they are split,
// and nothing that is printed can control a terminal.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "ui/chat_stream.h"
#include "ui/terminal_text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::ui;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto whole = ChatStream().put(bytes);
  ChatStream split;
  const auto first = split.put(bytes.substr(0, size / 2));
  const auto second = first ? split.put(bytes.substr(size / 2)) : first;
  DYN_ASSERT(whole.has_value() == second.has_value());
  if (whole) DYN_ASSERT(*whole == *first + *second);
  DYN_ASSERT(!terminal_text(bytes).contains('\x1b'));
  DYN_ASSERT(!refusal_text(bytes).contains('\x1b'));
  return 0;
}
