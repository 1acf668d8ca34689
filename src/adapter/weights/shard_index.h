// Reads model.safetensors.index.json piece by piece, because it has a line for each tensor.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

// The limit is generous because real indexes can exceed 60 MB.
inline constexpr std::uint64_t kIndexBytesMax = std::uint64_t{1} << 30;

// Maps each shard to the module_key() of its tensors. Beyond two million, further ones are omitted.
using ShardIndex = std::map<std::string, std::vector<std::size_t>>;

// Identifies the module of a tensor. Quantizers rename "x.weight" and may keep the old index.
[[nodiscard]] std::size_t module_key(std::string_view tensor);

// Errors are kInvalid, and their messages follow the index's name.
class IndexReader {
 public:
  IndexReader();
  ~IndexReader();

  [[nodiscard]] Result<> add(std::string_view piece);
  [[nodiscard]] Result<ShardIndex> finish();

 private:
  struct Parser;
  std::unique_ptr<Parser> parser_;
};

}  // namespace dynamod::adapter
