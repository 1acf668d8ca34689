// The magic numbers and media types of the formats.
#include "adapter/download/archive_signs.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <ranges>
#include <string>

#include "adapter/download/archive.h"
#include "base/text/ascii.h"

namespace dynamod::adapter {

namespace {

// gzip, zstd, the skippable frame that pzstd writes first, bzip2, xz, zip, and a zip in one "part".
constexpr std::array<std::string_view, 7> kMagicNumbers{
    "\x1f\x8b\x08", "\x28\xb5\x2f\xfd", "\x50\x2a\x4d\x18", "BZh", "\3757zXZ", "PK\3\4", "PK00PK"};

constexpr std::array<std::string_view, 9> kArchiveMediaTypes{
    "application/gzip",    "application/x-gzip",           "application/x-tar",
    "application/zstd",    "application/x-gtar",           "application/x-xz",
    "application/x-bzip2", "application/x-zip-compressed", "application/zip"};

// The oldest tar has no magic number, but every tar has a checksum.
bool is_tar_header(std::string_view start) {
  constexpr std::size_t kSumOffset = 148;
  constexpr std::size_t kSumBytes = 8;
  if (start.size() < kArchiveStartBytes) return false;
  const std::string_view field = trimmed(start.substr(kSumOffset, kSumBytes));
  unsigned stated = 0;
  (void)std::from_chars(field.data(), field.data() + field.size(), stated, 8);
  unsigned sum = 0;
  for (std::size_t i = 0; i < kArchiveStartBytes; ++i) {
    const bool is_field = i >= kSumOffset && i < kSumOffset + kSumBytes;
    sum += static_cast<unsigned char>(is_field ? ' ' : start[i]);
  }
  return sum == stated;
}

}  // namespace

bool starts_like_archive(std::string_view start) {
  return is_tar_header(start) || std::ranges::any_of(kMagicNumbers, [&](std::string_view magic) {
           return start.starts_with(magic);
         });
}

Async<bool> body_starts_like_archive(std::unique_ptr<http::Body> body) {
  std::string start;
  while (body && start.size() < kArchiveStartBytes) {
    CO_TRY(const std::optional<std::string> piece, co_await body->next());
    if (!piece) break;
    start.append(*piece, 0, kArchiveStartBytes);
  }
  co_return starts_like_archive(start);
}

bool announces_archive(const http::Headers& headers) {
  const std::string type = lower(headers.get("Content-Type"));
  const std::string_view media_type = trimmed(std::string_view(type).substr(0, type.find(';')));
  if (std::ranges::count(kArchiveMediaTypes, media_type) > 0) return true;
  const std::string disposition = lower(headers.get("Content-Disposition"));
  return std::ranges::any_of(std::views::split(disposition, ';'), [](const auto& part) {
    std::string_view parameter = trimmed(std::string_view(part.begin(), part.end()));
    if (parameter.ends_with('"')) parameter.remove_suffix(1);
    return parameter.starts_with("filename") && is_archive_name(parameter);
  });
}

}  // namespace dynamod::adapter
