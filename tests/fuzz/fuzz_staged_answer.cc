// Any bytes as the body of an agent's staged answer: a head that is read can be written and read
// again, and the bytes after it are left alone.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/placement/stage.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace placement = dynamod::placement;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  std::string rest(input);
  const auto parts = placement::take_staged_parts(rest);
  DYN_ASSERT(input.ends_with(rest));
  if (!parts || !parts->real_head) return 0;
  std::string written = placement::encode_real_head(*parts->real_head) + rest;
  const auto again = placement::take_staged_parts(written);
  DYN_ASSERT(again && again->real_head && written == rest);
  DYN_ASSERT(again->real_head->status == parts->real_head->status);
  DYN_ASSERT(again->real_head->headers.fields() == parts->real_head->headers.fields());
  return 0;
}
