// Reading and checking the header.
#include "adapter/verify/safetensors.h"

#include <algorithm>
#include <array>
#include <limits>
#include <numeric>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/document/json_fields.h"

namespace dynamod::adapter {

namespace {

// As values JSON takes up to 25 times its text, so a header is decoded in pieces of about that many
// bytes. A longer member is a piece of its own.
constexpr std::size_t kPieceBytes = std::size_t{64} << 10;
constexpr JsonLimits kPieceLimits{.size_bytes_max = std::size_t{1} << 20, .depth_max = 8};
constexpr std::size_t kEntryBytesMin = 50;  // of a tensor in the header
constexpr std::size_t kDimensionsMax = 8;  // a LoRA has matrices
constexpr std::string_view kLfsPointerStart = "version ";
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

Result<Tensor> read_tensor(std::string_view name, const json::value& value, Dtypes dtypes) {
  const auto wrong = [name](std::string_view why) {
    return malformed(fmt::format("tensor {}: {}", name, why));
  };
  if (!value.is_object()) return wrong("is described by no object");
  const json::object& object = value.get_object();
  Tensor tensor{.name = std::string(name), .dtype = std::string(text_in(object, "dtype"))};
  const unsigned bits = dtype_bits(tensor.dtype);
  if (bits == 0 && dtypes == Dtypes::kKnown)
    return wrong(fmt::format("unknown dtype \"{}\"", tensor.dtype));
  const json::array& shape = array_in(object, "shape");
  if (shape.size() > kDimensionsMax) {
    return wrong(
        fmt::format("it has {} dimensions, and dynamod's limit is {}", shape.size(), kDimensionsMax));
  }
  tensor.shape.reserve(shape.size());
  for (const json::value& dimension : shape) {
    const auto size = size_of(dimension);
    if (!size) return wrong("its shape holds something that is no size");
    tensor.shape.push_back(*size);
  }
  const json::array& offsets = array_in(object, "data_offsets");
  const auto begin = offsets.size() == 2 ? size_of(offsets[0]) : std::nullopt;
  const auto end = offsets.size() == 2 ? size_of(offsets[1]) : std::nullopt;
  if (!begin || !end || *end < *begin) return wrong("its data_offsets are not [begin, end]");
  const auto elements = elements_of(tensor.shape);
  if (!elements) return wrong("its shape is larger than any file");
  tensor.offset = *begin;
  tensor.size_bytes = bits == 0 ? std::min(*end - *begin, kSizeMax / kTensorsMax) : *elements * bits / 8;
  if (tensor.size_bytes != *end - *begin || *elements * bits % 8 != 0) {
    return wrong(fmt::format("shape and dtype take {} bytes, its data_offsets {}",
                             tensor.size_bytes, *end - *begin));
  }
  return tensor;
}

// Of the text of an object: the last comma between two members before `least`, or else the first
// after it, or npos. `from` is where the object begins, or is behind such a comma.
std::size_t end_of_piece(std::string_view text, std::size_t from, std::size_t least) {
  if (least >= text.size()) return std::string_view::npos;
  std::int64_t depth = from == 0 ? 0 : 1;
  bool is_quoted = false;
  std::size_t comma = std::string_view::npos;
  for (std::size_t at = from; at < text.size(); ++at) {
    if (at >= least && comma != std::string_view::npos) break;
    const char c = text[at];
    if (c == '"') is_quoted = !is_quoted;
    if (c == '\\') ++at;
    if (is_quoted) continue;
    if (c == '{' || c == '[') ++depth;
    if (c == '}' || c == ']') --depth;
    if (c == ',' && depth == 1) comma = at;
  }
  return comma;
}

// Trainers store long texts there. The engine validates them, and nothing here needs them.
bool is_metadata(std::string_view member) {
  const std::size_t start = std::min(member.find('"'), member.size());
  return member.substr(start).starts_with(R"("__metadata__")");
}

Result<> add_tensors(const json::object& members, std::size_t tensors_max, Dtypes dtypes,
                     std::vector<Tensor>& tensors) {
  for (const auto& member : members) {
    if (member.key() == "__metadata__") continue;
    if (tensors.size() == tensors_max) {
      return malformed(fmt::format("it has more than {} tensors, which is dynamod's limit: train "
                                   "fewer modules, or save the experts fused", tensors_max));
    }
    TRY(Tensor tensor, read_tensor(member.key(), member.value(), dtypes));
    tensors.push_back(std::move(tensor));
  }
  return {};
}

Result<std::vector<Tensor>> read_header(std::string_view text, std::size_t tensors_max, Dtypes dtypes) {
  std::vector<Tensor> tensors;
  // Growing would briefly double the memory, and unused pages cost none.
  if (text.size() > kLargeHeaderBytes)
    tensors.reserve(std::min(tensors_max, text.size() / kEntryBytesMin));
  for (std::size_t from = 0;;) {
    const std::size_t comma = end_of_piece(text, from, from + kPieceBytes);
    const bool is_last = comma == std::string_view::npos;
    std::string_view members = text.substr(from, comma - from);
    std::string without_metadata;
    if (members.size() + 2 > kPieceLimits.size_bytes_max && is_metadata(members)) {
      without_metadata =
          fmt::format(R"({}"__metadata__":null{})", from == 0 ? "{" : "", is_last ? "}" : "");
      members = without_metadata;
    }
    if (members.size() + 2 > kPieceLimits.size_bytes_max) {
      return malformed(
          fmt::format("the safetensors header has an entry of {} bytes, and dynamod's limit is {}",
                      members.size(), kPieceLimits.size_bytes_max));
    }
    const std::string piece =
        fmt::format("{}{}{}", from == 0 ? "" : "{", members, is_last ? "" : "}");
    const auto decoded = decode_json(piece, kPieceLimits);
    if (!decoded) {
      const std::string where = from == 0 ? "" : fmt::format(" from byte {} on", from - 1);
      return malformed(fmt::format("safetensors header{}: {}", where, decoded.error().message));
    }
    const bool is_whole = from == 0 && is_last;
    if (!decoded->is_object() || (decoded->get_object().empty() && !is_whole)) {
      return malformed("the safetensors header is no JSON object");
    }
    CHECK_OK(add_tensors(decoded->get_object(), tensors_max, dtypes, tensors));
    if (is_last) return tensors;
    from = comma + 1;
  }
}

Result<> check_unique(const std::vector<Tensor>& tensors) {
  std::vector<std::string_view> names;
  names.reserve(tensors.size());
  for (const Tensor& tensor : tensors) names.emplace_back(tensor.name);
  std::ranges::sort(names);
  const auto twice = std::ranges::adjacent_find(names);
  if (twice == names.end()) return {};
  return malformed(fmt::format("the safetensors header has tensor {} twice", *twice));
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
  if (prefix == kLfsPointerStart) {
    return malformed("not a safetensors file but a pointer of Git LFS: run `git lfs pull`");
  }
  std::uint64_t size = 0;
  for (std::size_t i = kSafetensorsPrefix; i-- > 0;) {
    size = size << 8U | static_cast<unsigned char>(prefix[i]);
  }
  if (size > kSafetensorsHeaderMax) {
    return malformed(
        fmt::format("not a safetensors file: its header would have {} bytes, the format allows {}",
                    size, kSafetensorsHeaderMax));
  }
  if (size > file_size - kSafetensorsPrefix) {
    return malformed(fmt::format("the file was cut: its header has {} bytes, the whole file {}",
                                 size, file_size));
  }
  return size;
}

Result<std::vector<Tensor>> parse_safetensors_header(std::string_view header,
                                                     std::uint64_t data_size,
                                                     std::size_t tensors_max, Dtypes dtypes) {
  TRY(std::vector<Tensor> tensors, read_header(header, tensors_max, dtypes));
  CHECK_OK(check_unique(tensors));
  std::vector<std::size_t> order(tensors.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(
      order, {}, [&](std::size_t i) { return std::pair(tensors[i].offset, tensors[i].size_bytes); });
  std::uint64_t position = 0;
  for (const std::size_t i : order) {
    const std::uint64_t begin = tensors[i].offset;
    if (begin != position) {
      return malformed(fmt::format(
          "tensor {} {}: its data starts at {}, the one before it ends at {}", tensors[i].name,
          begin < position ? "overlaps another" : "leaves a gap", begin, position));
    }
    position += tensors[i].size_bytes;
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
