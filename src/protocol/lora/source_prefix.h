// URI prefixes, as allow-lists and Secrets name them. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace dynamod::lora {

// Whether `prefix` is a scheme ("s3://") or the start of a source's URI. Error kInvalid; the
// message completes "the prefix ..." and has no part of it.
[[nodiscard]] Result<> check_source_prefix(std::string_view prefix);

// Whether `uri` is at or below `prefix`. Whole segments are compared: "s3://b/team" does not cover
// "s3://b/team-2". False for an invalid prefix, and for a URI that any reader could take out of it.
// A prefix with a revision, tag or digest covers only that one.
[[nodiscard]] bool is_under_prefix(std::string_view uri, std::string_view prefix);
[[nodiscard]] bool is_under_any_prefix(std::string_view uri, std::span<const std::string> prefixes);

// The server of an http://, https:// or oci:// prefix: its host in lower case, and its port unless
// that is the default. "" for any other prefix.
[[nodiscard]] std::string prefix_server(std::string_view prefix);

// Returns text for a refusal, such as "allows only a, b and 3 more" or "allows nothing".
[[nodiscard]] std::string allowed_prefixes_text(std::span<const std::string> prefixes);

}  // namespace dynamod::lora
