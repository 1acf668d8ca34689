// Any bytes from a peer of the pooled transport: how they are cut into reads changes nothing about
// the response, and a body is complete only with the length that its head declared.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "http/pool/response_reader.h"

namespace dynamod {
namespace {

struct Complete {
  int status = 0;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  bool reusable = false;

  friend bool operator==(const Complete&, const Complete&) = default;
};

std::optional<Complete> read_in_steps(std::string_view bytes, std::size_t step) {
  http::ResponseReader reader("POST");
  std::string body;
  std::optional<std::uint64_t> declared;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(step, bytes.size()))) {
    if (!reader.put(bytes.substr(0, step))) return std::nullopt;
    if (!reader.has_head()) continue;
    if (body.empty()) declared = reader.bytes_left();
    body += reader.take_body();
  }
  if (!reader.put_end()) return std::nullopt;
  DYN_ASSERT(reader.done() && reader.status() / 100 != 1);
  DYN_ASSERT(!declared || *declared == body.size());
  return Complete{reader.status(), reader.take_headers().fields(), body, reader.reusable()};
}

}  // namespace
}  // namespace dynamod

// The first byte is the size of the reads.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::optional<Complete> whole = read_in_steps(bytes, size);
  const std::optional<Complete> cut = read_in_steps(bytes, std::size_t{1} + data[0]);
  // Near the limit, a line may be too long only when it has to wait for its end.
  DYN_ASSERT(whole == cut || size > http::kResponseHeadBytesMax);
  return 0;
}
