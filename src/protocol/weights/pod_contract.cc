// The syntax of the annotation, and the margin of the volume.
#include "protocol/weights/pod_contract.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/host_names.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::weights {

namespace {

constexpr std::uint64_t kMebibyte = std::uint64_t{1} << 20;
constexpr std::uint64_t kGibibyte = std::uint64_t{1} << 30;
// 2,000 files with half-used blocks of 8 KiB, and the records.
constexpr std::uint64_t kVolumeMarginBytes = 16 * kMebibyte;
constexpr std::size_t kRepositoryPartMax = 96;  // the hub's own limit

// Applies the same check as huggingface_hub. "--" separates the parts in the name of the cache's
// directory.
bool is_repository_part(std::string_view part) {
  const auto is_word = [](char c) { return is_alphanumeric(c) || c == '_'; };
  const auto is_allowed = [&](char c) { return is_word(c) || c == '-' || c == '.'; };
  return !part.empty() && part.size() <= kRepositoryPartMax && is_word(part.front()) &&
         is_word(part.back()) && !part.contains("--") && !part.contains("..") &&
         std::ranges::all_of(part, is_allowed);
}

}  // namespace

Result<std::vector<Reference>> parse_references(std::string_view text) {
  const auto refuse = [](std::string message) {
    return fail(Error::Kind::kInvalid, std::move(message));
  };
  std::vector<Reference> references;
  for (const auto piece : std::views::split(text, ',')) {
    const std::string_view item = trimmed(std::string_view(piece));
    const std::size_t at = item.find('@');
    Reference reference{std::string(item.substr(0, at))};
    if (!is_dns_subdomain(reference.name)) {
      return refuse(
          "must have the metadata.name of a base DynamoModel, such as qwen3, or several that are "
          "separated by commas");
    }
    if (at != std::string_view::npos) reference.digest = item.substr(at + 1);
    if (at != std::string_view::npos && !lora::is_content_digest(reference.digest)) {
      return refuse(fmt::format(
          R"(must have "sha256:" and 64 hexadecimal digits after "{}@": copy the model's )"
          "status.weights.digest",
          reference.name));
    }
    if (std::ranges::count(references, reference.name, &Reference::name) > 0)
      return refuse(fmt::format("names {} twice: remove one", reference.name));
    if (references.size() == kReferencesMax)
      return refuse(fmt::format("must name at most {} DynamoModels", kReferencesMax));
    references.push_back(std::move(reference));
  }
  if (references.empty()) return refuse("is empty: name a base DynamoModel, or remove it");
  return references;
}

bool is_repository_name(std::string_view name) {
  const std::size_t slash = name.find('/');
  return is_repository_part(name.substr(0, slash)) &&
         (slash == std::string_view::npos || is_repository_part(name.substr(slash + 1)));
}

std::uint64_t room_in_volume(std::uint64_t volume_bytes) {
  // Not 0, which means no limit to the cache.
  return volume_bytes > kVolumeMarginBytes ? volume_bytes - kVolumeMarginBytes : 1;
}

std::string size_to_set(std::uint64_t weights_bytes) {
  const std::uint64_t bytes = weights_bytes + kVolumeMarginBytes;
  if (bytes <= kGibibyte) return fmt::format("{}Mi", (bytes + kMebibyte - 1) / kMebibyte);
  return fmt::format("{}Gi", (bytes + kGibibyte - 1) / kGibibyte);
}

}  // namespace dynamod::weights
