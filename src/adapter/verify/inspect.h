// Reading an adapter's folder on disk for judge.h, and which files belong to an adapter at all.
// Blocking: run it through an Offload.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "adapter/verify/judge.h"

namespace dynamod::adapter {

inline constexpr std::string_view kWeightsFile = "adapter_model.safetensors";
inline constexpr std::string_view kPickleFile = "adapter_model.bin";  // PEFT's older form of them

// Whether an engine reads it. Everything else of a repository or prefix (checkpoints, optimizers,
// pictures) is left where it is.
[[nodiscard]] bool is_adapter_file(std::string_view name);
// Weights as pickle: code that runs when it is read.
[[nodiscard]] bool is_pickle_file(std::string_view name);

// What some files of the folder hold, by name, where the caller has that at hand.
using KnownFiles = std::map<std::string_view, std::string_view>;

// Error kInvalid when the files cannot be read as an adapter; problems of the adapter itself are in
// the report.
[[nodiscard]] Result<AdapterReport> inspect_adapter(const std::string& folder,
                                                    const Expected& expected,
                                                    const KnownFiles& known = {});
// The base model's config.json, given itself or its folder.
[[nodiscard]] Result<BaseModel> read_base_config(const std::string& path);

}  // namespace dynamod::adapter
