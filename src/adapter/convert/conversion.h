// Reads an adapter's files and writes those of its ConversionPlan, with a fixed amount of memory
// for the weights. All calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapter/cache/disk.h"
#include "adapter/convert/conversion_plan.h"
#include "base/result.h"

namespace dynamod::adapter {

struct Conversion {
  ConversionPlan plan;
  DiskFile weights;
  std::uint64_t data_start = 0;
};

// Returns nothing if the adapter in `directory` is one that the engine should read as it is.
[[nodiscard]] Result<std::optional<Conversion>> open_conversion(const std::string& directory,
                                                                NarrowType type);

// Writes the two new files into `directory`, which exists. Error kInvalid if a weight is not finite
// in the narrow type. An error leaves parts of the files behind.
[[nodiscard]] Result<> write_conversion(const Conversion& conversion, const std::string& directory);

}  // namespace dynamod::adapter
