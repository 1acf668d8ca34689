// URI prefixes, as allow-lists and Secrets name them. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace dynamod::lora {

// Whether `prefix` is a scheme ("s3://") or the start of a source's URI. Error kInvalid.
[[nodiscard]] Result<> check_source_prefix(std::string_view prefix);

// Whether `uri` is at or below `prefix`. Whole segments are compared: "s3://b/team" does not cover
// "s3://b/team-2". False for an invalid prefix, and for a URI that any reader could take out of it.
[[nodiscard]] bool is_under_prefix(std::string_view uri, std::string_view prefix);
[[nodiscard]] bool is_under_any_prefix(std::string_view uri, std::span<const std::string> prefixes);

}  // namespace dynamod::lora
