// Lists the files of a base model at its source, and reads the index that decides among them.
#pragma once

#include <string>
#include <vector>

#include "adapter/download/range_reader.h"
#include "base/system/offload.h"

namespace dynamod::adapter {

// The chosen files by name, with their sizes. `remote.file` is ignored, and `offload` outlives the
// call. Errors: those of a Source.
[[nodiscard]] Async<Snapshot> list_model(RemoteFile remote, std::vector<std::string> include,
                                         Offload* offload);

}  // namespace dynamod::adapter
