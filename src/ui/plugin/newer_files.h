// Finds the models whose local directory has files that were never proposed, so that `list` can
// offer them. Files that were refused, aborted or rolled back are not newer.
//
// A listing shows whether the files were written since the operator last read them. Only then are
// they hashed, because a trainer may have saved the same content again.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "adapter/sources/source.h"
#include "base/async.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::ui {

// One `list` hashes no more than this, which takes about a second.
inline constexpr std::uint64_t kHashedBytesMax = std::uint64_t{512} << 20;

// Returns their UIDs. `directories` reads file:// URIs. Beyond `hashed_bytes_max`, files that were
// written since count as newer without being read. It can be cancelled within a file.
[[nodiscard]] Task<std::set<std::string>> find_newer_files(adapter::Source* directories,
                                                           std::vector<kinds::DynamoModel> models,
                                                           std::uint64_t hashed_bytes_max);

}  // namespace dynamod::ui
