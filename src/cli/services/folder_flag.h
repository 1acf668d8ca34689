// The flag --adapters-from, for `dynamod gateway` and `dynamod serve`.
#pragma once

#include <vector>

#include "gateway/folders/folder.h"

namespace dynamod::cli {

struct Command;

// `folders` must outlive the command. A relative directory is resolved against the working one.
void add_folder_flag(Command& command, std::vector<gateway::Folder>& folders);

}  // namespace dynamod::cli
