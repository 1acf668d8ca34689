// A wait is reported once it has lasted a moment, and after that every change.
#include "agent/carrier/stage_reporter.h"

#include <chrono>
#include <utility>

namespace dynamod::agent {

namespace {

constexpr Duration kUnreportedWaitMax = std::chrono::milliseconds(50);
// The gateway always learns when the engine has such a body, so that it can drop its own copy.
constexpr std::uint64_t kLongBodyBytesMin = std::uint64_t{16} << 10;

}  // namespace

StageReporter::StageReporter(Clock& clock, const http::Request& request)
    : responder_(request.headers.find(placement::kReportStagesHeader) ? request.responder
                                                                      : nullptr),
      has_long_body_(request.body && request.body->size() >= kLongBodyBytesMin),
      timer_(clock) {
  if (responder_ != nullptr) timer_.arm(kUnreportedWaitMax, [this] { report(); });
}

void StageReporter::enter(placement::Stage stage) {
  using enum placement::Stage;
  const placement::Stage before = std::exchange(stage_, stage);
  if (responder_ == nullptr || stage == before) return;
  if (stage == kAtEngine) timer_.pause();
  if (reported_ || before == kAtEngine || (stage == kAtEngine && has_long_body_)) report();
}

void StageReporter::report() {
  if (std::exchange(reported_, stage_) != stage_)
    responder_->inform(placement::stage_report(stage_));
}

}  // namespace dynamod::agent
