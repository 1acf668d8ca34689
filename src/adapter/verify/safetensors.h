// The header of a safetensors file: which tensors it holds, and where. Pure; only headers are ever
// read into memory. The rules are those of the format's own reader, which engines use: what it
// refuses is refused here, with the value that is wrong.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

inline constexpr std::size_t kSafetensorsPrefix = 8;  // the header's length, little-endian
inline constexpr std::uint64_t kSafetensorsHeaderMax = 100'000'000;  // the format's own limit
// Our limit, which bounds the memory. With PEFT's names, the longest header has about 750,000.
inline constexpr std::size_t kTensorsMax = 1'000'000;
// Checking an adapter takes about three times the size of its header. Above this size, only one
// header is in memory at a time.
inline constexpr std::uint64_t kLargeHeaderBytes = std::uint64_t{16} << 20;

enum class Values : std::uint8_t { kFinite, kZero, kNotFinite };

// Base models take up new types of numbers before dynamod knows them.
enum class Dtypes : std::uint8_t { kKnown, kAny };

struct Tensor {
  std::string name;
  std::string dtype;  // "BF16"
  std::vector<std::uint64_t> shape = {};
  std::uint64_t size_bytes = 0;
  std::uint64_t offset = 0;         // of its data, from the end of the header
  Values values = Values::kFinite;  // the header does not say; see weight_scan.h

  friend bool operator==(const Tensor&, const Tensor&) = default;
};

// How long the header is. `prefix` is the first kSafetensorsPrefix bytes of a file of `file_size`.
[[nodiscard]] Result<std::uint64_t> safetensors_header_size(std::string_view prefix,
                                                            std::uint64_t file_size);
// The tensors, as the header names them. Error kInvalid for gaps, overlaps, sizes that do not fit
// the shape, and data that ends before or after the `data_size` bytes behind the header.
[[nodiscard]] Result<std::vector<Tensor>> parse_safetensors_header(
    std::string_view header, std::uint64_t data_size, std::size_t tensors_max = kTensorsMax,
    Dtypes dtypes = Dtypes::kKnown);

// "F32" is 32; 0 for a type that is not known.
[[nodiscard]] unsigned dtype_bits(std::string_view dtype);

}  // namespace dynamod::adapter
