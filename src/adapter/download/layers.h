// Turns the downloaded files of a Snapshot of archives or an image into those of the adapter. Most
// sources have one archive; an OCI artifact may have several, and plain files beside them.
// Blocking.
//
// The memory that this takes does not depend on the files' sizes. It does grow with an archive's
// compression window, as from `zstd --long` or `xz -9`.
#pragma once

#include <string>
#include <vector>

#include "adapter/cache/digest.h"
#include "adapter/download/archive.h"
#include "adapter/signature/signature_file.h"

namespace dynamod::adapter {

// Replaces each archive among `layers`, which are in `folder`, with the adapter's files in it. A
// model.sig goes into `signature` and does not stay in `folder`. Errors: those of
// unpack_archives().
[[nodiscard]] Result<std::vector<FileDigest>> unpack_layers(const std::string& folder,
                                                            const std::vector<FileDigest>& layers,
                                                            Layering layering,
                                                            SignatureFile& signature);

}  // namespace dynamod::adapter
