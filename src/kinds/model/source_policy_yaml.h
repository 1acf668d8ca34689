// The source policy's file format. Pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "kinds/model/source_policy.h"

namespace dynamod::kinds {

// It is parsed on the operator's main thread. This is room for a few thousand namespaces.
inline constexpr std::size_t kSourcePolicyBytesMax = std::size_t{256} << 10;

// Strict, because a rule that is misread restricts nothing: an empty text, an unknown key and a
// key without a value are errors. Error kInvalid, with the path of the key.
[[nodiscard]] Result<SourcePolicy> parse_source_policy(std::string_view yaml);

}  // namespace dynamod::kinds
