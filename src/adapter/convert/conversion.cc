#include "adapter/convert/conversion.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/inspect.h"

namespace dynamod::adapter {

namespace {

// This bounds the memory. Only adapters of experts have longer headers, and those stay as they are.
constexpr std::uint64_t kConvertedHeaderBytesMax = std::uint64_t{1} << 20U;

}  // namespace

Result<std::optional<Conversion>> open_conversion(const std::string& directory, NarrowType type) {
  TRY(DiskFile weights, DiskFile::open(fmt::format("{}/{}", directory, kWeightsFile)));
  TRY(const std::uint64_t size, weights.size());
  TRY(const std::string prefix, weights.read(0, kSafetensorsPrefix));
  TRY(const std::uint64_t header_size, safetensors_header_size(prefix, size));
  if (header_size > kConvertedHeaderBytesMax) return std::nullopt;
  const std::uint64_t data_start = kSafetensorsPrefix + header_size;
  TRY(const std::string header, weights.read(kSafetensorsPrefix, header_size));
  TRY(std::vector<Tensor> tensors, parse_safetensors_header(header, size - data_start));
  TRY(const std::string config,
      read_small(fmt::format("{}/{}", directory, kAdapterConfigFile), kConfigSizeMax));
  std::optional<ConversionPlan> plan = plan_conversion(config, std::move(tensors), type);
  if (!plan) return std::nullopt;
  return Conversion{*std::move(plan), std::move(weights), data_start};
}

Result<> write_conversion(const Conversion& conversion, const std::string& directory) {
  const ConversionPlan& plan = conversion.plan;
  CHECK_OK(write_whole(fmt::format("{}/{}", directory, kAdapterConfigFile), plan.config));
  TRY(const DiskFile file,
      DiskFile::create(fmt::format("{}/{}", directory, kWeightsFile), DiskFile::Content::kGoes));
  file.reserve(0, plan.size_bytes() - plan.config.size());
  CHECK_OK(file.write(0, plan.weights_start));
  const auto block = std::make_unique<FloatBlock>();
  std::uint64_t done = 0;  // This counts values.
  for (const ScaledRun& run : plan.runs) {
    for (const std::uint64_t end = done + run.values; done < end;) {
      const std::size_t count = std::min<std::uint64_t>(end - done, FloatBlock::kValues);
      const std::span wide(reinterpret_cast<char*>(block->wide.data()), count * sizeof(float));
      TRY(const std::size_t got,
          conversion.weights.read_into(conversion.data_start + (done * sizeof(float)), wide));
      if (got != wide.size())
        return fail(Error::Kind::kInvalid, conversion.weights.path() + " has become shorter");
      if (!narrow_floats(*block, count, plan.type, run.scale)) {
        return fail(Error::Kind::kInvalid,
                    fmt::format("a weight is not finite in {}", name_of(plan.type)));
      }
      CHECK_OK(file.write(
          plan.weights_start.size() + (done * sizeof(std::uint16_t)),
          {reinterpret_cast<const char*>(block->narrow.data()), count * sizeof(std::uint16_t)}));
      done += count;
    }
  }
  return {};
}

}  // namespace dynamod::adapter
