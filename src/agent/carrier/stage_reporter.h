// Tells a gateway whether its request is held, queued or at the engine; see
// protocol/placement/stage.h. A wait is reported once it has lasted a moment, and after that every
// change is. A request with a short body that does not wait causes no report.
#pragma once

#include <cstdint>
#include <optional>

#include "http/message.h"
#include "http/server/watchdog.h"
#include "protocol/placement/stage.h"

namespace dynamod::agent {

// Reports during the upload are interim responses (102). Proxies may drop those, so later reports
// use a staged answer if the connection allows one: a 202 whose body has the stages, and then the
// real response.
class StageReporter {
 public:
  // The request is held from now on. `clock` and the request's responder outlive the object.
  StageReporter(Clock& clock, const http::Request& request);

  // The request's body has been read, so a staged answer may begin. finish() must follow.
  void end_upload();
  void enter(placement::Stage stage);
  // Ends the reports. If a staged answer has begun, it writes the head of `response` into that
  // answer's body. The handler must return `response` next.
  void finish(http::Response& response);

 private:
  enum class Form : std::uint8_t { kInterim, kMayStage, kStaged };

  void on_first_wait();
  void report();

  http::Responder* responder_ = nullptr;  // null if the caller wants no reports
  bool has_long_body_;
  bool can_stage_ = false;
  bool has_slow_upload_ = false;
  Form form_ = Form::kInterim;
  placement::Stage stage_ = placement::Stage::kHeld;
  std::optional<placement::Stage> reported_;
  http::Watchdog timer_;
};

}  // namespace dynamod::agent
