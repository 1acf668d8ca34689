// Reading and checking the header.
#include "adapter/safetensors.h"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/json.h"
#include "base/json_fields.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kHeaderDepthMax = 8;
constexpr std::uint64_t kSizeMax = std::numeric_limits<std::int64_t>::max();

struct Dtype {
  std::string_view name;
  unsigned bits;
};

constexpr std::array kDtypes = {
    Dtype{"F32", 32},    Dtype{"BF16", 16},   Dtype{"F16", 16},    Dtype{"F64", 64},
    Dtype{"F8_E4M3", 8}, Dtype{"F8_E5M2", 8}, Dtype{"F8_E8M0", 8}, Dtype{"I8", 8},
    Dtype{"U8", 8},      Dtype{"BOOL", 8},    Dtype{"I16", 16},    Dtype{"U16", 16},
    Dtype{"I32", 32},    Dtype{"U32", 32},    Dtype{"I64", 64},    Dtype{"U64", 64},
    Dtype{"C64", 64},    Dtype{"F4", 4},      Dtype{"F6_E2M3", 6}, Dtype{"F6_E3M2", 6},
};

struct Placed {
  Tensor tensor;
  std::uint64_t begin;
  std::uint64_t end;
};

std::unexpected<Error> malformed(std::string message) {
  return fail(Error::Kind::kInvalid, std::move(message));
}

std::optional<std::uint64_t> size_of(const json::value& value) {
  if (value.is_uint64()) return value.get_uint64();
  if (value.is_int64() && value.get_int64() >= 0) {
    return static_cast<std::uint64_t>(value.get_int64());
  }
  return std::nullopt;
}

// Nothing when the product of the dimensions is beyond any file.
std::optional<std::uint64_t> elements_of(const std::vector<std::uint64_t>& shape) {
  std::uint64_t count = 1;
  for (const std::uint64_t dimension : shape) {
    if (dimension != 0 && count > kSizeMax / 64 / dimension) return std::nullopt;
    count *= dimension;
  }
  return count;
}

Result<Placed> read_tensor(std::string_view name, const json::value& value) {
  const auto wrong = [name](std::string_view why) {
    return malformed(fmt::format("tensor {}: {}", name, why));
  };
  if (!value.is_object()) return wrong("is described by no object");
  const json::object& object = value.get_object();
  Placed placed{
      .tensor = {.name = std::string(name), .dtype = std::string(text_in(object, "dtype"))},
      .begin = 0,
      .end = 0};
  const unsigned bits = dtype_bits(placed.tensor.dtype);
  if (bits == 0) return wrong(fmt::format("unknown dtype \"{}\"", placed.tensor.dtype));
  for (const json::value& dimension : array_in(object, "shape")) {
    const auto size = size_of(dimension);
    if (!size) return wrong("its shape holds something that is no size");
    placed.tensor.shape.push_back(*size);
  }
  const json::array& offsets = array_in(object, "data_offsets");
  const auto begin = offsets.size() == 2 ? size_of(offsets[0]) : std::nullopt;
  const auto end = offsets.size() == 2 ? size_of(offsets[1]) : std::nullopt;
  if (!begin || !end || *end < *begin) return wrong("its data_offsets are not [begin, end]");
  const auto elements = elements_of(placed.tensor.shape);
  if (!elements) return wrong("its shape is larger than any file");
  placed.begin = *begin;
  placed.end = *end;
  placed.tensor.size_bytes = *elements * bits / 8;
  if (placed.tensor.size_bytes != *end - *begin || *elements * bits % 8 != 0) {
    return wrong(fmt::format("shape and dtype take {} bytes, its data_offsets {}",
                             placed.tensor.size_bytes, *end - *begin));
  }
  return placed;
}

}  // namespace

unsigned dtype_bits(std::string_view dtype) {
  const auto known = std::ranges::find(kDtypes, dtype, &Dtype::name);
  return known == kDtypes.end() ? 0 : known->bits;
}

Result<std::uint64_t> safetensors_header_size(std::string_view prefix, std::uint64_t file_size) {
  if (prefix.size() < kSafetensorsPrefix || file_size < kSafetensorsPrefix) {
    return malformed(
        fmt::format("{} bytes are no safetensors file: it was cut, or never written", file_size));
  }
  std::uint64_t size = 0;
  for (std::size_t i = kSafetensorsPrefix; i-- > 0;) {
    size = size << 8U | static_cast<unsigned char>(prefix[i]);
  }
  if (size > kSafetensorsHeaderMax) {
    return malformed(
        fmt::format("not a safetensors file: its header would have {} bytes, the limit is {}", size,
                    kSafetensorsHeaderMax));
  }
  if (size > file_size - kSafetensorsPrefix) {
    return malformed(fmt::format("the file was cut: its header has {} bytes, the whole file {}",
                                 size, file_size));
  }
  return size;
}

Result<std::vector<Tensor>> parse_safetensors_header(std::string_view header,
                                                     std::uint64_t data_size) {
  auto decoded = decode_json(header, {kSafetensorsHeaderMax, kHeaderDepthMax});
  if (!decoded) return malformed("safetensors header: " + decoded.error().message);
  if (!decoded->is_object()) return malformed("the safetensors header is no JSON object");
  std::vector<Placed> placed;
  for (const auto& member : decoded->get_object()) {
    if (member.key() == "__metadata__") continue;
    TRY(placed.emplace_back(), read_tensor(member.key(), member.value()));
  }
  std::ranges::sort(placed, {}, [](const Placed& one) { return std::pair(one.begin, one.end); });
  std::uint64_t position = 0;
  std::vector<Tensor> tensors;
  tensors.reserve(placed.size());
  for (Placed& one : placed) {
    if (one.begin != position) {
      return malformed(fmt::format(
          "tensor {} {}: its data starts at {}, the one before it ends at {}", one.tensor.name,
          one.begin < position ? "overlaps another" : "leaves a gap", one.begin, position));
    }
    position = one.end;
    tensors.push_back(std::move(one.tensor));
  }
  if (position > data_size) {
    return malformed(fmt::format("the file was cut: its tensors need {} bytes, {} are there",
                                 position, data_size));
  }
  if (position < data_size) {
    return malformed(fmt::format("{} bytes follow the last tensor", data_size - position));
  }
  return tensors;
}

}  // namespace dynamod::adapter
