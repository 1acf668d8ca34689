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

  void refuse(std::string_view message,
              lora::EndpointReason reason = lora::EndpointReason::kInvalidAdapter);
  // For a failure that other versions or flags of the engine may not have. It is only a note if
  // those are not known.
  void refuse_by_default(std::string_view message);
  void note(std::string_view message);

  [[nodiscard]] const EngineLimits& engine() const { return engine_; }

  [[nodiscard]] bool is_newer(Loader loader) const {
    return engine_.loader == loader && engine_.release == EngineLimits::Release::kNewer;
  }

  // "vLLM" or "SGLang".
  [[nodiscard]] std::string_view engine_name() const;

 private:
  AdapterReport& report_;
  EngineLimits engine_;
};

// A name or value from a file, short enough to leave room for the rest of a message.
[[nodiscard]] std::string excerpt(std::string_view text);

}  // namespace dynamod::adapter
