// The flag --adapters-from, for `dynamod gateway` and `dynamod serve`.
#pragma once

#include <cstdint>
#include <vector>

#include "kinds/model/folder.h"

namespace dynamod::cli {

// Agents read the folder, so the gateway's working directory means something only under `serve`.
enum class RelativePaths : std::uint8_t { kRefused, kResolved };

struct Command;

// `folders` must outlive the command.
void add_folder_flag(Command& command, std::vector<kinds::Folder>& folders, RelativePaths relative);

}  // namespace dynamod::cli
