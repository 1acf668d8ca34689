// How large each file of an adapter may be. Checked before the file is copied.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace dynamod::adapter {

// Error kInvalid, with the size and the limit. Weights and archives are limited by the cache alone.
[[nodiscard]] Result<> check_file_size(std::string_view name, std::uint64_t size_bytes);

}  // namespace dynamod::adapter
