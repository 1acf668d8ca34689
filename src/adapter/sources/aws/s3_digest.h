// Which digests S3 tells of an object, in the headers of a HEAD or of a GET of all of it. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "adapter/sources/offered_digest.h"
#include "http/message.h"

namespace dynamod::adapter {

// The one that costs least to check; kNone when there is none. Those of an upload in parts can be
// checked with the length of its parts: 0 is not known.
[[nodiscard]] OfferedDigest s3_digest(const http::Headers& headers, std::uint64_t size_bytes,
                                      std::uint64_t part_bytes);

// The number of parts that the digests of parts cover; 0 when there are none.
[[nodiscard]] std::uint64_t s3_part_count(const http::Headers& headers);

// The digest of an upload whose parts have exactly these sizes; kNone when there is none.
[[nodiscard]] OfferedDigest s3_digest_of_parts(const http::Headers& headers,
                                               std::vector<std::uint64_t> part_sizes);

}  // namespace dynamod::adapter
