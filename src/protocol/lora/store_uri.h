// The parts of oci://, gs:// and az:// URIs after "://". Use parse_source_uri(), which checks the
// characters first and adds advice to errors.
#pragma once

#include <string_view>

#include "protocol/lora/source_uri.h"

namespace dynamod::lora {

// Error kInvalid, with no part of `rest` in it.
[[nodiscard]] Result<SourceUri> parse_oci_location(std::string_view rest);
[[nodiscard]] Result<SourceUri> parse_gs_location(std::string_view rest);
[[nodiscard]] Result<SourceUri> parse_az_location(std::string_view rest);

// `rest` of any oci:// text, up to its "@sha256:..." if that is the last "@" and follows a slash.
[[nodiscard]] std::string_view without_oci_digest(std::string_view rest);

}  // namespace dynamod::lora
