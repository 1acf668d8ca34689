// Derives from a source's list of files what tells a finished upload from a running one. Pure.
#pragma once

#include "adapter/sources/source.h"
#include "base/system/clock.h"
#include "protocol/lora/listing.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::adapter {

// Ages are measured on the store's own clock, or against `now` if the store does not tell its time.
// A file that is dated in the future has no known age.
[[nodiscard]] lora::Listing listing_of(lora::SourceScheme scheme, const Snapshot& snapshot,
                                       WallTime now);

}  // namespace dynamod::adapter
