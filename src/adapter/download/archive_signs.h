// Recognises an archive whose name does not say so, such as the answer of a download link.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "base/async.h"
#include "http/message.h"

namespace dynamod::adapter {

inline constexpr std::size_t kArchiveStartBytes = 512;  // the header of a tar's first entry
// The SourceFile::name of such an archive. The ending only marks it for unpack_layers(), which
// finds the real format in the bytes. It is part of stored revisions, so it must not change.
inline constexpr std::string_view kUnnamedArchive = "download.tar";

// Whether a file with these first bytes is in a format that unpack_archives() reads.
[[nodiscard]] bool starts_like_archive(std::string_view start);
// Applies starts_like_archive() to `body`, which may be null. It reads only its start. Errors:
// those of the body.
[[nodiscard]] Async<bool> body_starts_like_archive(std::unique_ptr<http::Body> body);

// Whether Content-Type or the file name in Content-Disposition is that of an archive.
[[nodiscard]] bool announces_archive(const http::Headers& headers);

}  // namespace dynamod::adapter
