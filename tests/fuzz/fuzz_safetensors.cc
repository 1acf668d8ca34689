// Any bytes as a safetensors file: the header is refused with a sentence or read, and what was read
// can be judged.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "adapter/verify/judge.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod::adapter;
  const std::string_view file(reinterpret_cast<const char*>(data), size);
  const auto header = safetensors_header_size(file.substr(0, kSafetensorsPrefix), size);
  if (!header) return 0;
  const std::string_view rest = file.substr(kSafetensorsPrefix);
  const auto tensors = parse_safetensors_header(rest.substr(0, *header), rest.size() - *header);
  if (!tensors) return 0;
  std::uint64_t bytes = 0;
  for (const Tensor& tensor : *tensors) bytes += tensor.size_bytes;
  DYN_ASSERT(bytes == rest.size() - *header);
  const BaseModel base{.type = "llama",
                       .layers = 2,
                       .hidden = 8,
                       .intermediate = 8,
                       .heads = 1,
                       .key_value_heads = 1,
                       .head_size = 8};
  AdapterConfig config;
  config.rank = 8;
  config.target_modules = {"q_proj"};
  BaseModel wrapped = base;
  wrapped.type = "qwen3_vl_moe_text";
  wrapped.outer_type = "qwen3_vl_moe";
  wrapped.sizes["num_experts"] = 2;
  for (const Loader loader : {Loader::kVllm, Loader::kSglang}) {
    (void)judge_adapter(config, *tensors, {.engine = {.loader = loader}});
    (void)judge_adapter(config, *tensors, {.engine = {.loader = loader}, .base = base});
    (void)judge_adapter(config, *tensors, {.engine = {.loader = loader}, .base = wrapped});
  }
  return 0;
}
