// Keys are the first eight bytes of a SHA-256.
#include "protocol/placement/rendezvous.h"

#include <string>

#include "base/text/hash.h"

namespace dynamod::placement {

std::uint64_t rendezvous_key(std::string_view text) {
  const std::string digest = base::sha256(text);
  std::uint64_t key = 0;
  for (const char byte : std::string_view(digest).substr(0, sizeof key)) {
    key = (key << 8U) | static_cast<unsigned char>(byte);
  }
  return key;
}

}  // namespace dynamod::placement
