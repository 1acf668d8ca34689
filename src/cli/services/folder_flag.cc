#include "cli/services/folder_flag.h"

#include <cstddef>
#include <filesystem>
#include <string>
#include <system_error>

#include "base/result.h"
#include "cli/framework/flags.h"

namespace dynamod::cli {

namespace {

Result<std::string> with_absolute_path(std::string text, RelativePaths relative) {
  const std::size_t start = text.find('=') + 1;
  if (start == 0 || start == text.size() || text[start] == '/' || text.contains("://")) return text;
  if (relative == RelativePaths::kRefused || text[start] == '~' || text.contains(":/"))
    return fail(Error::Kind::kInvalid, "write an absolute path, or a URI such as s3://loras/acme/");
  std::error_code ignored;
  return text.insert(start, std::filesystem::current_path(ignored).string() + "/");
}

}  // namespace

void add_folder_flag(Command& command, std::vector<kinds::Folder>& folders,
                     RelativePaths relative) {
  const auto add_folder = [&folders, relative](const std::string& text) -> Result<> {
    TRY(const std::string absolute, with_absolute_path(text, relative));
    return kinds::add_folder(folders, absolute);
  };
  add_flag(command, "adapters-from", add_folder,
           "serve the adapters in a folder by name, as NAME_PREFIX=URI or NAME_PREFIX=DIRECTORY; "
           "may be repeated")
      .repeats = Repeats::kEachFlag;
}

}  // namespace dynamod::cli
