#include "protocol/placement/prompt.h"

#include <bit>
#include <utility>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace dynamod::placement {

namespace {

// All hashes are XXH3, whose values are fixed since xxHash 0.8.
std::uint64_t chained_hash(std::uint64_t before, std::string_view text) {
  return XXH3_64bits_withSeed(text.data(), text.size(), before);
}

}  // namespace

PromptHasher::PromptHasher(std::string_view salt, std::string_view session)
    : chain_(chained_hash(0, salt)) {
  if (!session.empty()) prompt_.session = chained_hash(~chain_, session) | 1U;
}

void PromptHasher::add_text(std::string_view text) {
  while (!text.empty() && prompt_.blocks.size() < kPromptBlocksMax) {
    const std::size_t used = prompt_.size_bytes % kBlockBytes;
    const std::size_t count = text.copy(block_.data() + used, kBlockBytes - used);
    text.remove_prefix(count);
    prompt_.size_bytes += count;
    if (used + count < kBlockBytes) return;
    chain_ = chained_hash(chain_, {block_.data(), block_.size()});
    prompt_.blocks.push_back(chain_);
  }
  prompt_.size_bytes += text.size();
}

void PromptHasher::add_media(std::string_view bytes) {
  static constexpr std::array<char, kMediaBytes - sizeof(std::uint64_t)> kPadding{};
  const auto hash = std::bit_cast<std::array<char, sizeof(std::uint64_t)>>(chained_hash(0, bytes));
  add_text({hash.data(), hash.size()});
  add_text({kPadding.data(), kPadding.size()});
}

Prompt PromptHasher::finish() && {
  return std::move(prompt_);
}

std::uint64_t files_key(const Version& version) {
  return chained_hash(chained_hash(chained_hash(0, version.uid), version.source), version.revision);
}

PromptScope::PromptScope(const Version& version)
    : scope_(chained_hash(files_key(version), version.digest)) {}

}  // namespace dynamod::placement
