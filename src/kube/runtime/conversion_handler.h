// Conversion reviews over HTTP, beside the admission reviews of webhook_handler.h. Lists of a whole
// cluster come in one review, so they are converted off the core thread.
#pragma once

#include "base/metrics.h"
#include "base/system/offload.h"
#include "http/handler.h"
#include "kube/wire/conversion_review.h"

namespace dynamod::runtime {

// Metric: dynamod_conversion_requests_total{result: converted failed}.
class ConversionHandler final : public http::Handler {
 public:
  // The services outlive the handler. `convert` is called on another thread: it must be pure.
  ConversionHandler(Offload& offload, Metrics& metrics, kube::ConvertObject convert);

  // 405 for a method but POST, 413 and 400 for a body that is no ConversionReview v1.
  [[nodiscard]] Async<http::Response> handle(http::Request request) override;

 private:
  Offload& offload_;
  Metrics& metrics_;
  kube::ConvertObject convert_;
};

}  // namespace dynamod::runtime
