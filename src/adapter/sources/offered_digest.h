// Digests that sources offer of their files, and the check of them while a file comes. SHA-256 of a
// whole file is not here: it is taken of every file (digest.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

struct OfferedDigest {
  // The weakest last.
  enum class Kind : std::uint8_t {
    kNone,
    kSha256,
    kSha1,
    kGitBlob,  // SHA-1 as git names a file
    kCrc64Nvme,
    kCrc32c,
    kCrc32,
    kMd5,
  };

  Kind kind = Kind::kNone;
  std::string value = {};  // its bytes
  // Of an upload in parts it is the digest of the digests of parts that long; 0: of the whole.
  std::uint64_t part_bytes = 0;
  // Instead of `part_bytes`, when the size of each part is known.
  std::vector<std::uint64_t> part_sizes = {};

  friend bool operator==(const OfferedDigest&, const OfferedDigest&) = default;
};

// "CRC64NVME"
[[nodiscard]] std::string_view to_string(OfferedDigest::Kind kind);
[[nodiscard]] std::size_t digest_bytes(OfferedDigest::Kind kind);

// Bytes of hexadecimal text; "" when it is none.
[[nodiscard]] std::string from_hex(std::string_view text);

class DigestCheck {
 public:
  // Of a file with `size_bytes`.
  DigestCheck(OfferedDigest offered, std::uint64_t size_bytes);
  ~DigestCheck();
  DigestCheck(const DigestCheck&) = delete;
  DigestCheck& operator=(const DigestCheck&) = delete;

  void add(std::string_view data);  // in the file's order
  // Ends it: "" when it is what the source offers, else what was found instead.
  [[nodiscard]] std::string difference();

  class Algorithm;

 private:
  [[nodiscard]] bool has_parts() const;
  void begin_part();

  OfferedDigest offered_;
  std::unique_ptr<Algorithm> algorithm_;
  std::size_t parts_begun_ = 0;
  std::uint64_t part_left_ = 0;
  std::string parts_;  // digests of those that ended
};

}  // namespace dynamod::adapter
