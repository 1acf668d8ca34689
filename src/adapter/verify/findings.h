// Collects what the rules find in an adapter: problems, which refuse it, and notes. Messages quote
// the adapter's files, so they are cleaned here, and their number is limited.
#pragma once

#include <string>
#include <string_view>

#include "adapter/verify/judge.h"

namespace dynamod::adapter {

class Findings {
 public:
  // `report` outlives the object.
  Findings(AdapterReport& report, const EngineLimits& engine) : report_(report), engine_(engine) {}

  // For a fault of the adapter itself, or a limit that the engine is known to have.
  void refuse(std::string_view message,
              lora::EndpointReason reason = lora::EndpointReason::kInvalidAdapter);
  // For what the engine does not support. It is only a note if its version is newer than the rules.
  void refuse_unsupported(std::string_view message);
  // The same, but also only a note if the engine's flags are not known.
  void refuse_by_default(std::string_view message);
  void note(std::string_view message);

  [[nodiscard]] const EngineLimits& engine() const { return engine_; }

  [[nodiscard]] bool engine_has(engines::Behavior behavior) const {
    return engines::has_behavior(engine_.kind(), engine_.version, behavior);
  }

  // " (vLLM 0.33 and later EFFECT)", or "" for an engine that never has the behaviour.
  [[nodiscard]] std::string later_versions(engines::Behavior behavior,
                                           std::string_view effect) const;

  // "vLLM" or "SGLang".
  [[nodiscard]] std::string_view engine_name() const;

 private:
  AdapterReport& report_;
  EngineLimits engine_;
};

// A name or value from a file, short enough to leave room for the rest of a message.
[[nodiscard]] std::string excerpt(std::string_view text);

}  // namespace dynamod::adapter
