// A tiny adapter and signatures of it, recorded from PyPI's model-signing 1.1.1 by
// tests/e2e/sources/make_signatures.py. For tests.
#pragma once

#include <string>
#include <utility>

#include "adapter/cache/disk.h"
#include "adapter/signature/signature_file.h"

namespace dynamod::adapter {

inline std::string recorded(const std::string& name) {
  return read_small("signature/testdata/" + name, kSignatureBytesMax).value();
}

inline SignatureFile signature_of(std::string bytes) {
  return {.size_bytes = bytes.size(), .bytes = std::move(bytes)};
}

}  // namespace dynamod::adapter
