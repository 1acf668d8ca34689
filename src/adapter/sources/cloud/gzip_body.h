// Decompresses a gzip body while it arrives, in bounded memory.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "http/message.h"

namespace dynamod::adapter {

// The content of the one gzip member in `body`. Errors name the file `name`: kMayHaveArrived if the
// member ends early, kConflict if it is invalid, fails its CRC or is followed by more bytes.
[[nodiscard]] std::unique_ptr<http::Body> gunzip_body(std::unique_ptr<http::Body> body,
                                                      std::string name);

}  // namespace dynamod::adapter
