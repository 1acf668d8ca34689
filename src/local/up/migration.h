// Brings a data directory of a release up to 0.5.0 to format 7 (docs/internals/stored-formats.md).
//
// It converts the stored models, and fills the directory's one cache from the earlier caches with
// what those models need. The files are linked where the file system allows it. Nothing is removed
// before both are done, and each step may be repeated after a crash.
#pragma once

#include <string>

#include "base/result.h"
#include "base/system/env.h"

namespace dynamod::cli {

// It must run before anything else opens the database or the cache, and does its work only once. It
// leaves a damaged database for the start to report. No thread is left, so --detach can fork.
[[nodiscard]] Result<> migrate_data_directory(const Env& env, const std::string& data_dir);

}  // namespace dynamod::cli
