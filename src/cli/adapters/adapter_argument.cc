// Resolves a path against the working directory.
#include "cli/adapters/adapter_argument.h"

#include <filesystem>

namespace dynamod::cli {

std::string uri_of_argument(const std::string& argument) {
  namespace fs = std::filesystem;
  if (argument.contains("://")) return argument;
  std::error_code error;
  if (!argument.starts_with('/') && !argument.starts_with('.') && !fs::exists(argument, error))
    return argument;
  const fs::path absolute = fs::absolute(argument, error);
  const fs::path resolved = fs::weakly_canonical(absolute.parent_path(), error);
  // The last segment stays as written: a link named model.tar.gz is still an archive.
  const fs::path path = error ? absolute : (resolved / absolute.filename()).lexically_normal();
  return "file://" + path.string();
}

}  // namespace dynamod::cli
