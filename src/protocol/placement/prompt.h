// A prompt as routing sees it: its size and the hashes of its prefixes, without its text. Agents
// and gateways of different releases compare these values, so they must not change.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "protocol/placement/version.h"

namespace dynamod::placement {

inline constexpr std::size_t kBlockBytes = 1024;
// This many blocks hold about a million tokens. The rest of a prompt counts only towards its size.
inline constexpr std::size_t kPromptBlocksMax = 4096;
// An image or a file counts as this much text, whatever its encoding takes.
inline constexpr std::size_t kMediaBytes = 4 * kBlockBytes;

struct Prompt {
  std::uint64_t size_bytes = 0;
  // There is one hash for each whole block. It covers the salt and all blocks up to this one, so
  // equal hashes mean equal prefixes.
  std::vector<std::uint64_t> blocks = {};
  std::uint64_t session = 0;  // 0 if the request names none

  friend bool operator==(const Prompt&, const Prompt&) = default;
};

// Builds a Prompt in linear time. The result does not depend on how a text is split over calls.
class PromptHasher {
 public:
  // Both may be empty.
  PromptHasher(std::string_view salt, std::string_view session);

  void add_text(std::string_view text);
  void add_media(std::string_view bytes);
  [[nodiscard]] Prompt finish() &&;

 private:
  Prompt prompt_;
  std::uint64_t chain_;
  std::array<char, kBlockBytes> block_{};
};

// Identifies a version's files. It leaves out the digest, which a holder may know and a request may
// not.
[[nodiscard]] std::uint64_t files_key(const Version& version);

// Engines cache a prefix for one version only. This keeps the keys of versions apart.
class PromptScope {
 public:
  explicit PromptScope(const Version& version);

  // Returns this version's key for the hash of a Prompt's block or session.
  [[nodiscard]] std::uint64_t key_of(std::uint64_t hash) const { return hash ^ scope_; }

 private:
  std::uint64_t scope_;
};

}  // namespace dynamod::placement
