// Lookups in the generated table.
#include "local/bundle/bundle.h"

#include <algorithm>

namespace dynamod::local {

std::string_view bundled_file(std::string_view path) {
  const std::span<const BundledFile> files = bundled_files();
  const auto found = std::ranges::find(files, path, &BundledFile::path);
  DYN_ASSERT(found != files.end());
  return found->content;
}

std::vector<BundledFile> bundled_directory(std::string_view directory) {
  const std::string prefix = std::string(directory) + "/";
  std::vector<BundledFile> files;
  for (const BundledFile& file : bundled_files()) {
    if (file.path.starts_with(prefix))
      files.push_back({file.path.substr(prefix.size()), file.content});
  }
  return files;
}

Result<> extract_bundled(Folders& folders, std::string_view directory, const std::string& target) {
  for (const BundledFile& file : bundled_directory(directory)) {
    const std::string path = target + "/" + std::string(file.path);
    CHECK_OK(folders.make(path.substr(0, path.rfind('/'))));
    CHECK_OK(folders.fill(path, file.content, file.content.starts_with("#!") ? 0755 : 0644));
  }
  return {};
}

}  // namespace dynamod::local
