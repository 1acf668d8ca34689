// What the parts of dynamod share about models whose source is a directory of this machine. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "kube/metadata.h"

namespace dynamod::kinds {

// Returns the path of a file:// URI, or "".
[[nodiscard]] std::string local_path(std::string_view uri);

// Returns the value of kParkedAnnotation for a checkpoint whose directory was removed under
// `serve --watch`. Unlike those of other parked models, its files may make room for new ones.
[[nodiscard]] std::string gone_checkpoint_mark(WallTime since);
// Returns nothing unless the model is parked with such a value.
[[nodiscard]] std::optional<WallTime> gone_checkpoint_since(const kube::ObjectMeta& metadata);

}  // namespace dynamod::kinds
