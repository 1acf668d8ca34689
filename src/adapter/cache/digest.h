// Content addresses: SHA-256 of a stream, and the one name of an adapter's files.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

inline constexpr std::size_t kSha256Digits = 64;

// Whether it has the form of what hex() gives.
[[nodiscard]] bool is_digest(std::string_view text);
// Returns the digits of a digest, with or without its "sha256:".
[[nodiscard]] inline std::string hex_of_digest(std::string_view digest) {
  return std::string(digest.substr(digest.find(':') + 1));
}

class Sha256 {
 public:
  Sha256();
  ~Sha256();
  Sha256(const Sha256&) = delete;
  Sha256& operator=(const Sha256&) = delete;

  void add(std::string_view data);
  [[nodiscard]] std::string hex();  // ends it

 private:
  struct Context;
  std::unique_ptr<Context> context_;
};

struct FileDigest {
  std::string name;
  std::uint64_t size = 0;
  std::string sha256 = {};

  friend bool operator==(const FileDigest&, const FileDigest&) = default;
};

// Whether Python could import a file of this name. Only base models have such files.
[[nodiscard]] bool is_code_file(std::string_view name);
// A file's name in the cache. Code is stored under a name that Python does not import, because a
// config.json can name a module by its path.
[[nodiscard]] std::string stored_name(std::string_view name);

// What `LC_ALL=C; sha256sum * | sha256sum` prints in the adapter's folder.
[[nodiscard]] std::string content_digest(std::vector<FileDigest> files);

}  // namespace dynamod::adapter
