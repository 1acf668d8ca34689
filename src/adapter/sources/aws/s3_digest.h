// Which digests S3 tells of an object, in the headers of a HEAD or of a GET of all of it. Pure.
#pragma once

#include <cstdint>

#include "adapter/sources/offered_digest.h"
#include "http/message.h"

namespace dynamod::adapter {

// The one that costs least to check; kNone when there is none. Those of an upload in parts can be
// checked with the length of its parts: 0 is not known.
[[nodiscard]] OfferedDigest s3_digest(const http::Headers& headers, std::uint64_t size_bytes,
                                      std::uint64_t part_bytes);

// Whether there are digests of parts.
[[nodiscard]] bool has_digest_of_parts(const http::Headers& headers);

}  // namespace dynamod::adapter
