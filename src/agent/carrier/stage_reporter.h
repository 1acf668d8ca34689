// Tells a gateway where its request is; see protocol/placement/stage.h. A request that reaches the
// engine without waiting costs no report.
#pragma once

#include <optional>

#include "http/message.h"
#include "http/server/watchdog.h"
#include "protocol/placement/stage.h"

namespace dynamod::agent {

class StageReporter {
 public:
  // The request is held from now on. `clock` and the request's responder outlive the object.
  StageReporter(Clock& clock, const http::Request& request);

  void enter(placement::Stage stage);

 private:
  void report();

  http::Responder* responder_;  // null if the caller wants no reports
  bool has_long_body_;
  placement::Stage stage_ = placement::Stage::kHeld;
  std::optional<placement::Stage> reported_;
  http::Watchdog timer_;
};

}  // namespace dynamod::agent
