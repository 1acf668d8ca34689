// Classifies the values of tensors: all zero, finite, or with a NaN or an infinity. Pure; the
// caller passes the bytes in pieces.
#pragma once

#include <cstddef>
#include <string_view>

#include "adapter/verify/safetensors.h"

namespace dynamod::adapter {

// Whether scan_values() knows the type as a float.
[[nodiscard]] bool is_float_dtype(std::string_view dtype);

// What is known of a tensor after `piece`, given that `before` was known; start with kZero. A piece
// begins and ends between values. Values of a type that is not a float are never kNotFinite.
[[nodiscard]] Values scan_values(std::string_view dtype, std::string_view piece, Values before);

}  // namespace dynamod::adapter
