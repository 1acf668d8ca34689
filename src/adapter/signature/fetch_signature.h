// Downloads the signature that lies beside an adapter's files. For the one inside an archive, see
// unpack_archives().
#pragma once

#include "adapter/download/range_reader.h"
#include "adapter/signature/signature_file.h"

namespace dynamod::adapter {

// `snapshot` has the form kFiles; `remote.file` is ignored. Returns an empty SignatureFile if the
// source has none. Errors: those of read_range().
[[nodiscard]] Async<SignatureFile> fetch_signature(RemoteFile remote, Snapshot snapshot);

}  // namespace dynamod::adapter
