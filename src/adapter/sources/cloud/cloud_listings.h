// Parses the object listings of Cloud Storage (JSON) and Blob Storage (XML). Pure. Errors are
// kInvalid.
#pragma once

#include <string>
#include <string_view>

#include "adapter/sources/object_store_source.h"

namespace dynamod::adapter {

// The members of an object that the two parsers below read, as Google's `fields` parameter.
inline constexpr std::string_view kGcsObjectFields =
    "name,size,generation,md5Hash,crc32c,contentEncoding,timeCreated";

// A file's locator is "KEY#GENERATION". Its version is the MD5 if there is one, so that uploading
// the same files again keeps their revision. Exactly the objects that are stored with
// Content-Encoding gzip have Ranges::kNo; their size and digest are those of the stored bytes.
[[nodiscard]] Result<SourceFile> parse_gcs_object(std::string_view text);
[[nodiscard]] Result<ObjectPage> parse_gcs_page(std::string_view text);

// Keys and locators start with "CONTAINER/". Blobs that stand for directories are left out.
[[nodiscard]] Result<ObjectPage> parse_azure_page(std::string_view text,
                                                  const std::string& container);

// Returns a digest of kind kNone if `base64` is not a valid digest of `kind`.
[[nodiscard]] OfferedDigest decode_digest(OfferedDigest::Kind kind, std::string_view base64);

}  // namespace dynamod::adapter
