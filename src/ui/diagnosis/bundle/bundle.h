// A support bundle: what it contains, and its redacted, compressed form. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "base/system/clock.h"
#include "ui/diagnosis/documents.h"
#include "ui/diagnosis/report.h"

namespace dynamod::diagnosis {

// The limit applies before compression, which shrinks a bundle about tenfold, so that it is small
// enough for an attachment.
inline constexpr std::size_t kBundleBytesMax = std::size_t{96} << 20;

// Holds what was collected, before it is redacted.
struct BundleContent {
  Report report = {};
  json::object versions = {};
  std::map<std::string, Documents> objects = {};  // The key is the resource's plural name.
  std::map<std::string, std::string> texts = {};  // logs and metrics, by path
  std::vector<std::string> omissions = {};        // what could not be read, or was too much
};

// A redacted tar.gz with the directory "dynamod-bundle". Files that would exceed `bytes_max` are
// left out, and listed in its omitted.txt.
[[nodiscard]] Result<std::string> pack_bundle(BundleContent content, WallTime now,
                                              std::size_t bytes_max = kBundleBytesMax);

}  // namespace dynamod::diagnosis
