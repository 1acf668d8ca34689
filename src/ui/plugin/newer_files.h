// Finds the models whose local directory has files that were never proposed, so that `list` can
// offer them. Files that were refused, aborted or rolled back are not newer.
//
// A listing shows whether the files were written since the operator last read them. Only then are
// they hashed, because a trainer may have saved the same content again.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/source.h"
#include "base/async.h"
#include "base/system/clock.h"
#include "kinds/model/dynamo_model.h"

namespace dynamod::ui {

// One `list` hashes no more than this, so that it stays quick.
inline constexpr std::uint64_t kHashedBytesMax = std::uint64_t{128} << 20;

// The operator records no files that it has refused. But the token of a command's proposal is its
// time, so files that were written before it have been proposed. A rollback after a refusal appends
// this word and that time to its own token.
inline constexpr std::string_view kRefusedTokenWord = "refused=";

// Returns when a command has last proposed the files of spec.source, if the annotation shows that.
[[nodiscard]] std::optional<WallTime> files_proposed_at(const kinds::DynamoModel& model);

// Returns their UIDs. `directories` reads file:// URIs. Beyond `hashed_bytes_max`, files that were
// written since count as newer without being read. It can be cancelled within a file.
[[nodiscard]] Task<std::set<std::string>> find_newer_files(adapter::Source* directories,
                                                           std::vector<kinds::DynamoModel> models,
                                                           std::uint64_t hashed_bytes_max);

}  // namespace dynamod::ui
