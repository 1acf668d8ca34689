// Any bytes as CUDA_VISIBLE_DEVICES (the first line) and as the output of nvidia-smi: the variable
// selects no more GPUs than it has entries, and the ID of each is one entry.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "local/up/gpus.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::string variable(text.substr(0, text.find('\n')));
  std::vector<cli::ListedGpu> listed = cli::parse_gpu_table(text);
  cli::add_mig_instances(text, listed);
  DYN_ASSERT(cli::select_gpus(listed, std::nullopt).size() >= listed.size());
  const std::vector<cli::Gpu> selected = cli::select_gpus(listed, variable);
  DYN_ASSERT(std::cmp_less_equal(selected.size(), std::ranges::count(variable, ',') + 1));
  for (const cli::Gpu& gpu : selected) DYN_ASSERT(!gpu.id.empty() && !gpu.id.contains(','));
  return 0;
}
