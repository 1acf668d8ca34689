// Arranges the top level of `dynamod --help`.
#pragma once

#include "cli/framework/command.h"

namespace dynamod::cli {

// Gives each command a heading, and puts the daily ones first.
void group_commands(Command& program);

}  // namespace dynamod::cli
