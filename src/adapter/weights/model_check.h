// Checks a base model before it is pinned, by reading only its config and the headers of its
// weights.
#pragma once

#include "adapter/weights/model_listing.h"

namespace dynamod::adapter {

// Fails with kInvalid and the file's name if a header disagrees with its file's size, the index or
// the config, or if a file is a pointer of Git LFS. Other errors are the source's. A draft model
// may have the config of its target, so only a served model is compared with its config.
[[nodiscard]] Async<> check_model(RemoteFile remote, ModelChoice choice, bool is_served);

}  // namespace dynamod::adapter
