#include "agent/carrier/stage_reporter.h"

#include <chrono>
#include <string>
#include <utility>

namespace dynamod::agent {

namespace {

constexpr Duration kUnreportedWaitMax = std::chrono::milliseconds(50);
// Ordinary uploads end sooner, and so get no interim response just before a staged answer's head.
// HAProxy 2.6 cuts an answer short if it reads both at once.
constexpr Duration kUnreportedUploadMax = std::chrono::milliseconds(250);
// The gateway is told when the engine has such a body, so that it can drop its own copy. That only
// saves memory, so an interim response is good enough.
constexpr std::uint64_t kLongBodyBytesMin = std::uint64_t{16} << 10;

}  // namespace

StageReporter::StageReporter(Clock& clock, const http::Request& request)
    : has_long_body_(request.body && request.body->size() >= kLongBodyBytesMin), timer_(clock) {
  if (!request.headers.find(placement::kReportStagesHeader) || request.responder == nullptr) return;
  responder_ = request.responder;
  can_stage_ = responder_->can_begin();
  timer_.arm(kUnreportedWaitMax, [this] { on_first_wait(); });
}

void StageReporter::on_first_wait() {
  has_slow_upload_ = can_stage_ && form_ == Form::kInterim;
  if (!has_slow_upload_) return report();
  timer_.arm(kUnreportedUploadMax - kUnreportedWaitMax, [this] { report(); });
}

// A client stops sending once it has a head, so a report during the upload was an interim response.
// It is repeated, because a proxy may have dropped it.
void StageReporter::end_upload() {
  if (!can_stage_) return;
  form_ = Form::kMayStage;
  if (std::exchange(reported_, std::nullopt)) return report();
  if (has_slow_upload_) timer_.arm(kUnreportedWaitMax, [this] { report(); });
}

void StageReporter::enter(placement::Stage stage) {
  using enum placement::Stage;
  const placement::Stage before = std::exchange(stage_, stage);
  if (responder_ == nullptr || stage == before) return;
  if (stage == kAtEngine) timer_.pause();
  if (reported_ || before == kAtEngine) return report();
  if (stage == kAtEngine && has_long_body_) responder_->inform(placement::stage_report(stage));
}

void StageReporter::finish(http::Response& response) {
  timer_.pause();
  if (form_ != Form::kStaged) return;
  if (!response.body) response.body = http::text_body("");
  if (const auto size = response.body->size())
    response.headers.set("Content-Length", std::to_string(*size));
  responder_->insert(placement::encode_real_head(response));
}

void StageReporter::report() {
  if (std::exchange(reported_, stage_) == stage_) return;
  if (form_ == Form::kInterim) return responder_->inform(placement::stage_report(stage_));
  if (std::exchange(form_, Form::kStaged) != Form::kStaged)
    responder_->begin(placement::staged_answer());
  responder_->insert(placement::encode_stage(stage_));
}

}  // namespace dynamod::agent
