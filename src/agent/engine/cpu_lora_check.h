// Collects the evidence on whether a running vLLM has the fault of
// protocol/engines/cpu_lora.h.
#pragma once

#include <string>
#include <string_view>

#include "base/system/files.h"
#include "base/text/url.h"
#include "protocol/worker/engine_signals.h"

namespace dynamod::engine {

class CpuLoraCheck {
 public:
  // Looks for GPU drivers in `files`. An engine that is not on loopback may have any hardware.
  CpuLoraCheck(const Files& files, const Url& engine);

  // Returns a warning with the remedy, or "" if the engine does not seem affected. `version` is
  // vLLM's own text, or "" if it reports none.
  [[nodiscard]] std::string warning(std::string_view version,
                                    const worker::EngineSignals& signals) const;

 private:
  bool may_have_gpu_;
};

}  // namespace dynamod::engine
