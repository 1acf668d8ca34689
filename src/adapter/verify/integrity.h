// Whether an adapter's files meet a source's terms: the pinned digest, and a signature from a
// trusted signer. Pure. adapter/signature/fetch_signature.h reads the signature from a source.
#pragma once

#include <expected>
#include <optional>
#include <vector>

#include "adapter/cache/digest.h"
#include "adapter/signature/signature_file.h"
#include "adapter/verify/inspect.h"
#include "adapter/verify/judge.h"
#include "base/system/clock.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::adapter {

// Returns nothing if `files`, all that an engine would get, meet `terms`; else DigestMismatch or
// SignatureInvalid. `signature` and `now` are read only if the terms have `trust`.
[[nodiscard]] std::optional<Problem> check_integrity(const lora::SourceTerms& terms,
                                                     const std::vector<FileDigest>& files,
                                                     const SignatureFile& signature, WallTime now);

// The same check before a download, for terms with `trust`. `listed` are the files at the source,
// with an empty `sha256` where it is not known. Returns them with the SHA-256 that was signed, so
// that content_digest() of the result is the only content that can pass check_integrity(). A signed
// file for which `is_needed` holds must be among them.
[[nodiscard]] std::expected<std::vector<FileDigest>, Problem> signed_files(
    const lora::SourceTerms& terms, std::vector<FileDigest> listed, const SignatureFile& signature,
    WallTime now, bool (*is_needed)(std::string_view name) = is_adapter_file);

}  // namespace dynamod::adapter
