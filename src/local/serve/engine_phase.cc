// The markers are those of the vLLM that the runtime pins. One that changes only loses its phase.
#include "local/serve/engine_phase.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include <fmt/format.h>

#include "base/text/ascii.h"

namespace dynamod::serve {

namespace {

struct PhaseMarker {
  std::string_view text;
  std::string_view phase;
};

constexpr std::string_view kLoadingWeights = "loading the weights";
constexpr std::string_view kCompiling = "compiling the model";
constexpr std::string_view kWarmingUp = "warming up";

// A progress bar that redraws itself reaches the log only when it ends, so each phase also has a
// marker that precedes it.
constexpr auto kPhaseMarkers = std::to_array<PhaseMarker>({
    {"non-default args: ", "reading the model's configuration"},
    {"Resolved architecture: ", "starting its processes"},
    {"Initializing a V1 LLM engine", "starting its processes"},
    {"Starting to load model", kLoadingWeights},
    {"Loading model from scratch", kLoadingWeights},
    {"checkpoint shards", kLoadingWeights},
    {"Loading weights took", "preparing the model"},
    {"Dynamo bytecode transform", kCompiling},
    {"Compiling a graph", kCompiling},
    {"Warming up model for the compilation", kWarmingUp},
    {"KV cache size: ", kWarmingUp},
    {"Capturing CUDA graphs", "capturing CUDA graphs"},
    {"init engine (", "starting its server"},
});

// ", 40%" if `line` has a percentage.
std::string percentage_in(std::string_view line) {
  const std::size_t end = line.find('%');
  if (end == std::string_view::npos) return "";
  std::size_t start = end;
  while (start > 0 && end - start < 3 && is_digit(line[start - 1])) --start;
  return start == end ? "" : fmt::format(", {}%", line.substr(start, end - start));
}

}  // namespace

std::string engine_phase(std::string_view log) {
  while (!log.empty()) {
    const std::size_t start = log.find_last_of("\r\n") + 1;  // 0 for the first line
    const std::string_view line = log.substr(start);
    log = log.substr(0, start == 0 ? 0 : start - 1);
    const auto* marker = std::ranges::find_if(
        kPhaseMarkers, [line](const PhaseMarker& one) { return line.contains(one.text); });
    if (marker == kPhaseMarkers.end()) continue;
    const bool is_bar = marker->text == "checkpoint shards";
    return fmt::format("{}{}", marker->phase, is_bar ? percentage_in(line) : "");
  }
  return "";
}

}  // namespace dynamod::serve
