// FlashInfer and DeepGEMM compile their kernels at the start, and vLLM uses them without asking
// whether that can work.
#include "local/up/engine_compiler.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "local/up/engine_command.h"
#include "local/up/engine_start.h"
#include "local/up/gpus.h"
#include "local/up/start_draft.h"
#include "protocol/engines/engine_options.h"

namespace dynamod::cli {

namespace {

constexpr int kNvccVersionMin = 1209;  // DeepGEMM demands it, and FlashInfer for newer GPUs.

// A GPU of unknown kind may have any capability.
bool may_have_capability(const StartDraft& draft, int least) {
  return draft.gpus.empty() || std::ranges::any_of(draft.gpus, [least](const Gpu& gpu) {
           return gpu.capability == 0 || gpu.capability >= least;
         });
}

void warn_of_compiler(StartDraft& draft, const std::string& when) {
  draft.warn(
      fmt::format("vLLM may not start {}: install the CUDA toolkit 12.9 or newer, and name its "
                  "directory in CUDA_HOME",
                  when));
}

// By default, the checkpoint chooses the type.
std::string kv_cache_type(const StartDraft& draft) {
  std::string written = draft.option_text(engines::Option::kCacheType);
  if (!written.empty() && written != "auto") return written;
  if (draft.model.cache_bits == 4) return "nvfp4";
  return draft.model.cache_bits == 8 ? "fp8" : "auto";
}

bool prefers_flashinfer(int capability, const std::string& cache_type) {
  if (capability / 10 == 10) return !cache_type.starts_with("turboquant");
  if (capability < 80) return false;
  // FlashAttention has FP8 only on Hopper, and neither of the other two types.
  if (cache_type == "fp8" || cache_type == "fp8_e4m3") return capability / 10 != 9;
  return cache_type == "fp8_e5m2" || cache_type.starts_with("nvfp4");
}

void fit_attention(StartDraft& draft, const std::string& lack) {
  if (draft.gpus.empty()) return;
  const EngineCommand& command = draft.command;
  const int capability = draft.gpus.front().capability;
  const std::string written = lower(command.flag("--attention-backend").value_or("") +
                                    command.flag("--attention-config").value_or(""));
  if (written.contains("flashinfer")) return warn_of_compiler(draft, "with FlashInfer's attention");
  const std::string cache_type = kv_cache_type(draft);
  const bool names_backend = command.flag("--attention-backend") || written.contains("_attn");
  if (!prefers_flashinfer(capability, cache_type) || names_backend) return;
  // Triton has no NVFP4 and, before Ada, no FP8. It accepts E5M2, but then fails an assertion in
  // vLLM's first step.
  if (capability < 89 || cache_type == "fp8_e5m2" || cache_type.starts_with("nvfp4")) {
    return draft.warn(
        fmt::format("vLLM may not start with this type of KV cache, because {}: install the CUDA "
                    "toolkit, or set --kv-cache-dtype to {}",
                    lack, capability < 89 ? "the model's 16-bit type" : "fp8"));
  }
  // Triton has no latent attention, and vLLM refuses two choices.
  if (draft.model.has_latent_attention || command.flag("--attention-config"))
    return warn_of_compiler(draft, "with its default attention");
  draft.add_flag("--attention-backend=TRITON_ATTN", lack);
}

}  // namespace

void fit_compiler(StartDraft& draft) {
  const CudaCompiler& nvcc = draft.machine.nvcc;
  if (nvcc.version >= kNvccVersionMin) return;
  const std::string lack =
      nvcc.version != 0
          ? fmt::format("{} is version {}.{}, and its default kernels need nvcc 12.9 or newer",
                        nvcc.path, nvcc.version / 100, nvcc.version % 100)
          : fmt::format("its default kernels need the CUDA toolkit's nvcc, and there is no {}",
                        nvcc.path);
  EngineVariables variables;
  if (may_have_capability(draft, 80)) variables["VLLM_USE_FLASHINFER_SAMPLER"] = "0";
  if (may_have_capability(draft, 90)) variables["VLLM_USE_DEEP_GEMM"] = "0";
  for (const auto& [name, value] : variables) {
    if (draft.command.variable(name).value_or(value) != value)
      warn_of_compiler(draft, "with " + name);
  }
  draft.add_variables(std::move(variables), lack);
  fit_attention(draft, lack);
  if (nvcc.is_in_path && may_have_capability(draft, 90))
    warn_of_compiler(draft, "with a quantized model or several GPUs, since PATH has an nvcc");
}

}  // namespace dynamod::cli
