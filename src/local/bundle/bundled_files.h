// The table that cmake/Embed.cmake generates. Separate from bundle.h so that the generated source
// needs only the standard library.
#pragma once

#include <span>
#include <string_view>

namespace dynamod::local {

struct BundledFile {
  std::string_view path;  // It is relative to the repository.
  std::string_view content;
};

[[nodiscard]] std::span<const BundledFile> bundled_files();

}  // namespace dynamod::local
