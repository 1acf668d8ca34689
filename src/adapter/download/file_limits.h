// Limits the size of each file of an adapter, before the file is copied.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace dynamod::adapter {

// Fails with kInvalid if the file is too large. Only the cache's size limits weights and archives.
[[nodiscard]] Result<> check_file_size(std::string_view name, std::uint64_t size_bytes);

}  // namespace dynamod::adapter
