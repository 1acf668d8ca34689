// Prints whether an engine's kernels for CPUs give the base model an adapter's weights, and the
// labels by which an agent recognises such an engine.
#include "print_table.h"
#include "protocol/engines/cpu_lora.h"

namespace dynamod::engines {
namespace {

base::json::value rules_of(EngineKind kind, EngineVersion version) {
  return {{"has_fault", kind == EngineKind::kVllm && kCpuLoraFault.versions.contains(version)},
          {"block_size", kCpuLoraFault.block_size},
          {"chosen_size_label", kCpuLoraFault.chosen_size_label},
          {"corrected_label", kCpuLoraFault.corrected_label}};
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  return dynamod::engines::print_table(argc, argv, dynamod::engines::rules_of);
}
