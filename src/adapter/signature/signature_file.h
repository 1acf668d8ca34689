// The content of a model.sig, as a source or an archive has it. Nothing in it is trusted yet.
#pragma once

#include <cstdint>
#include <string>

namespace dynamod::adapter {

// A signed file takes about 250 bytes, so this is enough for a trainer's output with 4,000 files.
inline constexpr std::uint64_t kSignatureBytesMax = std::uint64_t{1} << 20;

struct SignatureFile {
  std::uint64_t size_bytes = 0;  // 0 if there is no signature
  std::string bytes = {};        // empty if it is larger than kSignatureBytesMax

  friend bool operator==(const SignatureFile&, const SignatureFile&) = default;
};

}  // namespace dynamod::adapter
