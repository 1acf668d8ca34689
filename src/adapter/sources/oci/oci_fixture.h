// The repository registry.test/team/a on a ScriptedWeb.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapter/sources/oci/manifest.h"
#include "adapter/sources/web_fixture.h"

namespace dynamod::adapter {

inline constexpr char kOciUri[] = "oci://registry.test/team/a";

// Keys of ScriptedWeb::files.
inline std::string oci_blob_place(const std::string& content) {
  return "registry.test/v2/team/a/blobs/sha256:" + sha256_hex(content);
}

inline std::string oci_manifest_place(const std::string& reference) {
  return "registry.test/v2/team/a/manifests/" + reference;
}

// Tags it as latest, and returns its digest.
inline std::string serve_manifest(ScriptedWeb& web, const std::string& manifest) {
  std::string digest = "sha256:" + sha256_hex(manifest);
  web.files[oci_manifest_place("latest")] = manifest;
  web.files[oci_manifest_place(digest)] = manifest;
  return digest;
}

// `contents` are by file name.
inline std::string serve_artifact(ScriptedWeb& web,
                                  const std::map<std::string, std::string>& contents) {
  std::vector<SourceFile> files;
  for (const auto& [name, content] : contents) {
    web.files[oci_blob_place(content)] = content;
    files.push_back({.name = name, .size = content.size(), .sha256 = sha256_hex(content)});
  }
  return serve_manifest(web, encode_oci_manifest(files));
}

// For ScriptedWeb::custom, so that manifests meet the faults of looks.
inline std::optional<http::Response> answer_with_manifest(const ScriptedWeb& web,
                                                          const std::string& place) {
  if (!place.contains("/manifests/") || !web.files.contains(place)) return std::nullopt;
  return http::text_response(200, web.files.at(place), kOciManifestType);
}

}  // namespace dynamod::adapter
