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

  // Refuses the adapter for a fault of its own, or for a limit that the engine is known to have.
  void refuse(std::string_view message,
              lora::EndpointReason reason = lora::EndpointReason::kInvalidAdapter);
  // Refuses a feature that the engine does not support. If the engine is newer than the rules, it
  // may have gained the feature, so this only adds a note.
  void refuse_unsupported(std::string_view message);
  // Reports a feature that a flag of the engine could enable. It acts like refuse_unsupported() if
  // the engine is known to have default flags, and otherwise adds a note.
  void refuse_by_default(std::string_view message);
  void note(std::string_view message);
  // Adds a note that is shown wherever the adapter is called ready. It is only for what certainly
  // changes the answers: users learn to ignore warnings that healthy adapters get.
  void warn(std::string_view reason, std::string_view message);

  [[nodiscard]] const EngineLimits& engine() const { return engine_; }

  [[nodiscard]] bool engine_has(engines::Behavior behavior) const {
    return engines::has_behavior(engine_.kind(), engine_.version, behavior);
  }

  // Returns a text such as " (vLLM 0.33 and later EFFECT)", or "" if no version has the behaviour.
  [[nodiscard]] std::string later_versions(engines::Behavior behavior,
                                           std::string_view effect) const;

  [[nodiscard]] std::string_view engine_name() const;

 private:
  AdapterReport& report_;
  EngineLimits engine_;
};

// Cleans and shortens a name or value from a file, so that a message can quote it.
[[nodiscard]] std::string excerpt(std::string_view text);

}  // namespace dynamod::adapter
