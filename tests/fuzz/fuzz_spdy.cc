// Any bytes in any cuts: frames or an error, and a frame with headers is read back from what is
// made of it.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "http/streams/spdy_frames.h"

// The first byte says how the rest is cut.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::http;
  if (size == 0) return 0;
  std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::size_t step = std::size_t{1} + data[0];
  SpdyFrameReader reader;
  SpdyFrameWriter writer;
  SpdyFrameReader again;
  while (!bytes.empty()) {
    const std::string_view piece = bytes.substr(0, step);
    bytes.remove_prefix(piece.size());
    reader.put(piece);
    for (;;) {
      const auto frame = reader.next();
      if (!frame) return 0;
      if (!*frame) break;
      if ((*frame)->kind != SpdyFrame::Kind::kOpen) continue;
      again.put(writer.write(**frame));
      const auto read = again.next();
      // Zlib's overhead may lift what just fitted over the limit.
      DYN_ASSERT(!read || (*read)->headers.fields() == (*frame)->headers.fields());
      if (!read) return 0;
    }
  }
  return 0;
}
