// Any bytes in any cuts: messages or an error, and a message is read back from the frame made of
// it.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "http/streams/web_socket.h"

// The first byte says how the rest is cut.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::http;
  if (size == 0) return 0;
  std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::size_t step = std::size_t{1} + data[0];
  constexpr std::size_t kBytesMax = 4096;
  WebSocketParser parser(WebSocketSide::kServer, kBytesMax);
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, step);
    bytes.remove_prefix(piece.size());
    parser.put(piece);
    for (;;) {
      const auto message = parser.next();
      if (!message) return 0;
      if (!*message) break;
      DYN_ASSERT((*message)->bytes.size() <= kBytesMax);
      WebSocketParser again(WebSocketSide::kClient);
      again.put(web_socket_frame((*message)->kind, (*message)->bytes));
      const auto read = again.next();
      DYN_ASSERT(read && *read && (*read)->bytes == (*message)->bytes);
    }
  }
  return 0;
}
