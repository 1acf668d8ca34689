// Reads what the values of -f name, as `kubectl apply -f` does: files, directories, patterns, URLs
// and standard input.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/system/files.h"
#include "local/manifests/manifest_objects.h"

namespace dynamod::local {

enum class Subdirectories : std::uint8_t { kSkip, kRead };

struct ManifestReaders {
  const Files& files;
  std::function<Result<std::string>()> standard_input;
  std::function<Result<std::string>(const std::string& url)> download;
  std::string command = Manifests().command;
};

// If a source is a directory, reads its .yaml, .yml and .json files in the order of their names,
// and warns of the other entries. Messages show a URL without its credentials and query.
[[nodiscard]] Result<Manifests> read_manifests(const ManifestReaders& readers,
                                               const std::vector<std::string>& sources,
                                               Subdirectories subdirectories);

}  // namespace dynamod::local
