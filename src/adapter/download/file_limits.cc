#include "adapter/download/file_limits.h"

#include <fmt/format.h>

#include "adapter/verify/inspect.h"

namespace dynamod::adapter {

namespace {

constexpr std::uint64_t kTokenizerBytesMax = std::uint64_t{256} << 20;  // real ones: up to 40 MB

}  // namespace

Result<> check_file_size(std::string_view name, std::uint64_t size_bytes) {
  if (!is_adapter_file(name) || name.ends_with(".safetensors")) return {};
  const std::uint64_t limit = name == kAdapterConfigFile ? kConfigSizeMax : kTokenizerBytesMax;
  if (size_bytes <= limit) return {};
  return fail(Error::Kind::kInvalid,
              fmt::format("{} has {} bytes, more than the limit of {} MiB that dynamod sets: "
                          "make the file smaller",
                          name, size_bytes, limit >> 20));
}

}  // namespace dynamod::adapter
