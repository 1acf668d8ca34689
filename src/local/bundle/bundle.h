// Files of the repository that are compiled into the program, so that it needs no checkout and no
// data directory. CMakeLists.txt lists them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/system/folders.h"
#include "local/bundle/bundled_files.h"

namespace dynamod::local {

// `path` must be one of the bundled files.
[[nodiscard]] std::string_view bundled_file(std::string_view path);

// The files below `directory`, with paths relative to it.
[[nodiscard]] std::vector<BundledFile> bundled_directory(std::string_view directory);

// Writes those files below `target`. Scripts become executable.
[[nodiscard]] Result<> extract_bundled(Folders& folders, std::string_view directory,
                                       const std::string& target);

}  // namespace dynamod::local
