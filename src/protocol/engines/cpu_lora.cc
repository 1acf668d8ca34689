// When to warn that vLLM on CPUs mixes an adapter into the base model's answers.
#include "protocol/engines/cpu_lora.h"

#include <cstddef>

#include <fmt/format.h>

#include "protocol/engines/engine_traits.h"

namespace dynamod::engines {

namespace {

std::string cpu_fault_text(EngineVersion version) {
  if (!kCpuLoraFault.versions.contains(version)) return "";
  return fmt::format(
      "on CPUs, vLLM before {0} answers requests for the base model with an adapter's weights once "
      "all its batch slots have been used: upgrade to vLLM {0}, or use the one from `dynamod "
      "runtime install vllm`, which is corrected",
      kCpuLoraFault.versions.before.value_or(EngineVersion()).text());
}

}  // namespace

std::string cpu_lora_warning(const RunningVllm& engine) {
  const bool is_on_cpus = engine.version.ends_with("+cpu") || engine.version.ends_with(".cpu") ||
                          (engine.has_cpu_block_size && !engine.may_have_gpu);
  if (!is_on_cpus || engine.is_corrected) return "";
  const EngineVersion assumed = traits_of(EngineKind::kVllm).versions.assumed;
  return cpu_fault_text(parse_engine_version(engine.version).value_or(assumed));
}

std::string cpu_image_warning(std::string_view image) {
  image = image.substr(0, image.find('@'));
  const std::string_view name = image.substr(image.rfind('/') + 1);
  const std::size_t colon = name.find(':');
  if (colon == std::string_view::npos || !name.starts_with("vllm") || !name.contains("-cpu"))
    return "";
  const auto version = parse_engine_version(name.substr(colon + 1));
  return version ? cpu_fault_text(*version) : "";
}

}  // namespace dynamod::engines
