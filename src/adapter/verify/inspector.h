// Checks that the engine can serve an adapter, before the engine sees it. It reads the config, the
// tensors' shapes and values, and the files that add tokens. Its methods are thread-safe; those
// that read files block, so they run in Offload jobs.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapter/verify/judge.h"

namespace dynamod::adapter {

// The contents of some of the directory's files, by name, if the caller has them in memory.
using KnownFiles = std::map<std::string_view, std::string_view>;

// What can be checked of an adapter without its weights.
struct AdapterOutline {
  std::string config = {};
  std::string weights_start = {};  // It reaches at least to the end of the safetensors header.
  std::uint64_t weights_size = 0;
  std::string added_tokens = {};  // "" without that file
  bool has_new_embeddings = false;
};

// Returns whether the weights in `directory` have all experts of a layer in one LoRA pair. It reads
// only their header, and returns false if that fails.
[[nodiscard]] bool has_fused_experts(const std::string& directory);

class Inspector {
 public:
  explicit Inspector(Expected expected) : expected_(std::move(expected)) {}

  // Both apply to later calls of inspect(), and do not block.
  void set_base(std::optional<BaseModel> base);
  void set_engine_version(engines::EngineVersion version);

  // Reads all weights, in pieces of a fixed size, unless it remembers those with `weights_sha256`.
  // Error kInvalid if the files cannot be read as an adapter; problems of the adapter itself are in
  // the report.
  [[nodiscard]] Result<AdapterReport> inspect(const std::string& directory,
                                              const std::string& weights_sha256,
                                              const KnownFiles& known = {});
  // Runs the checks of inspect() that do not need the weights' values.
  [[nodiscard]] Result<AdapterReport> inspect_outline(const AdapterOutline& outline);

  // Whether an adapter's chat template is worth reading.
  [[nodiscard]] bool compares_templates();
  // Adds to `report` what its chat template shows. Call it once, when all its files are known.
  void compare_template(AdapterReport& report);

 private:
  [[nodiscard]] Expected expected();
  [[nodiscard]] Result<AdapterReport> read_and_judge(const std::string& directory,
                                                     const std::string& weights_sha256,
                                                     const KnownFiles& known);
  [[nodiscard]] Result<std::vector<Tensor>> read_tensors(const std::string& directory,
                                                         const std::string& sha256,
                                                         const KnownFiles& known);
  // Sets the tensors' values, and returns whether they were known.
  [[nodiscard]] bool recall(const std::string& sha256, std::vector<Tensor>& tensors);
  void remember(const std::string& sha256, const std::vector<Tensor>& tensors);

  // Adapters with large headers are checked one at a time, to bound the memory.
  std::mutex large_header_mutex_;
  std::mutex mutex_;  // guards the members below
  Expected expected_;
  std::map<std::string, std::vector<Values>> scans_;  // The key is the SHA-256 of the weights.
  std::size_t scans_bytes_ = 0;
};

}  // namespace dynamod::adapter
